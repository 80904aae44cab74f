moldau_module(base
  USES fmt::fmt Boost::headers
  COLD json_reader
  ALL_CHECKS)
target_link_libraries(moldau_base PRIVATE OpenSSL::Crypto moldau_re2)

# Apart from base, because each commit changes it and relinks its users.
set(version_source "${CMAKE_CURRENT_BINARY_DIR}/commit.cpp")
add_custom_target(moldau_commit_source
  COMMAND "${CMAKE_COMMAND}" -D "SOURCES=${CMAKE_SOURCE_DIR}" -D "OUTPUT=${version_source}" -P "${CMAKE_SOURCE_DIR}/cmake/Commit.cmake"
  BYPRODUCTS "${version_source}" COMMENT "Checking the commit" VERBATIM)
add_library(moldau_commit STATIC "${version_source}")
target_link_libraries(moldau_commit PRIVATE moldau_options)
add_dependencies(moldau_commit moldau_commit_source)
