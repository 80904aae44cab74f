# Fuzz targets, built with -DMOLDAU_FUZZ=ON (clang's libFuzzer); without it nothing here is built.
option(MOLDAU_FUZZ "build the fuzz targets" OFF)

# moldau_fuzz_target(<name> SOURCES … USES …)
function(moldau_fuzz_target name)
  cmake_parse_arguments(ARG "" "" "SOURCES;USES" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE moldau_options ${ARG_USES})
  target_compile_options(${name} PRIVATE -fsanitize=fuzzer)
  target_link_options(${name} PRIVATE -fsanitize=fuzzer)
endfunction()

if(MOLDAU_FUZZ)
  # The fuzzer is guided by what it reaches in the libraries. (-fsanitize=fuzzer-no-link would say the same, but does not
  # go with the precompiled header.)
  foreach(library IN ITEMS moldau_protocol moldau_security moldau_schema moldau_schema_cold)
    target_compile_options(${library} PRIVATE -fsanitize-coverage=inline-8bit-counters,indirect-calls,trace-cmp,pc-table)
  endforeach()
  moldau_fuzz_target(batch_fuzz SOURCES batch_fuzz.cpp USES moldau_protocol)
  moldau_fuzz_target(decoders_fuzz SOURCES decoders_fuzz.cpp USES moldau_message_types)
  moldau_fuzz_target(gzip_fuzz SOURCES gzip_fuzz.cpp USES moldau_protocol moldau_deflate ZLIB::ZLIB)
  moldau_fuzz_target(security_fuzz SOURCES security_fuzz.cpp USES moldau_security)
  moldau_fuzz_target(schema_fuzz SOURCES schema_fuzz.cpp USES moldau_schema)
endif()
