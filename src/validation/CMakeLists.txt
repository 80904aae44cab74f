moldau_module(validation
  USES moldau::registry moldau::replication
  PRECOMPILED node)
