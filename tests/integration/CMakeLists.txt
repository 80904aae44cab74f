# The real binary with librdkafka and kcat, on Debian's packages alone. Each *_test.py is one test, run at 1 and 4
# shards, with the address sanitizer at 2 and with that of threads at 4; MOLDAU names the binary, INTEGRATION_CLIENT the client below.
# What could not run here (no strace, no tmpfs) is told as skipped, not as passed.

add_executable(integration_client client.cpp)
target_link_libraries(integration_client PRIVATE moldau_options PkgConfig::RDKAFKA)
# librdkafka's threads are C11's, which ThreadSanitizer does not see begin; it is the broker that is under test.
target_compile_options(integration_client PRIVATE -fno-sanitize=all)
target_link_options(integration_client PRIVATE -fno-sanitize=all)

# Preloaded into the broker; in a sanitized build, which allocates by itself, nothing is counted.
add_library(count_allocations MODULE ../lib/count_allocations.cpp)

if(MOLDAU_SANITIZE STREQUAL "address")
  set(shard_counts 2)
elseif(MOLDAU_SANITIZE STREQUAL "thread")
  set(shard_counts 4)
else()
  set(shard_counts 1 4)
endif()

set(timeout 240)
if(MOLDAU_SANITIZE)
  set(timeout 600)
endif()

if(TARGET moldau)
  add_dependencies(threads moldau integration_client count_allocations)
  file(GLOB tests CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*_test.py")
  foreach(test IN LISTS tests)
    get_filename_component(name "${test}" NAME_WE)
    foreach(shards IN LISTS shard_counts)
      # Its members of other clients commit every five seconds, whatever they are told: once is enough.
      if(name STREQUAL "group_cli_test" AND (shards EQUAL 1 OR MOLDAU_SANITIZE STREQUAL "thread"))
        continue()
      endif()
      # These take long. `./dev soak asan` runs them with a sanitizer.
      if(name MATCHES "^(tiering|restore|undo|backup|deletion|store_access|mirror_drill|hung_share|sign_on_recipes|apply_strimzi)_test$" AND (shards EQUAL 1 OR MOLDAU_SANITIZE STREQUAL "address"))
        continue()
      endif()
      if(name MATCHES "^(rules|sign_on|tenants)_test$" AND shards EQUAL 1)
        continue()
      endif()
      add_test(NAME integration.${name}.${shards}_shards COMMAND "${Python3_EXECUTABLE}" "${test}" -v)
      set_tests_properties(integration.${name}.${shards}_shards PROPERTIES TIMEOUT ${timeout}
        SKIP_REGULAR_EXPRESSION "OK \\(skipped="
        LABELS "integration;$<$<EQUAL:${shards},4>:threads>"
        ENVIRONMENT "MOLDAU=$<TARGET_FILE:moldau>;INTEGRATION_CLIENT=$<TARGET_FILE:integration_client>;COUNT_ALLOCATIONS=$<TARGET_FILE:count_allocations>;MOLDAU_SHARDS=${shards};MOLDAU_SANITIZE=${MOLDAU_SANITIZE};TSAN_OPTIONS=halt_on_error=1")
    endforeach()
  endforeach()
endif()
