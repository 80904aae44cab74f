moldau_unit_test(schema SOURCES avro_rows_test.cpp avro_test.cpp json_rows_test.cpp json_schema_test.cpp protobuf_rows_test.cpp
  protobuf_test.cpp schema_test.cpp)

# For tests/interop/avro_test.py.
add_executable(schema_probe schema_probe.cpp)
target_link_libraries(schema_probe PRIVATE moldau::schema)
moldau_precompiled(schema_probe "")

# For tests/interop/rows_test.py.
add_executable(write_rows write_rows.cpp)
target_link_libraries(write_rows PRIVATE moldau::schema)
moldau_precompiled(write_rows "")
