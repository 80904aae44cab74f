moldau_unit_test(metadata
  SOURCES
    image_test.cpp
    acl_index_test.cpp
    replica_placement_test.cpp
    setting_warnings_test.cpp
    single_node_test.cpp
    tables_test.cpp
    topic_rules_test.cpp
  USES moldau::metadata)
