moldau_unit_test(lake
  SOURCES altered_table_test.cpp commit_faults_test.cpp directory_catalog_test.cpp marker_test.cpp rest_catalog_test.cpp
    rest_files_test.cpp rest_settings_test.cpp schema_chains_test.cpp table_writer_test.cpp
  USES moldau::schema
  ASIO)

add_executable(write_table write_table.cpp)
target_include_directories(write_table PRIVATE "${CMAKE_SOURCE_DIR}/tests")
target_link_libraries(write_table PRIVATE moldau::lake moldau::posix)
moldau_precompiled(write_table TRUE)

add_executable(append_rows append_rows.cpp)
target_link_libraries(append_rows PRIVATE moldau::lake moldau::posix)
moldau_precompiled(append_rows TRUE)
