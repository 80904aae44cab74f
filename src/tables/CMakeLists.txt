moldau_module(tables
  USES moldau::background moldau::client moldau::lake moldau::node moldau::registry
  COLD "^(holds|round|tables|take_over)"
  PRECOMPILED node)
