moldau_module(tiering
  SOURCES backup.cpp catalogue.cpp chain.cpp manifest.cpp object_names.cpp restoration.cpp segment_index.cpp
  USES moldau::protocol moldau::storage
  COLD "backup|catalogue|manifest|object_names|restoration"
  ALL_CHECKS)
