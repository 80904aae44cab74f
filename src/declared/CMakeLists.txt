moldau_module(declared
  USES moldau::client moldau_yaml
  COLD .
  PRECOMPILED client)
