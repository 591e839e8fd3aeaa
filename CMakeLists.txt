cmake_minimum_required(VERSION 3.25)
# The version stands in the header that programs compile with.
file(READ ${CMAKE_CURRENT_SOURCE_DIR}/supervisor/include/shardgate/version.h version_header)
foreach(part MAJOR MINOR PATCH)
    string(REGEX MATCH "SHARDGATE_VERSION_${part} ([0-9]+)" _ "${version_header}")
    list(APPEND version_parts ${CMAKE_MATCH_1})
endforeach()
list(JOIN version_parts . version)
project(shardgate VERSION ${version} LANGUAGES C)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS
    supervisor/include/shardgate/version.h)

option(SHARDGATE_WERROR "Treat warnings as errors (the checks turn this on)" OFF)
option(SHARDGATE_FAULTS "Compile the fault points in (test builds only)" OFF)
option(SHARDGATE_RAFT_ASSERT "Link the libraft variant that keeps its assertions" OFF)
option(SHARDGATE_TESTS "Build the tests" ON)
option(SHARDGATE_NODE_LIBRARY "Build libshardgate-node, for programs that have a node inside" OFF)
option(SHARDGATE_FUZZ "Build the fuzz targets with libFuzzer (clang only)" OFF)
set(SHARDGATE_SANITIZE "" CACHE STRING "Comma list for -fsanitize=, or empty")
set(SHARDGATE_RAFT_PREFIX "" CACHE PATH
    "Where libraft 0.22.1 is installed; empty: what scripts/deps made, else the system's")
set(SHARDGATE_CLUSTER_BIN_DIR "" CACHE PATH
    "Where the cluster tests find shardgated and shardgate; empty: this build")

set(CMAKE_C_STANDARD 11)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
set(CMAKE_ARCHIVE_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/lib)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)

include(GNUInstallDirs)
include(CheckPIESupported)
check_pie_supported(LANGUAGES C)

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/scripts/cmake)
include(ShardgateFlags)
include(ShardgateDependencies)
include(ShardgateTargets)

# The order is the layer order: each may use only those above it.
add_subdirectory(proto)
add_subdirectory(storage)
add_subdirectory(shard)
add_subdirectory(supervisor)

if(SHARDGATE_TESTS)
    enable_testing()
    add_subdirectory(tests)
    add_subdirectory(scripts/reference)
endif()

include(ShardgateInstall)
