moldau_module(security
  USES moldau::config OpenSSL::Crypto
  COLD .
  ALL_CHECKS)
target_link_libraries(moldau_security PRIVATE moldau_re2 moldau_loaded_headers)
