moldau_module(schema
  USES moldau::base moldau::parquet moldau_protobuf moldau_re2
  COLD "^(avro|json|protobuf)/|^[a-z_]+\\.cpp$"
  ALL_CHECKS)
