moldau_unit_test(lake SOURCES rest_catalog_test.cpp rest_files_test.cpp rest_settings_test.cpp ASIO)
