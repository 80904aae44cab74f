moldau_unit_test(schema SOURCES avro_test.cpp json_schema_test.cpp protobuf_test.cpp schema_test.cpp)

# For tests/interop/avro_test.py.
add_executable(schema_probe schema_probe.cpp)
target_link_libraries(schema_probe PRIVATE moldau::schema)
moldau_precompiled(schema_probe "")
