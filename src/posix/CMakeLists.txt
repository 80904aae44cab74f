moldau_module(posix
  USES moldau::runtime ASIO)
