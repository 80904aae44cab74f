moldau_module(lake
  SOURCES
    directory/directory_catalog.cpp
    directory/local_files.cpp
    directory/marker.cpp
    rest/addresses.cpp
    rest/connections.cpp
    rest/rest_catalog.cpp
    rest/rest_client.cpp
    rest/settings.cpp
    rest/table_files.cpp
    writer/data_files.cpp
    writer/hand_over.cpp
    writer/progress.cpp
    writer/rows.cpp
    writer/table.cpp
    writer/table_writer.cpp
    writer/upkeep.cpp
  USES moldau::iceberg moldau::objects
  COLD "^(directory|rest)/|^writer/(progress|table|upkeep)"
  ASIO)
