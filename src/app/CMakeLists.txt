add_library(moldau_app STATIC broker.cpp broker_command.cpp broker_options.cpp http_listener.cpp listeners.cpp logging.cpp
  mirror_files.cpp node_security.cpp node_users.cpp provided_stores.cpp server_start.cpp service_security.cpp services.cpp
  shard_count.cpp table_service.cpp tiered_storage.cpp)
target_include_directories(moldau_app PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(moldau_app PUBLIC moldau::broker moldau::monitor moldau::posix moldau::cli moldau::registry moldau::validation moldau::console spdlog::spdlog CLI11::CLI11)
moldau_precompiled(moldau_app ASIO node)
moldau_cold(moldau_app)
set_target_properties(moldau_app PROPERTIES UNITY_BUILD_BATCH_SIZE 0)

add_executable(moldau main.cpp ${MOLDAU_PROGRAM_OBJECTS})
target_link_options(moldau PRIVATE LINKER:--build-id=sha1)
target_link_libraries(moldau PRIVATE moldau_app)
moldau_precompiled(moldau ASIO)
