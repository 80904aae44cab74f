moldau_module(raft
  USES moldau::protocol
  COLD .)
