moldau_module(remote
  USES moldau::background moldau::backup moldau::client moldau::node moldau::objects moldau::tiering
  COLD .
  PRECOMPILED node)
