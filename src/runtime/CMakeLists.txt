moldau_module(runtime
  USES moldau::base moldau::metrics ASIO)
