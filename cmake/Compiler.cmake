# The compiler, its warnings, and what keeps builds fast on two cores.

# GCC builds the program. Clang, with GCC's standard library, is for clang-tidy, the fuzzers and cross-compiling.
if((CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16) OR
   (CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 22))
  message(FATAL_ERROR "Moldau needs GCC 16 or later, but ${CMAKE_CXX_COMPILER} has version ${CMAKE_CXX_COMPILER_VERSION}. "
    "Name another compiler in CXX, and configure with --fresh.")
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
  -Wall -Wextra -Wnon-virtual-dtor -Woverloaded-virtual -Wimplicit-fallthrough
  -fno-omit-frame-pointer)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
  # As on x86-64, where most tests run: char has a sign, and a product is rounded before it is added.
  target_compile_options(moldau_options INTERFACE -fsigned-char -ffp-contract=off)
endif()
target_include_directories(moldau_options INTERFACE "${CMAKE_SOURCE_DIR}/include")

if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  if(NOT CMAKE_CROSSCOMPILING)
    # Clang would choose Debian's libstdc++, and not that of the GCC on the PATH.
    execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY)
    cmake_path(GET libgcc PARENT_PATH gcc_directory)
    string(APPEND CMAKE_CXX_FLAGS " --gcc-install-dir=${gcc_directory}")
  endif()
  # A precompiled header's timestamp would defeat ccache.
  target_compile_options(moldau_options INTERFACE "SHELL:-Xclang -fno-pch-timestamp")
  # GCC's warning of this name also rejects the parameters of lambdas, and nested uses of MOLDAU_CHECK.
  target_compile_options(moldau_options INTERFACE -Wshadow)
  set(MOLDAU_INLINE_LESS "SHELL:-mllvm -inline-threshold=15" "SHELL:-mllvm -inlinehint-threshold=15")
  set(MOLDAU_COLD_OPTIONS -O1 ${MOLDAU_INLINE_LESS})
else()
  # These are false alarms: the first about coroutine frames in unity builds, the second within Boost.JSON.
  target_compile_options(moldau_options INTERFACE -Wno-subobject-linkage -Wno-maybe-uninitialized)
  set(MOLDAU_COLD_OPTIONS -Os)  # This halves the code.
endif()

# The tests load the compiler's libstdc++, which may be in a directory that the system does not search.
execute_process(COMMAND g++ -print-file-name=libstdc++.so.6 OUTPUT_VARIABLE standard_library OUTPUT_STRIP_TRAILING_WHITESPACE)
if(EXISTS "${standard_library}" AND NOT CMAKE_CROSSCOMPILING)
  file(REAL_PATH "${standard_library}" standard_library)
  cmake_path(GET standard_library PARENT_PATH CMAKE_BUILD_RPATH)
endif()

# The tests are many programs, which lld links much faster.
find_program(LLD ld.lld HINTS /usr/lib/llvm-22/bin)
if(LLD)
  cmake_path(GET LLD PARENT_PATH lld_directory)
  add_link_options("-B${lld_directory}" -fuse-ld=lld)
endif()

find_program(CCACHE ccache)
if(CCACHE)
  file(RELATIVE_PATH to_sources "${CMAKE_BINARY_DIR}" "${CMAKE_SOURCE_DIR}")
  string(REGEX REPLACE "/$" "" to_sources "${to_sources}")
  set(CMAKE_CXX_COMPILER_LAUNCHER "${CMAKE_SOURCE_DIR}/cmake/compile" "${CMAKE_SOURCE_DIR}" "${to_sources}")
endif()
