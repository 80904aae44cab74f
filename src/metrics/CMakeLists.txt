moldau_module(metrics
  USES moldau::protocol)
