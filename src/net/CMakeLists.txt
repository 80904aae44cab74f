moldau_module(net
  USES moldau::protocol moldau::runtime moldau::security ASIO ALL_CHECKS)
