moldau_unit_test(config
  SOURCES
    config_doubts_test.cpp
    config_providers_test.cpp
    configs_test.cpp
    java_classes_test.cpp
    quorum_settings_test.cpp
    supported_test.cpp
  USES moldau::metadata)
