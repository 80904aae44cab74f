# The compiler, its warnings, and what keeps builds fast on two cores.

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 13)
  message(FATAL_ERROR
    "g++ ${CMAKE_CXX_COMPILER_VERSION} miscompiles ordinary coroutines (double frees with co_await in a conditional, "
    "in an aggregate's initialiser and with temporaries as arguments). Install clang 19 or later.")
endif()

if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 19)
  message(FATAL_ERROR "clang++ ${CMAKE_CXX_COMPILER_VERSION} gets no std::expected from libstdc++. Install clang 19 or later.")
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE OFF)

# Asserts are the project's own (base/assert.h) and stay on in every build type.
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -g1 -DNDEBUG")
set(CMAKE_CXX_FLAGS_DEBUG "-O0 -g1")

add_library(moldau_options INTERFACE)
target_compile_options(moldau_options INTERFACE
  -Wall -Wextra -Wshadow -Wnon-virtual-dtor -Woverloaded-virtual -Wimplicit-fallthrough
  -fno-omit-frame-pointer)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
  # As on x86-64, where most tests run: char has a sign, and a product is rounded before it is added.
  target_compile_options(moldau_options INTERFACE -fsigned-char -ffp-contract=off)
endif()
target_include_directories(moldau_options INTERFACE "${CMAKE_SOURCE_DIR}/include")

if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # A precompiled header's timestamp would defeat ccache.
  target_compile_options(moldau_options INTERFACE "SHELL:-Xclang -fno-pch-timestamp")
  set(MOLDAU_INLINE_LESS "SHELL:-mllvm -inline-threshold=15" "SHELL:-mllvm -inlinehint-threshold=15")
  include(CheckLinkerFlag)
  check_linker_flag(CXX -fuse-ld=lld HAS_LLD)
  if(HAS_LLD)
    add_link_options(-fuse-ld=lld)
  endif()
endif()

find_program(CCACHE ccache)
if(CCACHE)
  file(RELATIVE_PATH to_sources "${CMAKE_BINARY_DIR}" "${CMAKE_SOURCE_DIR}")
  string(REGEX REPLACE "/$" "" to_sources "${to_sources}")
  set(CMAKE_CXX_COMPILER_LAUNCHER "${CMAKE_SOURCE_DIR}/cmake/compile" "${CMAKE_SOURCE_DIR}" "${to_sources}")
endif()
