moldau_module(validation
  SOURCES
    batch_check.cpp
    shard_checker.cpp
    validation.cpp
  USES moldau::registry moldau::replication
  PRECOMPILED node)
