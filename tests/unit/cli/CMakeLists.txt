moldau_unit_test(cli
  SOURCES
    arguments_test.cpp
    cluster_commands_test.cpp
    commands_test.cpp
    container_settings_test.cpp
    group_commands_test.cpp
    group_reader_test.cpp
    group_values_test.cpp
    lag_test.cpp
    lines_test.cpp
    log_dump_test.cpp
    migration_findings_test.cpp
    move_text_test.cpp
    offset_file_test.cpp
    output_test.cpp
    planner_test.cpp
    problems_test.cpp
    record_format_test.cpp
    reset_test.cpp
    sample_configurations_test.cpp
    storage_check_test.cpp
    storage_format_test.cpp
    storage_test.cpp
    times_test.cpp
    topic_commands_test.cpp
    topic_pattern_test.cpp
    transactional_produce_test.cpp
    txn_commands_test.cpp
    usage_test.cpp
    values_test.cpp
  USES moldau::protocol
  PRECOMPILED client)
target_compile_definitions(cli_test PRIVATE SOURCE_DIRECTORY="${CMAKE_SOURCE_DIR}")
