moldau_unit_test(node
  SOURCES
    broker_lifecycle_test.cpp
    brokers_test.cpp
    control_test.cpp
    controller_refusal_test.cpp
    decision_events_test.cpp
    decision_shown_test.cpp
    delete_records_test.cpp
    directory_format_test.cpp
    event_log_test.cpp
    follower_session_test.cpp
    lag_causes_test.cpp
    life_start_test.cpp
    life_test.cpp
    log_cleaner_test.cpp
    partition_manager_test.cpp
    partition_truncation_test.cpp
    raft_driver_test.cpp
    remote_controller_test.cpp
    stall_watch_test.cpp
    view_test.cpp
    broker_addresses_test.cpp
  PRECOMPILED node)
target_compile_definitions(node_test PRIVATE GOLDEN_DIRECTORY="${CMAKE_SOURCE_DIR}/tests/golden/raft")
