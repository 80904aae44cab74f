moldau_unit_test(http ASIO THREADS SOURCES message_test.cpp request_parser_test.cpp server_test.cpp USES moldau::posix)
