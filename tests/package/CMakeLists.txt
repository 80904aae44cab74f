add_test(NAME package.entrypoint COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/entrypoint_test.py")
add_test(NAME package.container COMMAND "${Python3_EXECUTABLE}" "${CMAKE_CURRENT_SOURCE_DIR}/container_test.py")
set_tests_properties(package.container PROPERTIES ENVIRONMENT "MOLDAU=$<TARGET_FILE:moldau>;MOLDAU_SANITIZE=${MOLDAU_SANITIZE}")
