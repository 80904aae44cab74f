moldau_module(metadata
  USES moldau::config moldau_re2
  COLD ^config/)
