moldau_module(remote
  SOURCES
    backup/backups.cpp
    backup/missing_store.cpp
    backup/packer.cpp
    catalogue/feed.cpp
    catalogue/metadata_topic.cpp
    catalogue/remover.cpp
    catalogue/store_check.cpp
    catalogue/sweeper.cpp
    log/handover.cpp
    log/replica_survey.cpp
    log/tiered_log.cpp
    log/tiered_log_copying.cpp
    log/tiered_log_ending.cpp
    log/tiered_log_reading.cpp
    log/tiered_log_repair.cpp
    metrics.cpp
    remote_storage.cpp
    store/bucket.cpp
    store/downloads.cpp
    store/paces.cpp
  USES moldau::background moldau::backup moldau::client moldau::node moldau::objects moldau::tiering
  COLD .
  PRECOMPILED node)
