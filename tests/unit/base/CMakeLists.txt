moldau_unit_test(base
  SOURCES
    crc32c_test.cpp ids_test.cpp log_test.cpp nearest_test.cpp number_test.cpp persistent_map_test.cpp properties_test.cpp utc_test.cpp utf8_test.cpp
    base64_test.cpp http_url_test.cpp redaction_test.cpp varint_test.cpp)
