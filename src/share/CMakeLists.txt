moldau_module(share
  SOURCES
    core/acquisition.cpp
    core/deliveries.cpp
    core/sessions.cpp
    core/settings.cpp
    core/state.cpp
    partition/dead_letters.cpp
    partition/fetching.cpp
    partition/share_partition.cpp
    partition/storing.cpp
  USES moldau::replication
  ASIO)
