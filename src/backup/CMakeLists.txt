moldau_module(backup
  SOURCES
    core/extents.cpp
    core/format.cpp
    core/guarded_clock.cpp
    core/names.cpp
    core/restoration.cpp
    core/size_limit.cpp
    core/thinning.cpp
    forgetting.cpp
    restore/choice.cpp
    restore/existing_topics.cpp
    restore/execution.cpp
    restore/owners.cpp
    restore/plan.cpp
    restore/records.cpp
    restore/schemas.cpp
    restore/state.cpp
    restore/stored_records.cpp
    restore/verification.cpp
    store.cpp
    writer/cluster_reader.cpp
    writer/record_round.cpp
    writer/writer.cpp
  USES moldau::client moldau::declared moldau::objects moldau::registry moldau::tiering
  COLD .
  PRECOMPILED client)
