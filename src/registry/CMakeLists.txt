moldau_module(registry
  SOURCES
    core/contracts.cpp
    core/definition.cpp
    core/merge.cpp
    core/records.cpp
    core/schemas.cpp
    core/settings.cpp
    core/store.cpp
    core/subject.cpp
    core/submission.cpp
    core/versions.cpp
    driver/directory.cpp
    driver/kafka_reads.cpp
    driver/kafka_writes.cpp
    driver/registry.cpp
    driver/replica.cpp
    rest/api.cpp
    rest/call.cpp
    rest/ids.cpp
    rest/routes.cpp
    rest/settings.cpp
    rest/subjects.cpp
    rest/unsupported.cpp
  USES moldau::client moldau::schema moldau::security moldau::http
  COLD .
  PRECOMPILED client)
