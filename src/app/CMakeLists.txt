add_library(moldau_app STATIC broker.cpp broker_command.cpp broker_options.cpp http_listener.cpp listeners.cpp logging.cpp
  mirror_files.cpp node_security.cpp node_users.cpp provided_stores.cpp server_start.cpp service_security.cpp services.cpp
  shard_count.cpp table_service.cpp tiered_storage.cpp)
target_include_directories(moldau_app PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(moldau_app PUBLIC moldau::broker moldau::monitor moldau::posix moldau::cli moldau::registry moldau::validation moldau::console spdlog::spdlog CLI11::CLI11)
moldau_precompiled(moldau_app ASIO node)
moldau_cold(moldau_app)
set_target_properties(moldau_app PROPERTIES UNITY_BUILD_BATCH_SIZE 0)

add_library(moldau_main OBJECT main.cpp)
target_link_libraries(moldau_main PRIVATE moldau_app)
moldau_precompiled(moldau_main ASIO)

add_library(moldau_libraries OBJECT EXCLUDE_FROM_ALL libraries.cpp)
target_link_libraries(moldau_libraries PRIVATE spdlog::spdlog)

# Makes an executable the program. It must run on systems whose libstdc++ is older than the compiler's. So it contains
# that library, and all others that are written in C++, because these would load the system's.
function(moldau_program target)
  target_sources(${target} PRIVATE $<TARGET_OBJECTS:moldau_main> ${MOLDAU_PROGRAM_OBJECTS})
  target_link_libraries(${target} PRIVATE moldau_app)
  target_link_options(${target} PRIVATE LINKER:--build-id=sha1)
  if(NOT MOLDAU_SANITIZE)
    target_sources(${target} PRIVATE $<TARGET_OBJECTS:moldau_libraries>)
    # A whole archive takes precedence over the shared library that the modules name.
    target_link_options(${target} PRIVATE -static-libstdc++ -static-libgcc
      "LINKER:--whole-archive,-l:libsnappy.a,--no-whole-archive,--exclude-libs=ALL,--as-needed,--gc-sections")
    set_target_properties(${target} PROPERTIES SKIP_BUILD_RPATH ON)
  endif()
endfunction()

add_executable(moldau)
moldau_program(moldau)
