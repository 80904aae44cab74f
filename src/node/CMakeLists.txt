moldau_module(node
  USES moldau::replication moldau::coordinator moldau::controller moldau::raft moldau::net
  COLD "^(controller|coordinators|lag|lifecycle|partitions|quorum|shares)/"
  PRECOMPILED node)
