moldau_module(coordinator
  USES moldau::replication moldau::share moldau_re2 moldau_xxhash
  COLD "^machines/group/(classic|consumer|share|streams)/"
  ASIO)
