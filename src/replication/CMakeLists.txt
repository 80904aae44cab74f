moldau_module(replication
  USES moldau::storage moldau::metadata
  ASIO)
