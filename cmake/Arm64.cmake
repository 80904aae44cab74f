# The toolchain of `./dev arm64`: clang with the headers and libraries of packaging/arm64/system.
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
set(CMAKE_CXX_COMPILER clang++-22)
set(CMAKE_CXX_COMPILER_TARGET aarch64-linux-gnu)
set(CMAKE_EXE_LINKER_FLAGS_INIT -fuse-ld=lld)

if(NOT "$ENV{XDG_CACHE_HOME}" STREQUAL "")
  set(CMAKE_SYSROOT "$ENV{XDG_CACHE_HOME}/moldau/arm64")
else()
  set(CMAKE_SYSROOT "$ENV{HOME}/.cache/moldau/arm64")
endif()
file(GLOB gcc_directory "${CMAKE_SYSROOT}/opt/gcc/lib/gcc/*/*")
set(CMAKE_CXX_FLAGS_INIT "--gcc-install-dir=${gcc_directory}")
set(CMAKE_BUILD_RPATH /opt/gcc/lib)  # QEMU looks for it within that system.
set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
set(CMAKE_FIND_ROOT_PATH_MODE_LIBRARY ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_INCLUDE ONLY)
set(CMAKE_FIND_ROOT_PATH_MODE_PACKAGE ONLY)
set(ENV{PKG_CONFIG_SYSROOT_DIR} "${CMAKE_SYSROOT}")
set(ENV{PKG_CONFIG_LIBDIR} "${CMAKE_SYSROOT}/usr/lib/aarch64-linux-gnu/pkgconfig:${CMAKE_SYSROOT}/usr/share/pkgconfig")
set(CMAKE_CROSSCOMPILING_EMULATOR qemu-aarch64-static -L "${CMAKE_SYSROOT}")

# The package is made inside that system, which has these programs under the same names.
foreach(tool IN ITEMS objcopy objdump readelf strip)
  string(TOUPPER ${tool} name)
  set(CMAKE_${name} /usr/bin/aarch64-linux-gnu-${tool} CACHE FILEPATH "")
endforeach()
