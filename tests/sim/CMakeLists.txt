# Needs the fault points and, to be worth much, libraft's assertions.
file(GLOB sim_sources CONFIGURE_DEPENDS *.c)

# The world is no node: its files see proto/base/mem.h under other names, so that what
# it allocates is not counted (memory.c) and does not fail (anomaly/memory.c).
# libraft's heap is a node's.
set(world_sources ${sim_sources})
list(FILTER world_sources EXCLUDE REGEX "/(main|heap|memory)\\.c$")
add_library(sim_world OBJECT ${world_sources}
    ${CMAKE_SOURCE_DIR}/storage/memory/mem_kv.c ${CMAKE_SOURCE_DIR}/storage/memory/mem_tree.c
    ${CMAKE_SOURCE_DIR}/storage/memory/mem_disk.c
    ${CMAKE_SOURCE_DIR}/tests/support/ach_returned.c)
target_link_libraries(sim_world PRIVATE shardgate_flags supervisor shardgate_raft)
target_compile_definitions(sim_world PRIVATE
    mem_alloc=world_alloc mem_zalloc=world_zalloc mem_realloc=world_realloc mem_strdup=world_strdup)

add_executable(sim main.c heap.c memory.c)
target_link_libraries(sim PRIVATE sim_world shardgate_flags supervisor shardgate_raft)
foreach(name mem_alloc mem_zalloc mem_realloc mem_strdup mem_free)
    target_link_options(sim PRIVATE LINKER:--wrap=${name})
endforeach()

# Optimised, as the cluster tests: with sanitizers few seeds would fit.
set(sim_bin_dir "${SHARDGATE_CLUSTER_BIN_DIR}")
if(NOT sim_bin_dir)
    set(sim_bin_dir ${CMAKE_BINARY_DIR}/bin)
endif()
add_subdirectory(anomaly)
foreach(mode seeds same scenarios regress planted)
    add_test(NAME sim_${mode}
        COMMAND nice -n 10 python3 ${CMAKE_CURRENT_SOURCE_DIR}/test_sim.py ${sim_bin_dir}/sim ${mode})
    set_tests_properties(sim_${mode} PROPERTIES LABELS sim TIMEOUT 900)
endforeach()
set_tests_properties(sim_scenarios PROPERTIES COST 950) # The longest on one processor: it begins early.
# Of those modes what answers soon.
add_test(NAME sim_few COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/test_sim.py ${sim_bin_dir}/sim few)
set_tests_properties(sim_few sim_regress PROPERTIES LABELS "sim;quick" TIMEOUT 900)
