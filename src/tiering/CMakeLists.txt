moldau_module(tiering
  SOURCES catalogue.cpp chain.cpp manifest.cpp object_names.cpp segment_index.cpp
  USES moldau::protocol moldau::storage
  COLD "catalogue|manifest|object_names"
  ALL_CHECKS)
