moldau_module(backup
  SOURCES
    core/extents.cpp
    core/format.cpp
    core/names.cpp
    core/restoration.cpp
    core/thinning.cpp
    restore/choice.cpp
    restore/execution.cpp
    restore/plan.cpp
    restore/records.cpp
    restore/state.cpp
    restore/stored_records.cpp
    store.cpp
    writer/cluster_reader.cpp
    writer/record_round.cpp
    writer/writer.cpp
  USES moldau::client moldau::declared moldau::objects moldau::tiering
  COLD .
  PRECOMPILED client)
