# The real binary with librdkafka and kcat, on Debian's packages alone. Each *_test.py is one test, with 4 shards, or 2 under
# the address sanitizer. MOLDAU names the binary, INTEGRATION_CLIENT the client below.

add_executable(integration_client client.cpp)
target_link_libraries(integration_client PRIVATE moldau_options PkgConfig::RDKAFKA)
# librdkafka's threads are C11's, which ThreadSanitizer does not see begin; it is the broker that is under test.
target_compile_options(integration_client PRIVATE -fno-sanitize=all)
target_link_options(integration_client PRIVATE -fno-sanitize=all)

# Preloaded into the broker; in a sanitized build, which allocates by itself, nothing is counted.
add_library(count_allocations MODULE ../lib/count_allocations.cpp)
add_library(shifted_clock MODULE ../lib/shifted_clock.cpp)

set(usual_shards 4)
if(MOLDAU_SANITIZE STREQUAL "address")
  set(usual_shards 2)
endif()
# With one shard no request hops between threads. `./dev test all` runs the data path so, too.
set(data_path allocations compaction counts cut fetch_session hostile kcat kill memory produce share split sync tls transactions)
# These take long, and start first. `./dev soak asan` runs all but restore_choices, old_disks, clones and backup_upkeep
# under the address sanitizer.
set(long_tests mirror_drill tiering store_access hung_share backup restore deletion undo restore_choices old_disks clones backup_upkeep sign_on_recipes apply_strimzi)

set(timeout 600)
if(MOLDAU_SANITIZE)
  set(timeout 900)
endif()

if(TARGET moldau)
  add_dependencies(threads moldau integration_client count_allocations shifted_clock)
  file(GLOB_RECURSE tests CONFIGURE_DEPENDS "${CMAKE_CURRENT_SOURCE_DIR}/*_test.py")
  foreach(test IN LISTS tests)
    get_filename_component(name "${test}" NAME_WE)
    string(REGEX REPLACE "_test$" "" subject "${name}")
    if(subject IN_LIST long_tests AND MOLDAU_SANITIZE STREQUAL "address")
      continue()
    endif()
    # Its members of other clients commit only every five seconds.
    if(subject STREQUAL "group_cli" AND MOLDAU_SANITIZE STREQUAL "thread")
      continue()
    endif()
    set(shard_counts ${usual_shards})
    if(subject IN_LIST data_path AND NOT MOLDAU_SANITIZE)
      list(APPEND shard_counts 1)
    endif()
    set(cost 0)
    if(subject IN_LIST long_tests OR subject MATCHES "^(tables|mirror)$")
      set(cost 50)
    endif()
    foreach(shards IN LISTS shard_counts)
      add_test(NAME integration.${name}.${shards}_shards COMMAND "${Python3_EXECUTABLE}" "${test}" -v)
      set_tests_properties(integration.${name}.${shards}_shards PROPERTIES TIMEOUT ${timeout} COST ${cost}
        SKIP_REGULAR_EXPRESSION "OK \\(skipped="
        LABELS "integration;$<$<EQUAL:${shards},4>:threads$<SEMICOLON>basic>"
        ENVIRONMENT "MOLDAU=$<TARGET_FILE:moldau>;INTEGRATION_CLIENT=$<TARGET_FILE:integration_client>;COUNT_ALLOCATIONS=$<TARGET_FILE:count_allocations>;SHIFTED_CLOCK=$<TARGET_FILE:shifted_clock>;MOLDAU_SHARDS=${shards};MOLDAU_SANITIZE=${MOLDAU_SANITIZE};TSAN_OPTIONS=halt_on_error=1")
    endforeach()
  endforeach()
endif()
