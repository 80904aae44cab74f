moldau_unit_test(protocol
  SOURCES
    batch/batch_builder_test.cpp
    batch/batch_validator_test.cpp
    batch/message_set_test.cpp
    batch/record_batch_test.cpp
    batch/record_test.cpp
    batch/record_walk_test.cpp
    compression/compression_test.cpp
    message_test.cpp
    metadata_record_test.cpp
    reader_test.cpp
    text_test.cpp
    writer_test.cpp
  USES moldau_message_types)
