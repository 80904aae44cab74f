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
    compression/compression.cpp
    compression/gzip.cpp
    compression/gzip_shape.cpp
    compression/lz4.cpp
    compression/snappy.cpp
    compression/zstd.cpp
    error_code.cpp
    reader.cpp
    text.cpp
    writer.cpp
    ${MOLDAU_MESSAGES_DIRECTORY}/api_table_data.cpp
    ${MOLDAU_MESSAGES_DIRECTORY}/frequent_messages.cpp
    ${MOLDAU_MESSAGES_DIRECTORY}/other_messages.cpp
    ${MOLDAU_MESSAGES_DIRECTORY}/refusals.cpp
  USES moldau::base ZLIB::ZLIB PkgConfig::ZSTD PkgConfig::LZ4 Snappy::snappy moldau_deflate moldau_xxhash
  COLD "/(other_messages|refusals)\\.cpp$"
  ALL_CHECKS)
foreach(target IN ITEMS moldau_protocol moldau_protocol_cold)
  target_include_directories(${target} PUBLIC "${MOLDAU_MESSAGES_DIRECTORY}/include")
  add_dependencies(${target} moldau_messages)
endforeach()

# Stored records as JSON, for the CLI.
moldau_module(protocol_json
  SOURCES json_writer.cpp ${MOLDAU_MESSAGES_DIRECTORY}/records_json.cpp
  USES moldau::protocol
  COLD .)

# Requests and responses as JSON, and the table of all messages. Only tests use them.
moldau_module(message_types
  SOURCES message_types.cpp ${MOLDAU_MESSAGES_DIRECTORY}/messages_json.cpp ${MOLDAU_MESSAGES_DIRECTORY}/message_type_table.cpp
  USES moldau::protocol_json
  COLD .)
set_target_properties(moldau_message_types PROPERTIES EXCLUDE_FROM_ALL ON)
