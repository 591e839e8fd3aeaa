file(GLOB support_sources CONFIGURE_DEPENDS support/*.c)
file(GLOB_RECURSE unit_sources CONFIGURE_DEPENDS unit/test_*.c)
file(GLOB bench_sources CONFIGURE_DEPENDS bench/*.c)
file(GLOB cluster_scripts CONFIGURE_DEPENDS cluster/test_*.py cluster/test_*.sh attack/test_*.py)

if(support_sources)
    add_library(test_support STATIC ${support_sources})
    target_link_libraries(test_support PRIVATE shardgate_flags PUBLIC PkgConfig::CMOCKA)
else()
    add_library(test_support INTERFACE)
    target_link_libraries(test_support INTERFACE PkgConfig::CMOCKA)
endif()

# Every test that can skip runs through this, which fails it unless allowed-skips.txt gives the reason.
function(add_unskippable_test name)
    add_test(NAME ${name} COMMAND python3 ${CMAKE_SOURCE_DIR}/scripts/checks/skips.py ${name} ${ARGN})
    set_tests_properties(${name} PROPERTIES SKIP_RETURN_CODE 77)
endfunction()

# The unit tests that start threads. They run under ThreadSanitizer too, and any other that starts one aborts.
set(race_tests test_storage_lmdb_faults test_sup_bank_agent test_sup_bank_turns test_sup_cli test_sup_cli_ach test_sup_cli_bundle
    test_sup_cli_config test_sup_cli_docs test_sup_cli_export test_sup_cli_help test_sup_cli_many test_sup_cli_submit
    test_sup_cli_submit_ach test_sup_cli_top test_sup_client test_sup_client_doubt test_sup_client_foreign test_sup_client_token
    test_sup_directory test_sup_door test_sup_embedded test_sup_estimate test_sup_ftp_mean test_sup_gateway test_sup_gather
    test_sup_gpg test_sup_http test_sup_http_limits test_sup_pace test_sup_peers test_sup_peers_reach test_sup_peers_tls
    test_sup_pipes test_sup_posts test_sup_program test_sup_server test_sup_server_greedy test_sup_server_rude test_sup_sftp_work
    test_sup_stream test_sup_ui test_sup_uv_loop test_sup_zoneinfo)
foreach(name forbidden foreign)
    add_library(threads_${name} OBJECT EXCLUDE_FROM_ALL support/threads/${name}.c)
    target_link_libraries(threads_${name} PRIVATE shardgate_flags)
endforeach()

# A unit test links no more than the part it tests and what stands to its left,
# so that it can be built while another part is broken. Its folder says which.
function(test_libraries source out)
    file(RELATIVE_PATH path ${CMAKE_CURRENT_SOURCE_DIR}/unit ${source})
    if(path MATCHES "^proto/")
        set(libraries proto)
    elseif(path MATCHES "^(storage|support)/")
        set(libraries storage proto)
    elseif(path MATCHES "^shard/ach/")
        set(libraries shard_ach storage proto)
    elseif(path MATCHES "^shard/state/")
        set(libraries shard_state shard_rows shard_ach storage proto)
    elseif(path MATCHES "^shard/engine/")
        set(libraries shard_engine shard_rows storage proto)
    elseif(path MATCHES "^shard/")
        set(libraries shard)
    else()
        set(libraries supervisor)
    endif()
    set(${out} ${libraries} PARENT_SCOPE)
endfunction()

foreach(source IN LISTS unit_sources)
    get_filename_component(name ${source} NAME_WE)
    test_libraries(${source} libraries)
    add_executable(${name} ${source})
    set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
    target_compile_definitions(${name} PRIVATE SHARDGATE_TEST_DIR="${CMAKE_SOURCE_DIR}/tests")
    target_link_libraries(${name} PRIVATE shardgate_flags test_support ${libraries})
    if(NOT name IN_LIST race_tests)
        target_link_libraries(${name} PRIVATE threads_forbidden)
        target_link_options(${name} PRIVATE LINKER:--wrap=pthread_create)
    endif()
    add_unskippable_test(${name} $<TARGET_FILE:${name}>)
    set_tests_properties(${name} PROPERTIES LABELS "unit;quick" TIMEOUT 300)
endforeach()

# The program of docs/embedding.md, which a cluster test runs.
add_executable(embedded ${CMAKE_SOURCE_DIR}/docs/examples/embedded.c)
target_link_libraries(embedded PRIVATE shardgate_flags supervisor)

# What cluster tests, the simulator's tests and benchmarks start: all that scripts/test builds a second time.
add_custom_target(programs DEPENDS shardgated shardgate embedded)

foreach(source IN LISTS bench_sources)
    get_filename_component(name ${source} NAME_WE)
    add_dependencies(programs ${name})
    add_executable(${name} ${source})
    target_link_libraries(${name} PRIVATE shardgate_flags supervisor PkgConfig::GNUTLS m)
endforeach()

if(SHARDGATE_FAULTS)
    add_subdirectory(sim)
    add_dependencies(programs sim sim_anomaly)
endif()
add_subdirectory(fuzz)

# Cluster tests, and those that attack one, start real processes that flush to one disk: one at
# a time; they wait most of the time, and other tests use the cores. So the first begins at once.
set(cluster_bin_dir "${SHARDGATE_CLUSTER_BIN_DIR}")
if(NOT cluster_bin_dir)
    set(cluster_bin_dir ${CMAKE_BINARY_DIR}/bin)
endif()
foreach(script IN LISTS cluster_scripts)
    get_filename_component(name ${script} NAME_WE)
    get_filename_component(extension ${script} LAST_EXT)
    get_filename_component(kind ${script} DIRECTORY)
    get_filename_component(kind ${kind} NAME) # cluster, attack
    string(REGEX REPLACE "^test_" "${kind}_" name ${name})
    if(extension STREQUAL ".py")
        set(interpreter python3)
    else()
        set(interpreter bash)
    endif()
    add_unskippable_test(${name} ${interpreter} ${script})
    set_tests_properties(${name} PROPERTIES
        LABELS ${kind} TIMEOUT 300 RESOURCE_LOCK cluster COST 960
        ENVIRONMENT "SHARDGATE_BIN_DIR=${cluster_bin_dir}")
endforeach()
# These judge no times and flush little: they run one after the other beside the others, on ports of their own.
foreach(name verbs grammar documents build inbound inbound_once inbound_mailbox bank_answers holds keys access gpg names text installed limits servers)
    set_tests_properties(cluster_${name} PROPERTIES RESOURCE_LOCK cluster_beside COST 100
        ENVIRONMENT "SHARDGATE_BIN_DIR=${cluster_bin_dir};SHARDGATE_FIRST_PORT=10000")
endforeach()
# These know their nodes by a host name.
foreach(name forming failover transfers lag lanes hands upload_kill verbs holds)
    set_property(TEST cluster_${name} APPEND PROPERTY ENVIRONMENT SHARDGATE_HOST=localhost)
endforeach()
# Host names once more with the programs of this build, which has ASan and UBSan.
add_unskippable_test(cluster_names_asan python3 ${CMAKE_CURRENT_SOURCE_DIR}/cluster/test_names.py)
set_tests_properties(cluster_names_asan PROPERTIES LABELS cluster TIMEOUT 300 RESOURCE_LOCK cluster_beside COST 100
    ENVIRONMENT "SHARDGATE_BIN_DIR=${CMAKE_BINARY_DIR}/bin")
set_tests_properties(cluster_installed PROPERTIES FIXTURES_REQUIRED release_build)
set_tests_properties(cluster_limits PROPERTIES TIMEOUT 600)
set_tests_properties(cluster_kills PROPERTIES TIMEOUT 900 COST 1000)

# The promises to users of earlier releases (compat/README.md). Building the releases takes minutes, so it begins early.
add_test(NAME compat_releases COMMAND nice -n 10 python3 ${CMAKE_CURRENT_SOURCE_DIR}/compat/releases.py)
set_tests_properties(compat_releases PROPERTIES LABELS compat TIMEOUT 1200 COST 950 FIXTURES_SETUP releases)
foreach(name frozen first_release programs rolling)
    add_unskippable_test(compat_${name} python3 ${CMAKE_CURRENT_SOURCE_DIR}/compat/test_${name}.py)
    set_tests_properties(compat_${name} PROPERTIES LABELS compat TIMEOUT 600 RESOURCE_LOCK cluster_beside COST 100
        ENVIRONMENT "SHARDGATE_BIN_DIR=${cluster_bin_dir};SHARDGATE_FIRST_PORT=10000")
endforeach()
set_tests_properties(compat_rolling PROPERTIES FIXTURES_REQUIRED releases)
set_tests_properties(compat_programs PROPERTIES FIXTURES_REQUIRED "releases;release_build")
# The tests compile these themselves. The target gives clang-tidy their compile commands.
file(GLOB compat_sources CONFIGURE_DEPENDS compat/*/program.c)
add_library(compat_sources OBJECT EXCLUDE_FROM_ALL ${compat_sources})
target_include_directories(compat_sources PRIVATE ${CMAKE_SOURCE_DIR}/supervisor/include)

# ThreadSanitizer, over what uses threads: those unit tests and one cluster. Its
# programs are built in a tree of their own (preset tsan, target races), and only these.
if(SHARDGATE_SANITIZE MATCHES "thread")
    add_custom_target(races DEPENDS shardgated shardgate ${race_tests})
    foreach(name shardgated shardgate ${race_tests})
        target_link_libraries(${name} PRIVATE threads_foreign)
    endforeach()
endif()
set(tsan_dir ${CMAKE_SOURCE_DIR}/build/tsan)
set(tsan_options "suppressions=${CMAKE_CURRENT_SOURCE_DIR}/support/tsan.supp")
foreach(name IN LISTS race_tests)
    string(REGEX REPLACE "^test_" "tsan_" test ${name})
    add_unskippable_test(${test} ${tsan_dir}/tests/${name})
    set_tests_properties(${test} PROPERTIES LABELS tsan TIMEOUT 300 ENVIRONMENT "TSAN_OPTIONS=${tsan_options}")
endforeach()
add_unskippable_test(tsan_cluster python3 ${CMAKE_CURRENT_SOURCE_DIR}/cluster/races.py)
set_tests_properties(tsan_cluster PROPERTIES
    LABELS tsan TIMEOUT 300 RESOURCE_LOCK cluster
    ENVIRONMENT "SHARDGATE_BIN_DIR=${tsan_dir}/bin;TSAN_OPTIONS=${tsan_options} halt_on_error=1 second_deadlock_stack=1")

# The page at /ui/ in a browser.
add_executable(ui_serve ui/serve.c)
set_target_properties(ui_serve PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
target_link_libraries(ui_serve PRIVATE shardgate_flags test_support supervisor)
add_unskippable_test(ui python3 ${CMAKE_CURRENT_SOURCE_DIR}/ui/test_page.py $<TARGET_FILE:ui_serve>)
set_tests_properties(ui PROPERTIES LABELS ui TIMEOUT 120)

# Every order of events of the upload protocol, by the program's own table of steps.
add_test(NAME model_upload COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/model/upload.py)
set_tests_properties(model_upload PROPERTIES LABELS "model;quick" TIMEOUT 300)

# What a person should hear of: Prometheus' own tool lets each alert ring.
add_test(NAME alerts COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/alerts/test_alerts.py)
set_tests_properties(alerts PROPERTIES LABELS "check;quick")

# Bugs as patches: here only that each still applies. scripts/nightly runs them.
add_test(NAME mutants_apply COMMAND ${CMAKE_SOURCE_DIR}/scripts/mutants --check)
set_tests_properties(mutants_apply PROPERTIES LABELS "check;quick")

# The checks are tests, too, but for clang's build, which is for the night: tidy tells what clang warns of.
# tidy takes longest of all processors, so it begins early. What builds is nice to the others.
foreach(check layers words names sizes syntax lint unit self format gcc install tidy)
    add_test(NAME check_${check} COMMAND nice -n 10 ${CMAKE_SOURCE_DIR}/scripts/check ${check})
    set_tests_properties(check_${check} PROPERTIES LABELS check TIMEOUT 1200)
endforeach()
foreach(check layers words names sizes syntax lint unit self format)
    set_tests_properties(check_${check} PROPERTIES LABELS "check;quick")
endforeach()
set_tests_properties(check_gcc PROPERTIES FIXTURES_SETUP release_build COST 940)
set_tests_properties(check_tidy PROPERTIES COST 900)
set_tests_properties(check_install PROPERTIES FIXTURES_REQUIRED release_build)
