moldau_module(security
  SOURCES
    authority.cpp
    certificate_names.cpp
    client_settings.cpp
    crypto.cpp
    curl.cpp
    http_client.cpp
    jaas.cpp
    jks.cpp
    jwt.cpp
    kerberos.cpp
    letter_case.cpp
    name_rules.cpp
    node_settings.cpp
    oauth_client.cpp
    oauth_server.cpp
    openid.cpp
    plain.cpp
    scope.cpp
    scram.cpp
    stores.cpp
  USES moldau::config OpenSSL::Crypto
  COLD .
  ALL_CHECKS)
target_link_libraries(moldau_security PRIVATE moldau_re2 moldau_loaded_headers)
