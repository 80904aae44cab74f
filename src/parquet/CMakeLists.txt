moldau_module(parquet
  SOURCES column_writer.cpp encodings.cpp file_writer.cpp schema_elements.cpp statistics.cpp
  USES moldau::base Boost::headers PkgConfig::ZSTD
  ALL_CHECKS)
