moldau_module(storage
  USES moldau::protocol moldau::runtime
  ASIO ALL_CHECKS)
