moldau_module(monitor
  USES moldau::http moldau::metrics moldau::node moldau::posix moldau::telemetry
  COLD .
  PRECOMPILED node)
