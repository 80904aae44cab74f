moldau_unit_test(backup SOURCES extents_test.cpp format_test.cpp limits_test.cpp restoration_test.cpp thinning_test.cpp)
