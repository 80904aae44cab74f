moldau_module(background
  USES moldau::client moldau::node COLD . PRECOMPILED node)
