moldau_module(tiering
  USES moldau::protocol moldau::storage
  COLD "catalogue|copier|manifest|object_names"
  ALL_CHECKS)
