moldau_unit_test(registry ASIO SOURCES api_test.cpp merge_test.cpp store_test.cpp writers_test.cpp)
