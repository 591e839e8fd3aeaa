file(GLOB_RECURSE sources CONFIGURE_DEPENDS *.c)
file(GLOB schemas CONFIGURE_DEPENDS *.proto)

# Generated code is compiled without our warnings. Only this directory sees its
# headers: the rest of the program knows the codecs, not the generated types.
set(generated_dir ${CMAKE_CURRENT_BINARY_DIR}/generated)
set(generated "")
foreach(schema IN LISTS schemas)
    get_filename_component(stem ${schema} NAME_WE)
    add_custom_command(
        OUTPUT ${generated_dir}/${stem}.pb-c.c ${generated_dir}/${stem}.pb-c.h
        COMMAND ${CMAKE_COMMAND} -E make_directory ${generated_dir}
        COMMAND ${PROTOC_C} --proto_path=${CMAKE_CURRENT_SOURCE_DIR} --c_out=${generated_dir} ${schema}
        DEPENDS ${schemas}
        COMMENT "Generating ${stem}.pb-c.c"
        VERBATIM)
    list(APPEND generated ${generated_dir}/${stem}.pb-c.c)
endforeach()

if(generated)
    add_library(proto_pb OBJECT ${generated})
    target_include_directories(proto_pb PRIVATE ${generated_dir})
    target_link_libraries(proto_pb PRIVATE shardgate_base PkgConfig::PROTOBUF_C)
else()
    add_library(proto_pb INTERFACE)
endif()

shardgate_layer(proto
    SOURCES ${sources}
    OBJECTS proto_pb
    LINK PkgConfig::PROTOBUF_C PkgConfig::SODIUM)

if(sources AND generated)
    target_include_directories(proto SYSTEM PRIVATE ${generated_dir})
    add_dependencies(proto proto_pb)
endif()
