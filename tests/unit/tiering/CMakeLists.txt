moldau_unit_test(tiering SOURCES catalogue_test.cpp manifest_test.cpp)
