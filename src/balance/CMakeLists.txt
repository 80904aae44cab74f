moldau_module(balance
  USES moldau::api moldau::background moldau::client moldau::node
  COLD ^balancer
  PRECOMPILED node)
