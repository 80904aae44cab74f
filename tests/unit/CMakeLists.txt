# moldau_unit_test(<module> SOURCES … USES … [ASIO | PRECOMPILED <header>] [THREADS])
# One test binary a module, tests/unit/<module>/*_test.cpp.
# THREADS: it runs more than one thread; the target `threads` builds all such, and what runs them bears that label.
include(GoogleTest)
moldau_compile_quickly()
set_directory_properties(PROPERTIES LABELS basic)
# A module's tests compile as one unit, because each unit compiles the common templates again.
set(CMAKE_UNITY_BUILD ON)

function(moldau_unit_test module)
  cmake_parse_arguments(ARG "ASIO;THREADS" "PRECOMPILED" "SOURCES;USES" ${ARGN})
  add_executable(${module}_test ${ARG_SOURCES})
  target_include_directories(${module}_test PRIVATE "${CMAKE_SOURCE_DIR}/src/${module}" "${CMAKE_SOURCE_DIR}/tests")
  target_link_libraries(${module}_test PRIVATE moldau_${module} ${ARG_USES} GTest::gtest_main)
  moldau_precompiled(${module}_test ${ARG_ASIO} ${ARG_PRECOMPILED})
  set(label one_thread)
  if(ARG_THREADS)
    set(label threads)
    add_dependencies(threads ${module}_test)
  endif()
  gtest_discover_tests(${module}_test DISCOVERY_TIMEOUT 30 PROPERTIES TIMEOUT ${MOLDAU_COMPUTE_TIMEOUT} LABELS ${label})
endfunction()

foreach(module IN ITEMS base schema parquet iceberg protocol metrics runtime http storage raft config security tls objects lake tiering metadata telemetry controller replication share coordinator
        net node monitor api posix client declared backup background mirror balance registry console cli app)
  add_subdirectory(${module})
endforeach()

# Their files repeat some names.
set_target_properties(coordinator_test node_test storage_test PROPERTIES UNITY_BUILD_BATCH_SIZE 8)

add_test(NAME conditional_awaits COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/conditional_awaits_test.py")
add_test(NAME include_edges COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/include_edges_test.py")
