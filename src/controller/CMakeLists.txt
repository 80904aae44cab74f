moldau_module(controller
  SOURCES
    acl_control.cpp
    assignment.cpp
    cluster_control.cpp
    config_checks.cpp
    config_control.cpp
    controller.cpp
    directory_control.cpp
    election_control.cpp
    feature_control.cpp
    invariants.cpp
    isr_control.cpp
    leadership.cpp
    mirror_control.cpp
    partition_change.cpp
    placement.cpp
    producer_id_control.cpp
    protection_check.cpp
    quota_control.cpp
    reassignment.cpp
    reassignment_control.cpp
    replicas.cpp
    scram_control.cpp
    steps.cpp
    token_control.cpp
    topic_control.cpp
  USES moldau::metadata moldau::security
  COLD .)
target_link_libraries(moldau_controller PRIVATE moldau::telemetry)
