moldau_module(share
  USES moldau::replication
  ASIO)
