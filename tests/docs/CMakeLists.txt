# Pages that are written from the sources; `./dev docs` writes them, the tests check that they are up to date.
add_executable(configuration_reference configuration.cpp)
target_link_libraries(configuration_reference PRIVATE moldau::metadata)
moldau_precompiled(configuration_reference OFF)
add_test(NAME docs.configuration
  COMMAND configuration_reference --check "${CMAKE_SOURCE_DIR}/docs/reference/configuration.md")
add_test(NAME docs.settings COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/settings_test.py" -v)
add_test(NAME docs.internals COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/internals_test.py" -v)
add_test(NAME docs.links COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/links_test.py" -v)
add_test(NAME docs.runbook COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/runbook_test.py" -v)
add_test(NAME docs.figures COMMAND "${Python3_EXECUTABLE}" "${CMAKE_SOURCE_DIR}/tests/bench/figures.py" --check)

add_test(NAME docs.commands COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/commands_test.py" -v)
set_tests_properties(docs.commands PROPERTIES TIMEOUT 600 SKIP_REGULAR_EXPRESSION "OK \\(skipped="
  ENVIRONMENT "MOLDAU=$<TARGET_FILE:moldau>;MOLDAU_SANITIZE=${MOLDAU_SANITIZE}")

add_test(NAME docs.manual COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/manual_test.py" -v)
set_tests_properties(docs.manual PROPERTIES ENVIRONMENT "MOLDAU=$<TARGET_FILE:moldau>")
