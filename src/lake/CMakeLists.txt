moldau_module(lake
  SOURCES
    directory/directory_catalog.cpp
    directory/local_files.cpp
    writer/data_files.cpp
    writer/progress.cpp
    writer/rows.cpp
    writer/table.cpp
    writer/table_writer.cpp
    writer/upkeep.cpp
  USES moldau::iceberg moldau::runtime
  COLD "^directory/|^writer/(progress|table|upkeep)"
  ASIO)
