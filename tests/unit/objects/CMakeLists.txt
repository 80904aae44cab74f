moldau_unit_test(objects SOURCES credentials_test.cpp directory_store_test.cpp s3_store_test.cpp settings_test.cpp signature_test.cpp ASIO)
