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
endif()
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

add_test(NAME lib.cache_lock COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/lib/cache_lock_test.py")

set(levels unit docs golden sim fuzz integration durability package)
# A sanitized node is so slow that elections and sessions time out.
if(NOT MOLDAU_SANITIZE)
  list(APPEND levels cluster bench)
endif()
foreach(level IN LISTS levels)
  if(EXISTS "${CMAKE_CURRENT_SOURCE_DIR}/${level}/CMakeLists.txt")
    add_subdirectory(${level})
  endif()
endforeach()
