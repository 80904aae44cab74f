moldau_module(objects
  SOURCES
    credentials.cpp
    directory_store.cpp
    http.cpp
    s3_errors.cpp
    s3_store.cpp
    settings.cpp
    signature.cpp
    xml.cpp
  USES moldau::http moldau::security
  COLD .
  ASIO
  ALL_CHECKS)
