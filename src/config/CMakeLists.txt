moldau_module(config
  USES moldau::protocol
  COLD .)
