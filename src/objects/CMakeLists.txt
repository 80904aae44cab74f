moldau_module(objects
  USES moldau::http moldau::security
  COLD .
  ASIO
  ALL_CHECKS)
