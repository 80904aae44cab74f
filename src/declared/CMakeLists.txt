moldau_module(declared
  SOURCES
    broker_requests.cpp
    declaration_reader.cpp
    difference.cpp
    entries.cpp
    exported_state.cpp
    foreign_formats.cpp
    present_state.cpp
    report.cpp
    schema_difference.cpp
    spelling.cpp
    state.cpp
    state_reader.cpp
    state_writer.cpp
    strimzi_reader.cpp
    yaml_text.cpp
    yaml_tree.cpp
    yaml_value.cpp
  USES moldau::client moldau_yaml
  COLD .
  PRECOMPILED client)
