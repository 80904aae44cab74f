add_test(NAME package.entrypoint COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/entrypoint_test.py" -v)
add_test(NAME package.toolchain COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/toolchain_test.py" -v)
# The image holds the release build.
if(NOT MOLDAU_SANITIZE)
  add_test(NAME package.container COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/container_test.py" -v)
  add_test(NAME package.dev_cluster COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/dev_cluster_test.py" -v)
  set_tests_properties(package.container package.dev_cluster PROPERTIES ENVIRONMENT "MOLDAU=$<TARGET_FILE:moldau>")
endif()
