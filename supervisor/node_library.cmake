# libshardgate-node: a whole node for programs (shardgate/node.h), and all that libshardgate has.

# libraft's archive is made for programs: it takes two variables of libc by their distance, which no shared library
# can. It gets them from supervisor/embed/raft_names.c instead.
set(raft_object ${CMAKE_CURRENT_BINARY_DIR}/raft_within.o)
add_custom_command(
    OUTPUT ${raft_object}
    COMMAND ${CMAKE_LINKER} -r -o ${raft_object} --whole-archive ${raft_library}
    COMMAND ${CMAKE_OBJCOPY} --redefine-sym stderr=embed_stderr --redefine-sym __progname=embed_progname
        ${raft_object}
    COMMAND ${CMAKE_OBJCOPY} --wildcard "--keep-global-symbol=raft_*" ${raft_object}
    DEPENDS ${raft_library}
    COMMENT "Making libraft fit for a shared library"
    VERBATIM)
set_source_files_properties(${raft_object} PROPERTIES EXTERNAL_OBJECT TRUE GENERATED TRUE)

set(node_objects $<TARGET_OBJECTS:supervisor_embed> $<TARGET_OBJECTS:supervisor_client>)

add_library(shardgate_node SHARED ${node_objects} ${raft_object})
set_target_properties(shardgate_node PROPERTIES
    OUTPUT_NAME shardgate-node LINKER_LANGUAGE C EXPORT_NAME node
    LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib
    VERSION ${PROJECT_VERSION} SOVERSION ${soversion}
    LINK_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/client/shardgate.map)
target_link_libraries(shardgate_node PRIVATE shardgate_base supervisor)
target_link_options(shardgate_node PRIVATE
    LINKER:--version-script=${CMAKE_CURRENT_SOURCE_DIR}/client/shardgate.map)
target_include_directories(shardgate_node INTERFACE $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)

public_archive(libshardgate-node shardgate_node
    ROOMS supervisor_embed supervisor_client OBJECTS ${node_objects} ${raft_object}
    LAYERS supervisor shard storage proto)
