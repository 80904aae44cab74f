moldau_module(lake
  SOURCES
    rest/addresses.cpp
    rest/connections.cpp
    rest/rest_catalog.cpp
    rest/rest_client.cpp
    rest/settings.cpp
    rest/table_files.cpp
  USES moldau::objects
  COLD ^rest/
  ASIO)
