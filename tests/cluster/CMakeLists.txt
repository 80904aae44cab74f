# Clusters of real processes under load, through kills, pauses, cut links and restarts. Each *_test.py is one test; few rounds
# of it run here, many with the environment variables that it names.

add_library(cluster_load_checks STATIC load/ledger.cpp load/positions.cpp)
target_include_directories(cluster_load_checks PUBLIC load)
target_link_libraries(cluster_load_checks PUBLIC moldau_options fmt::fmt)

add_executable(cluster_load load/main.cpp load/check_copy.cpp load/client.cpp load/consume.cpp load/copy.cpp
  load/produce.cpp load/report.cpp)
target_link_libraries(cluster_load PRIVATE cluster_load_checks CLI11::CLI11 PkgConfig::RDKAFKA Threads::Threads)
moldau_cold(cluster_load)

include(GoogleTest)
add_executable(cluster_load_test load/ledger_test.cpp load/positions_test.cpp)
target_link_libraries(cluster_load_test PRIVATE cluster_load_checks GTest::gtest_main)
moldau_cold(cluster_load_test)
gtest_discover_tests(cluster_load_test DISCOVERY_TIMEOUT 30 PROPERTIES LABELS cluster)

file(GLOB tests CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*_test.py")
list(FILTER tests EXCLUDE REGEX "/system_[^/]*$")  # They need Java and Apache Kafka's jars.
set(basic_tests acknowledged_changes_test kill_test leader_return_test rolling_restart_test truncation_test)
foreach(test IN LISTS tests)
  get_filename_component(name "${test}" NAME_WE)
  set(labels cluster)
  if(name IN_LIST basic_tests)
    list(APPEND labels basic)
  endif()
  add_test(NAME cluster.${name} COMMAND "${Python3_EXECUTABLE}" "${test}" -v)
  set_tests_properties(cluster.${name} PROPERTIES TIMEOUT 300 LABELS "${labels}" SKIP_REGULAR_EXPRESSION "OK \\(skipped="
    PROCESSORS 2 COST 10  # Three nodes and their load count as two tests.
    ENVIRONMENT "MOLDAU=$<TARGET_FILE:moldau>;CLUSTER_LOAD=$<TARGET_FILE:cluster_load>;MOLDAU_SHARDS=2")
endforeach()
