moldau_module(tiering
  USES moldau::protocol moldau::storage
  COLD "catalogue|manifest|object_names"
  ALL_CHECKS)
