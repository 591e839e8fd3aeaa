# Each program here prints one generated file of docs/ from the tables in the source. scripts/docs runs them.
file(GLOB generators CONFIGURE_DEPENDS *.c)
add_custom_target(reference)
foreach(source IN LISTS generators)
    get_filename_component(name ${source} NAME_WE)
    add_executable(reference_${name} ${source})
    set_target_properties(reference_${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/reference OUTPUT_NAME ${name})
    target_link_libraries(reference_${name} PRIVATE shardgate_flags supervisor)
    add_dependencies(reference reference_${name})
endforeach()

add_test(NAME check_generated COMMAND ${CMAKE_SOURCE_DIR}/scripts/docs --check --build ${CMAKE_BINARY_DIR})
set_tests_properties(check_generated PROPERTIES LABELS "check;quick")
