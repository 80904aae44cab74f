# The program for `./dev archive`. It contains all libraries that a wheel for manylinux_2_34 may not expect.
add_executable(moldau_portable EXCLUDE_FROM_ALL
  "${CMAKE_SOURCE_DIR}/src/app/main.cpp" libraries.cpp ${MOLDAU_PROGRAM_OBJECTS})
set_target_properties(moldau_portable PROPERTIES OUTPUT_NAME moldau UNITY_BUILD OFF)
target_link_libraries(moldau_portable PRIVATE moldau_app)
# Whole archives take precedence over the shared libraries that the modules name. Their symbols stay private, because
# libcurl brings the system's OpenSSL when it is loaded.
target_link_options(moldau_portable PRIVATE
  "LINKER:--whole-archive,-l:libssl.a,-l:libcrypto.a,-l:libsnappy.a,-l:libzstd.a,-l:liblz4.a,--no-whole-archive"
  -static-libstdc++
  "LINKER:--exclude-libs=ALL,--as-needed,--gc-sections,--build-id=sha1")
