moldau_module(broker
  USES moldau::api moldau::balance moldau::mirror moldau::remote moldau::tables
  COLD .
  PRECOMPILED node)
