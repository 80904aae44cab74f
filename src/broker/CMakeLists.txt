moldau_module(broker
  SOURCES broker.cpp
  USES moldau::api moldau::balance moldau::mirror moldau::remote moldau::tables
  COLD .
  PRECOMPILED node)
