moldau_unit_test(parquet SOURCES writer_test.cpp)

add_executable(write_parquet write_parquet.cpp)
target_include_directories(write_parquet PRIVATE "${CMAKE_SOURCE_DIR}/tests")
target_link_libraries(write_parquet PRIVATE moldau::parquet)
moldau_cold(write_parquet)
