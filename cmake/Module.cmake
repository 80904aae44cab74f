# moldau_module(<name> [SOURCES …] USES <modules and libraries> [ASIO | PRECOMPILED <header>] [COLD <regex>] [APART …] [ALL_CHECKS])
#
# One static library a module. Headers for other modules are in include/moldau/<name>/, private ones in src/<name>/.
# SOURCES: by default all .cpp files in the module's folder and below.
# ASIO: compiled with the precompiled header that holds Boost.Asio; pure modules get the standard library's alone.
# PRECOMPILED: compiled with src/pch/<header>.h, which holds Boost.Asio and headers of the project.
# COLD: the sources whose paths match are optimised for size, and compile faster. Records must not pass them.
# APART: directories that compile as units of their own, because they share few templates with the rest.
# ALL_CHECKS: the module handles raw bytes, and gets the checks for undefined behaviour that Sanitizers.cmake omits.
function(moldau_module name)
  cmake_parse_arguments(ARG "ASIO;ALL_CHECKS" "COLD;PRECOMPILED" "SOURCES;USES;APART" ${ARGN})
  if(NOT DEFINED ARG_SOURCES)
    file(GLOB_RECURSE ARG_SOURCES CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}" *.cpp)
  endif()
  set(hot ${ARG_SOURCES})
  set(cold "")
  if(DEFINED ARG_COLD)
    set(cold ${ARG_SOURCES})
    list(FILTER hot EXCLUDE REGEX "${ARG_COLD}")
    list(FILTER cold INCLUDE REGEX "${ARG_COLD}")
  endif()
  set(targets moldau_${name})
  if(hot AND cold)
    # CMake leaves sources with options of their own out of unity builds, so they need a target.
    add_library(moldau_${name}_cold OBJECT ${cold})
    add_library(moldau_${name} STATIC ${hot} $<TARGET_OBJECTS:moldau_${name}_cold>)
    list(APPEND targets moldau_${name}_cold)
  else()
    add_library(moldau_${name} STATIC ${ARG_SOURCES})
  endif()
  add_library(moldau::${name} ALIAS moldau_${name})

  foreach(target IN LISTS targets)
    # With -I, a private header could shadow a system header of the same name.
    target_compile_options(${target} PRIVATE "-iquote${CMAKE_CURRENT_SOURCE_DIR}")
    target_link_libraries(${target} PUBLIC moldau_options ${ARG_USES})
    moldau_precompiled(${target} ${ARG_ASIO} ${ARG_PRECOMPILED})
    set_target_properties(${target} PROPERTIES UNITY_BUILD_MODE GROUP)
    if(ARG_ALL_CHECKS)
      target_compile_options(${target} PRIVATE ${MOLDAU_ALL_CHECKS})
    endif()
  endforeach()
  if(cold)
    list(GET targets -1 cold_target)
    moldau_cold(${cold_target})
  endif()

  # Each unit compiles the common templates again, so a module's hot sources are one unit and its cold ones another.
  foreach(source IN LISTS ARG_SOURCES)
    cmake_path(GET source PARENT_PATH directory)
    if(NOT MOLDAU_SMALL_UNITS AND NOT directory IN_LIST ARG_APART)
      set(directory "")
    elseif(IS_ABSOLUTE "${directory}")
      set(directory generated)
    endif()
    string(MAKE_C_IDENTIFIER "${name}/${directory}" group)
    set_source_files_properties("${source}" PROPERTIES UNITY_GROUP ${group})
  endforeach()
endfunction()

# Cold targets that hand batches on. MOLDAU_QUICK_BUILD optimises no others.
set(MOLDAU_COLD_WITH_BATCHES moldau_backup moldau_mirror moldau_objects moldau_remote)

# Call it after moldau_precompiled.
function(moldau_cold target)
  if(MOLDAU_SANITIZE STREQUAL "address" OR (MOLDAU_QUICK_BUILD AND NOT target IN_LIST MOLDAU_COLD_WITH_BATCHES))
    target_compile_options(${target} PRIVATE -O0 $<$<CONFIG:Release>:-g0>)
    set(prefix moldau_quick_pch)
  elseif(CMAKE_BUILD_TYPE STREQUAL "Release")
    target_compile_options(${target} PRIVATE ${MOLDAU_COLD_OPTIONS} -g0)
    set(prefix moldau_cold_pch)
  else()
    return()
  endif()
  # GCC rejects a header that was precompiled at another level of optimisation, or silently adopts that level.
  get_target_property(precompiled ${target} PRECOMPILE_HEADERS_REUSE_FROM)
  if(precompiled)
    string(REPLACE moldau_pch ${prefix} precompiled ${precompiled})
    set_target_properties(${target} PROPERTIES PRECOMPILE_HEADERS_REUSE_FROM ${precompiled})
  endif()
endfunction()

# The linker keeps the first copy of an inline function. Programs name these objects of the data path before any library.
set(MOLDAU_HOT_OBJECTS net runtime api replication storage protocol node base coordinator share metadata)
set(MOLDAU_PROGRAM_OBJECTS posix ${MOLDAU_HOT_OBJECTS} tls validation schema client cli mirror remote)
list(TRANSFORM MOLDAU_PROGRAM_OBJECTS REPLACE ".+" "$<TARGET_OBJECTS:moldau_\\0>")
list(TRANSFORM MOLDAU_HOT_OBJECTS REPLACE ".+" "$<TARGET_OBJECTS:moldau_\\0>")

# Directories whose targets compile with other options name the precompiled headers for these.
set(MOLDAU_PRECOMPILED moldau_pch)

# moldau_precompile(<prefix> <header> [option …]): adds the target <prefix>_<header>, which precompiles src/pch/<header>.h.
function(moldau_precompile prefix header)
  set(target ${prefix}_${header})
  add_library(${target} OBJECT EXCLUDE_FROM_ALL "${CMAKE_SOURCE_DIR}/src/pch/std.cpp")
  target_compile_options(${target} PRIVATE ${ARGN})
  target_link_libraries(${target} PRIVATE moldau_options fmt::fmt)
  if(NOT header STREQUAL "std")
    target_link_libraries(${target} PRIVATE moldau_asio_options)
  endif()
  if(NOT header MATCHES "std|asio")
    target_link_libraries(${target} PRIVATE moldau::protocol)
  endif()
  # Named by way of include/, because an absolute path would differ between checkouts (cmake/compile).
  target_precompile_headers(${target} PRIVATE <../src/pch/${header}.h>)
endfunction()

# moldau_precompiled(<target> <whether it uses Asio> [header])
function(moldau_precompiled target asio)
  set(header std)
  if(ARGN)
    set(header ${ARGN})
  elseif(asio)
    set(header asio)
  endif()
  if(NOT header STREQUAL "std")
    target_link_libraries(${target} PUBLIC moldau_asio_options moldau_pch_asio)
  endif()
  target_precompile_headers(${target} REUSE_FROM ${MOLDAU_PRECOMPILED}_${header})
endfunction()
