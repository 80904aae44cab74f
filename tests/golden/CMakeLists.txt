# Bytes that Apache Kafka's own classes wrote; README.md says how the files are made.
include(GoogleTest)
moldau_compile_quickly()
set_directory_properties(PROPERTIES LABELS basic)

add_executable(messages_golden_test messages_golden_test.cpp tables_golden_test.cpp)
target_compile_definitions(messages_golden_test PRIVATE GOLDEN_DIRECTORY="${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(messages_golden_test PRIVATE moldau_message_types Boost::headers ZLIB::ZLIB GTest::gtest_main)
moldau_precompiled(messages_golden_test "")
gtest_discover_tests(messages_golden_test DISCOVERY_TIMEOUT 30 PROPERTIES TIMEOUT 120)

add_subdirectory(batches)
add_subdirectory(partition_changes)
add_subdirectory(refusals)
add_subdirectory(assignors)
