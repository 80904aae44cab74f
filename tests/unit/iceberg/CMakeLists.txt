moldau_unit_test(iceberg SOURCES manifest_test.cpp metadata_test.cpp schema_union_test.cpp)
