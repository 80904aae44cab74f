moldau_module(iceberg
  SOURCES
    avro_codecs.cpp
    avro_reader.cpp
    avro_schema.cpp
    avro_writer.cpp
    column_notes.cpp
    json_members.cpp
    manifest.cpp
    manifest_list.cpp
    metadata_updates.cpp
    partitioning.cpp
    requests.cpp
    root_types.cpp
    row_mapping.cpp
    schema.cpp
    schema_json.cpp
    schema_union.cpp
    table_metadata.cpp
    upkeep.cpp
  USES moldau::parquet ZLIB::ZLIB PkgConfig::ZSTD Snappy::snappy
  COLD "avro|json|manifest|metadata|notes|requests|schema|upkeep"
  ALL_CHECKS)
