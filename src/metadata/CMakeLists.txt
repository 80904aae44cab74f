moldau_module(metadata
  SOURCES
    acl.cpp
    acl_index.cpp
    config/config_rules.cpp
    config/configs.cpp
    config/enforced_settings.cpp
    config/mirrors.cpp
    config/setting_warnings.cpp
    config/single_node.cpp
    config/table_options.cpp
    config/tables.cpp
    config/topic_rules.cpp
    directories.cpp
    feature_levels.cpp
    image.cpp
    image_builder.cpp
    image_difference.cpp
    image_writer.cpp
    record_checks.cpp
    registrations.cpp
    replica_placement.cpp
    security_records.cpp
    tiered_topics.cpp
    topic_name.cpp
  USES moldau::config moldau_re2
  COLD ^config/)
