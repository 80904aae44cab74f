moldau_module(client
  USES moldau::protocol moldau::runtime moldau::net moldau::metadata moldau::raft moldau::storage moldau::schema
    moldau_re2
  COLD "^(admin|balance|groups|schemas)/"
  PRECOMPILED client)
