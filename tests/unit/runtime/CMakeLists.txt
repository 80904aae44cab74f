moldau_unit_test(runtime ASIO SOURCES async_test.cpp backoff_test.cpp slices_test.cpp time_test.cpp timer_queue_test.cpp)
