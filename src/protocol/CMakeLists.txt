include(messages.cmake)

moldau_module(protocol
  SOURCES
    api_table.cpp
    batch/batch_builder.cpp
    batch/batch_validator.cpp
    batch/message_set.cpp
    batch/record.cpp
    batch/record_batch.cpp
    batch/record_walk.cpp
    batch/same_records.cpp
    compression/compression.cpp
    compression/gzip.cpp
    compression/lz4.cpp
    compression/snappy.cpp
    compression/zstd.cpp
    error_code.cpp
    reader.cpp
    text.cpp
    writer.cpp
    ${MOLDAU_MESSAGES_SOURCES}
  USES moldau::base ZLIB::ZLIB PkgConfig::ZSTD PkgConfig::LZ4 Snappy::snappy moldau_xxhash
  ALL_CHECKS)
target_include_directories(moldau_protocol PUBLIC "${MOLDAU_MESSAGES_DIRECTORY}/include")
add_dependencies(moldau_protocol moldau_messages)

# Messages as JSON, and the table of all of them: a library of its own, which only the CLI uses.
moldau_module(protocol_json
  SOURCES json_writer.cpp message_types.cpp ${MOLDAU_MESSAGES_JSON_SOURCES}
  USES moldau::protocol
  COLD .)
add_dependencies(moldau_protocol_json moldau_messages)
