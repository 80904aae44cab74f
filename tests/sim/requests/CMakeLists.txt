# The request fuzzer: well-formed requests of every API and version to a whole simulated broker.

set(protocol "${CMAKE_SOURCE_DIR}/src/protocol")
file(GLOB_RECURSE table_inputs CONFIGURE_DEPENDS "${protocol}/schema/*.kmsg" "${protocol}/generator/*.py")
add_custom_command(
  OUTPUT schema_table.cpp
  COMMAND "${CMAKE_COMMAND}" -E env "PYTHONPATH=${protocol}/generator"
          "${Python3_EXECUTABLE}" -B "${CMAKE_CURRENT_SOURCE_DIR}/field_table.py" "${protocol}/schema" schema_table.cpp
  DEPENDS field_table.py ${table_inputs} VERBATIM)

add_executable(moldau_request_fuzzer
  client.cpp facts.cpp main.cpp random_run.cpp request_writer.cpp response_reader.cpp rules.cpp settings_run.cpp
  target.cpp schema_table.cpp)
target_link_libraries(moldau_request_fuzzer PRIVATE moldau_sim_broker CLI11::CLI11)
set_source_files_properties(main.cpp schema_table.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
moldau_precompiled(moldau_request_fuzzer ASIO)
moldau_cold(moldau_request_fuzzer)

add_test(NAME sim.requests COMMAND moldau_request_fuzzer --seeds 1..$<IF:$<BOOL:${MOLDAU_SANITIZE}>,2,20>)
add_test(NAME sim.settings COMMAND moldau_request_fuzzer --settings)
# The log rejects a later batch of a consumer group's target assignment.
add_test(NAME sim.requests.partial_target COMMAND moldau_request_fuzzer --seed 7490409000609)
set_tests_properties(sim.requests sim.settings sim.requests.partial_target PROPERTIES TIMEOUT ${MOLDAU_COMPUTE_TIMEOUT})
