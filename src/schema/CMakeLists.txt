moldau_module(schema
  SOURCES
    wire.cpp
  USES moldau::base
  ALL_CHECKS)
