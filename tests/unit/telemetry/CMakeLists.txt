moldau_unit_test(telemetry SOURCES instances_test.cpp series_test.cpp)
