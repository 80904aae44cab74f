file(GLOB sources CONFIGURE_DEPENDS load/*.cpp)
add_executable(moldau_bench_load ${sources})
target_link_libraries(moldau_bench_load PRIVATE moldau::protocol OpenSSL::SSL PkgConfig::RDKAFKA Threads::Threads)
moldau_precompiled(moldau_bench_load OFF)

add_library(imitated_sync MODULE imitated_sync.cpp)
target_link_libraries(imitated_sync PRIVATE moldau_options)

add_executable(moldau_bench_planner planner.cpp)
target_link_libraries(moldau_bench_planner PRIVATE moldau::client)
moldau_precompiled(moldau_bench_planner OFF)

add_library(slow_store MODULE slow_store.cpp)
target_link_libraries(slow_store PRIVATE moldau_options)

add_executable(slow_volume slow_volume.cpp)
target_link_libraries(slow_volume PRIVATE moldau_options)
