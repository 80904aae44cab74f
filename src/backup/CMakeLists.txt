moldau_module(backup
  USES moldau::client moldau::declared moldau::objects moldau::registry moldau::tiering
  COLD .
  PRECOMPILED client)
