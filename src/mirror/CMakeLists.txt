moldau_module(mirror
  SOURCES
    core/comparison.cpp
    core/patterns.cpp
    core/round_plan.cpp
    fetch/copier.cpp
    fetch/link.cpp
    fetch/link_comparison.cpp
    metrics.cpp
    mirrors.cpp
    source.cpp
    source_offsets.cpp
    sync/acls.cpp
    sync/check.cpp
    sync/offsets.cpp
    sync/synchronizer.cpp
    sync/topics.cpp
  USES moldau::client moldau::node moldau_re2
  COLD .
  PRECOMPILED node)
