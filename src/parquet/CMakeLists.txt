moldau_module(parquet
  USES moldau::base Boost::headers PkgConfig::ZSTD
  ALL_CHECKS)
