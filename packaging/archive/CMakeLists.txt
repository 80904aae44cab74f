# The program for `./dev archive`. It contains all libraries that a wheel for manylinux_2_34 may not expect.
add_executable(moldau_portable EXCLUDE_FROM_ALL old_glibc.cpp)
moldau_program(moldau_portable)
set_target_properties(moldau_portable PROPERTIES OUTPUT_NAME moldau)
# Their symbols stay private, because libcurl brings the system's OpenSSL when it is loaded.
target_link_options(moldau_portable PRIVATE
  "LINKER:--whole-archive,-l:libssl.a,-l:libcrypto.a,-l:libzstd.a,-l:liblz4.a,--no-whole-archive")
