moldau_module(config
  SOURCES
    character_doubts.cpp
    config_def.cpp
    config_providers.cpp
    config_values.cpp
    coordinator_configs.cpp
    directory_path.cpp
    hints.cpp
    java_classes.cpp
    lake_configs.cpp
    listeners.cpp
    log_configs.cpp
    quorum_settings.cpp
    resource_configs.cpp
    security_configs.cpp
    server_configs.cpp
    supported.cpp
  USES moldau::protocol
  COLD .)
