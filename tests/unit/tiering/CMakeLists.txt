moldau_unit_test(tiering SOURCES catalogue_test.cpp chain_test.cpp manifest_test.cpp segment_index_test.cpp)
