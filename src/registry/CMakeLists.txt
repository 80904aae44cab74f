moldau_module(registry
  USES moldau::client moldau::schema moldau::security moldau::http
  COLD .
  PRECOMPILED client)
