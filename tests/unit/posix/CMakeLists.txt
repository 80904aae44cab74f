moldau_unit_test(posix ASIO THREADS SOURCES block_cache_test.cpp console_test.cpp cpu_quota_test.cpp disk_test.cpp
  io_pool_test.cpp journal_priority_test.cpp shards_test.cpp transport_test.cpp)
