moldau_unit_test(app SOURCES broker_options_test.cpp shard_count_test.cpp ASIO)
