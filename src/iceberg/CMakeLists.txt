moldau_module(iceberg
  USES moldau::parquet ZLIB::ZLIB PkgConfig::ZSTD Snappy::snappy
  COLD "avro|json|manifest|metadata|notes|requests|schema|upkeep"
  ALL_CHECKS)
