moldau_unit_test(share SOURCES deliveries_model_test.cpp deliveries_test.cpp sessions_test.cpp settings_test.cpp state_test.cpp ASIO)
