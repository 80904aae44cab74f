cmake_minimum_required(VERSION 4.4)

set(CMAKE_BUILD_TYPE Release CACHE STRING "Release, Debug or RelWithDebInfo")
option(CMAKE_UNITY_BUILD "Compile several files as one, which takes half the time" ON)
option(MOLDAU_QUICK_BUILD "Do not optimise the code that only manages a cluster" OFF)
option(MOLDAU_SMALL_UNITS "Compile each directory alone: a slower first build, and quicker ones after a change" OFF)

file(STRINGS include/moldau/base/version.h version REGEX program_version)
string(REGEX MATCH "[0-9]+\\.[0-9]+\\.[0-9]+" version "${version}")
project(moldau VERSION ${version} LANGUAGES CXX)

list(APPEND CMAKE_MODULE_PATH "${CMAKE_CURRENT_SOURCE_DIR}/cmake")
include(Compiler)
include(Sanitizers)
include(Dependencies)
include(Module)

add_subdirectory(src)
add_subdirectory(packaging/archive)
if(BUILD_TESTING)
  enable_testing()
  add_subdirectory(tests)
endif()
include(Packaging)
