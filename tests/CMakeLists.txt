add_custom_target(threads)
# A limit ends a test that hangs. Tests that only compute get a wide one, because their time depends on the machine.
set(MOLDAU_COMPUTE_TIMEOUT 600)
# Tests compile three times as fast without optimisation. The code under test keeps its own options.
set(MOLDAU_QUICK_TO_COMPILE -O0 -g0)
if(MOLDAU_SANITIZE)
  # Sanitizers cost the compiler most. These watch the code under test, and of its tests only the heap or the threads.
  set(MOLDAU_QUICK_TO_COMPILE -O0 -fno-sanitize=undefined)
endif()
if(MOLDAU_SANITIZE STREQUAL "address" AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  list(APPEND MOLDAU_QUICK_TO_COMPILE -g0 "SHELL:-mllvm -asan-stack=0" "SHELL:-mllvm -asan-globals=0")
elseif(MOLDAU_SANITIZE STREQUAL "address")
  list(APPEND MOLDAU_QUICK_TO_COMPILE -g0 --param=asan-stack=0 --param=asan-globals=0)
endif()
# GCC warns about each ASSERT after an `if`, and when a program with options of its own cannot use a precompiled header.
add_compile_options(-Wno-dangling-else)
set(CMAKE_PCH_WARN_INVALID OFF)
foreach(header IN ITEMS std asio node client)
  moldau_precompile(moldau_test_pch ${header} ${MOLDAU_QUICK_TO_COMPILE})
  target_link_libraries(moldau_test_pch_${header} PRIVATE GTest::gtest)
  target_precompile_headers(moldau_test_pch_${header} PRIVATE <gtest/gtest.h>)
endforeach()

# For the tests of a directory and those below it.
macro(moldau_compile_quickly)
  add_compile_options(${MOLDAU_QUICK_TO_COMPILE})
  set(MOLDAU_PRECOMPILED moldau_test_pch)
endmacro()

if(NOT MOLDAU_SMALL_UNITS)
  set(CMAKE_UNITY_BUILD_BATCH_SIZE 0)
endif()

# `./dev test` runs the tests with the label `basic`, and `./dev test all` the others too.
# Programs only compute. Scripts mostly wait for real brokers, and run while the programs are built.
set(programs unit golden sim fuzz)
set(scripts lib release docs integration durability package)
# A sanitized node is so slow that elections and sessions time out.
if(NOT MOLDAU_SANITIZE)
  list(APPEND scripts cluster)
  add_subdirectory(bench)
endif()
foreach(kind IN ITEMS programs scripts)
  set(listing "")
  foreach(suite IN LISTS ${kind})
    add_subdirectory(${suite})
    string(APPEND listing "subdirs(\"${CMAKE_CURRENT_BINARY_DIR}/${suite}\")\n")
  endforeach()
  # For `ctest --test-dir`, so that a run of one kind reads no file that a build of the other writes.
  file(WRITE "${CMAKE_CURRENT_BINARY_DIR}/${kind}/CTestTestfile.cmake" "${listing}")
endforeach()

# moldau_gather(<target> <regex> <directory …>): lets the target build the matching programs of these directories and below.
function(moldau_gather target regex)
  foreach(directory IN LISTS ARGN)
    get_directory_property(names DIRECTORY "${directory}" BUILDSYSTEM_TARGETS)
    list(FILTER names INCLUDE REGEX "${regex}")
    if(names)
      add_dependencies(${target} ${names})
    endif()
    get_directory_property(below DIRECTORY "${directory}" SUBDIRECTORIES)
    moldau_gather(${target} "${regex}" ${below})
  endforeach()
endfunction()

foreach(target IN ITEMS basic_script_tools script_tools unit_tests test_programs)
  add_custom_target(${target} DEPENDS moldau)
endforeach()
moldau_gather(basic_script_tools "^(integration_client|count_allocations|shifted_clock|cluster_load)$" ${scripts})
moldau_gather(script_tools . ${scripts})
moldau_gather(unit_tests _test$ unit golden)
moldau_gather(test_programs . ${programs} ${scripts})
