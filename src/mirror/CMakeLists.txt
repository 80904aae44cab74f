moldau_module(mirror
  SOURCES
    core/comparison.cpp
    core/epoch_gaps.cpp
    core/patterns.cpp
    core/record_comparison.cpp
    core/retention.cpp
    core/round_plan.cpp
    fetch/copier.cpp
    fetch/link.cpp
    fetch/link_comparison.cpp
    known_brokers.cpp
    metrics.cpp
    mirrors.cpp
    source.cpp
    source_offsets.cpp
    source_watch.cpp
    sync/acls.cpp
    sync/check.cpp
    sync/logs.cpp
    sync/offsets.cpp
    sync/preview.cpp
    sync/records.cpp
    sync/synchronizer.cpp
    sync/topics.cpp
  USES moldau::background moldau::client moldau::node moldau_re2
  COLD .
  PRECOMPILED node)
