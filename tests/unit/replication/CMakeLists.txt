moldau_unit_test(replication
  SOURCES
    append_rules_test.cpp
    followers_test.cpp
    partition_confirmation_test.cpp
    partition_core_test.cpp
    partition_files_test.cpp
    partition_mirror_test.cpp
    partition_producers_test.cpp
    partition_replicas_test.cpp
    partition_test.cpp
    partition_transactions_test.cpp
    read_committed_test.cpp
    throttle_test.cpp
  ASIO)
target_compile_definitions(replication_test PRIVATE MOLDAU_GOLDEN_DIRECTORY="${CMAKE_SOURCE_DIR}/tests/golden")
