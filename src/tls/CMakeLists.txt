moldau_module(tls SOURCES context.cpp identities.cpp renewal.cpp stream.cpp
  USES moldau::runtime moldau::security OpenSSL::SSL ASIO ALL_CHECKS)
