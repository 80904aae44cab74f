moldau_module(mirror
  USES moldau::background moldau::client moldau::node moldau::registry moldau_re2
  COLD .
  PRECOMPILED node)
