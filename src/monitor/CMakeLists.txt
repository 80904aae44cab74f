moldau_module(monitor
  SOURCES client_metrics.cpp cluster_metrics.cpp group_metrics.cpp in_sync.cpp lag_metrics.cpp leader_offsets.cpp metrics_page.cpp
    monitor.cpp page.cpp partition_metrics.cpp share_metrics.cpp traffic_totals.cpp
    kafka/exporter_sources.cpp kafka/jmx_sources.cpp kafka/names.cpp kafka/recent_growth.cpp
  USES moldau::http moldau::metrics moldau::node moldau::posix moldau::telemetry
  COLD .
  PRECOMPILED node)
