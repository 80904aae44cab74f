moldau_module(http SOURCES connection.cpp foreign_sites.cpp message.cpp request_parser.cpp server.cpp
  USES moldau::runtime COLD . ASIO)
