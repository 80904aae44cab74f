moldau_module(tls
  USES moldau::runtime moldau::security OpenSSL::SSL ASIO ALL_CHECKS)
