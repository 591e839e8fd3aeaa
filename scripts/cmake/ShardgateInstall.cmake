# The two programs, and what a C program needs that is a client: public headers, the
# library (shared and as an archive), an exported CMake target and a pkg-config file.

include(CMakePackageConfigHelpers)

foreach(program shardgated shardgate)
    if(TARGET ${program})
        install(TARGETS ${program} RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
    endif()
endforeach()

if(EXISTS ${CMAKE_SOURCE_DIR}/supervisor/include/shardgate)
    install(DIRECTORY supervisor/include/shardgate
        DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} FILES_MATCHING PATTERN "*.h" PATTERN "node.h" EXCLUDE)
endif()

install(TARGETS shardgate_client EXPORT shardgateTargets
    LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR}
    INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
install(FILES ${CMAKE_BINARY_DIR}/lib/libshardgate.a DESTINATION ${CMAKE_INSTALL_LIBDIR})

set(package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/shardgate)
install(EXPORT shardgateTargets NAMESPACE shardgate:: DESTINATION ${package_dir})
# The library with a node inside has an export of its own, so that each can be there alone.
if(TARGET shardgate_node)
    install(FILES supervisor/include/shardgate/node.h DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/shardgate)
    install(TARGETS shardgate_node EXPORT shardgateNodeTargets
        LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR}
        INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
    install(FILES ${CMAKE_BINARY_DIR}/lib/libshardgate-node.a DESTINATION ${CMAKE_INSTALL_LIBDIR})
    install(EXPORT shardgateNodeTargets NAMESPACE shardgate:: DESTINATION ${package_dir})
endif()
configure_package_config_file(scripts/cmake/shardgateConfig.cmake.in
    ${CMAKE_BINARY_DIR}/shardgateConfig.cmake
    INSTALL_DESTINATION ${package_dir} PATH_VARS CMAKE_INSTALL_LIBDIR)
write_basic_package_version_file(${CMAKE_BINARY_DIR}/shardgateConfigVersion.cmake
    COMPATIBILITY AnyNewerVersion)
# Relative, so that the prefix can be chosen when installing.
file(RELATIVE_PATH prefix_from_pkgconfig /prefix/${CMAKE_INSTALL_LIBDIR}/pkgconfig /prefix)
configure_file(scripts/cmake/shardgate.pc.in ${CMAKE_BINARY_DIR}/shardgate.pc @ONLY)
if(TARGET shardgate_node)
    # Shared libraries, which know what they need themselves: to ask for it (Requires.private) would want archives of all of
    # libcurl's choices.
    set(node_libraries "")
    foreach(library PROTOBUF_C SODIUM LIBUV GNUTLS LMDB JANSSON CSV YAML LIBSSH CURL RNP ZLIB LIBZIP MICROHTTPD)
        list(APPEND node_libraries ${${library}_LDFLAGS})
    endforeach()
    list(JOIN node_libraries " " node_libraries)
    configure_file(scripts/cmake/shardgate-node.pc.in ${CMAKE_BINARY_DIR}/shardgate-node.pc @ONLY)
    install(FILES ${CMAKE_BINARY_DIR}/shardgate-node.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
endif()
install(FILES ${CMAKE_BINARY_DIR}/shardgateConfig.cmake ${CMAKE_BINARY_DIR}/shardgateConfigVersion.cmake
    DESTINATION ${package_dir})
install(FILES ${CMAKE_BINARY_DIR}/shardgate.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
