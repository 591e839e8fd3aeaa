# What each room may use besides the layers to the left; one that is not named
# here uses nothing else.
set(node_link PkgConfig::JANSSON)
set(recover_link PkgConfig::JANSSON)
set(verbs_link PkgConfig::JANSSON)
set(config_link PkgConfig::YAML PkgConfig::JANSSON)
set(net_link PkgConfig::LIBUV PkgConfig::GNUTLS Threads::Threads)
set(daemon_link nng::nng PkgConfig::LIBUV PkgConfig::JANSSON Threads::Threads)
set(banks_link PkgConfig::LIBSSH PkgConfig::GNUTLS PkgConfig::CURL PkgConfig::RNP PkgConfig::ZLIB PkgConfig::LIBZIP Threads::Threads)
set(http_link PkgConfig::JANSSON PkgConfig::MICROHTTPD Threads::Threads)
set(webhooks_link PkgConfig::JANSSON PkgConfig::CURL Threads::Threads)
set(achgateway_link PkgConfig::JANSSON)
set(peers_link nng::nng PkgConfig::LIBUV Threads::Threads)
set(client_link PkgConfig::LIBUV Threads::Threads)
set(embed_link PkgConfig::JANSSON Threads::Threads)
set(input_link PkgConfig::JANSSON shardgate_csv)
set(cli_link PkgConfig::JANSSON)
set(base_link nng::nng PkgConfig::JANSSON)

# The page at /ui/ stands in the program: its files as bytes, in the table of http/ui/assets.h.
file(GLOB ui_files CONFIGURE_DEPENDS http/ui/page.* http/ui/icon.svg)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${ui_files})
set(ui_data "")
set(ui_rows "")
foreach(file IN LISTS ui_files)
    get_filename_component(name ${file} NAME)
    string(MAKE_C_IDENTIFIER ${name} symbol)
    file(READ ${file} hex HEX)
    string(REGEX REPLACE "(..)" "0x\\1," hex "${hex}")
    string(APPEND ui_data "static const uint8_t ${symbol}[] = {${hex}};\n")
    string(APPEND ui_rows "    {\"${name}\", ${symbol}, sizeof ${symbol}},\n")
endforeach()
set(ui_assets ${CMAKE_CURRENT_BINARY_DIR}/ui_assets.c)
file(CONFIGURE OUTPUT ${ui_assets} @ONLY CONTENT "#include \"supervisor/http/ui/assets.h\"

${ui_data}
const struct ui_asset ui_assets[] = {
${ui_rows}};
const size_t ui_assets_count = sizeof ui_assets / sizeof ui_assets[0];
")

# A program's main() belongs to the program, not to the library.
set(mains ${CMAKE_CURRENT_SOURCE_DIR}/daemon/main.c ${CMAKE_CURRENT_SOURCE_DIR}/cli/main.c)
# What the client stands on, beside net/.
set(client_base
    ${CMAKE_CURRENT_SOURCE_DIR}/base/address.c
    ${CMAKE_CURRENT_SOURCE_DIR}/base/verb.c
    ${CMAKE_CURRENT_SOURCE_DIR}/verbs/facts.c)
shardgate_objects(supervisor_client_base SOURCES ${client_base})
set(parts supervisor_client_base)
foreach(room base net audit node recover verbs catalog config machine input banks webhooks http achgateway peers daemon client embed cli)
    file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${room}/*.c)
    if(room STREQUAL "http")
        list(APPEND sources ${ui_assets})
    endif()
    list(REMOVE_ITEM sources ${mains} ${client_base})
    shardgate_objects(supervisor_${room} SOURCES ${sources} LINK ${${room}_link})
    list(APPEND parts supervisor_${room})
endforeach()

shardgate_layer(supervisor
    OBJECTS ${parts}
    LINK shard storage proto nng::nng PkgConfig::LIBUV PkgConfig::YAML shardgate_csv
         PkgConfig::JANSSON PkgConfig::LIBSSH PkgConfig::CURL PkgConfig::RNP PkgConfig::ZLIB PkgConfig::LIBZIP PkgConfig::MICROHTTPD PkgConfig::GNUTLS Threads::Threads)

# Public headers are included as "shardgate/name.h", by us as by our users.
foreach(part ${parts} supervisor)
    target_include_directories(${part} PUBLIC
        $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>)
endforeach()

# The library for programs: the client room and what it stands on, and of all their
# names only those of the public headers, so that no name of ours meets one of the
# program's. The shared one hides the others by its version script, the archive by
# being one object in which they are local.
set(client_objects $<TARGET_OBJECTS:supervisor_client> $<TARGET_OBJECTS:supervisor_client_base>
    $<TARGET_OBJECTS:supervisor_net>)

# Programs linked against 0.2.0 ask for this name, and every later library is compatible with them.
set(soversion 0.2)

add_library(shardgate_client SHARED ${client_objects})
set_target_properties(shardgate_client PROPERTIES
    OUTPUT_NAME shardgate LINKER_LANGUAGE C EXPORT_NAME client
    LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib
    VERSION ${PROJECT_VERSION} SOVERSION ${soversion}
    LINK_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/client/shardgate.map)
target_link_libraries(shardgate_client PRIVATE shardgate_base proto PkgConfig::LIBUV PkgConfig::GNUTLS Threads::Threads)
target_link_options(shardgate_client PRIVATE
    LINKER:--version-script=${CMAKE_CURRENT_SOURCE_DIR}/client/shardgate.map)
target_include_directories(shardgate_client INTERFACE $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)

# public_archive(NAME TARGET ROOMS target... OBJECTS file... LAYERS target...): lib/NAME.a of these objects, which the rooms
# make, and of what they need of these layers.
function(public_archive name target)
    cmake_parse_arguments(PARSE_ARGV 2 arg "" "" "ROOMS;OBJECTS;LAYERS")
    set(archive ${CMAKE_BINARY_DIR}/lib/${name}.a)
    list(TRANSFORM arg_LAYERS REPLACE "(.+)" "$<TARGET_FILE:\\1>" OUTPUT_VARIABLE layers)
    add_custom_command(
        OUTPUT ${archive}
        COMMAND ${CMAKE_LINKER} -r -o ${target}.o ${arg_OBJECTS} --start-group ${layers} --end-group
        COMMAND ${CMAKE_OBJCOPY} --wildcard "--keep-global-symbol=shardgate_[!_]*" ${target}.o
        COMMAND ${CMAKE_COMMAND} -E rm -f ${archive}
        COMMAND ${CMAKE_AR} rcs ${archive} ${target}.o
        DEPENDS ${arg_ROOMS} ${arg_LAYERS} ${arg_OBJECTS}
        COMMENT "Linking ${name}.a"
        COMMAND_EXPAND_LISTS VERBATIM)
    add_custom_target(${target}_archive ALL DEPENDS ${archive})
endfunction()
public_archive(libshardgate shardgate_client
    ROOMS supervisor_client supervisor_client_base supervisor_net OBJECTS ${client_objects} LAYERS proto)

if(SHARDGATE_NODE_LIBRARY)
    include(node_library.cmake)
endif()

add_executable(shardgated daemon/main.c)
target_link_libraries(shardgated PRIVATE shardgate_flags supervisor)
add_executable(shardgate cli/main.c)
target_link_libraries(shardgate PRIVATE shardgate_flags supervisor)
