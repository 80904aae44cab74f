moldau_module(http
  USES moldau::runtime COLD . ASIO)
