moldau_unit_test(controller
  SOURCES
    cluster_test.cpp
    configs_test.cpp
    directories_test.cpp
    elections_test.cpp
    eligible_leaders_test.cpp
    isr_test.cpp
    mirrors_test.cpp
    random_operations_test.cpp
    reassignments_test.cpp
    replication_defaults_test.cpp
    sessions_test.cpp
    shutdown_test.cpp
    slices_test.cpp
    topics_test.cpp
  USES moldau::controller)
