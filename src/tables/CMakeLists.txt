moldau_module(tables
  USES moldau::api moldau::background moldau::client moldau::lake moldau::node moldau::registry
  COLD "^(guard|holds|round|tables|take_over)"
  PRECOMPILED node)
