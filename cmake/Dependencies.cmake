# Everything comes from the system's packages; `./dev` installs them.
find_package(Threads REQUIRED)
find_package(Boost 1.81 REQUIRED CONFIG)
find_package(spdlog REQUIRED)
find_package(fmt REQUIRED)
find_package(CLI11 REQUIRED)
find_package(ZLIB REQUIRED)
set(Python3_FIND_UNVERSIONED_NAMES FIRST)  # the one that .python-version chooses
find_package(Python3 3.14 REQUIRED COMPONENTS Interpreter)
find_package(PkgConfig REQUIRED)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(LZ4 REQUIRED IMPORTED_TARGET liblz4)
find_package(OpenSSL 3.0 REQUIRED)

# Not by find_package, because Debian's description has absolute paths, which are wrong for a cross-compiler.
find_library(SNAPPY_LIBRARY snappy REQUIRED)
find_path(SNAPPY_INCLUDE_DIRECTORY snappy.h REQUIRED)
add_library(Snappy::snappy UNKNOWN IMPORTED)
set_target_properties(Snappy::snappy PROPERTIES
  IMPORTED_LOCATION "${SNAPPY_LIBRARY}" INTERFACE_INCLUDE_DIRECTORIES "${SNAPPY_INCLUDE_DIRECTORY}")

# Loaded at first use, because few nodes need them and each start would wait for them.
find_path(CURL_INCLUDE_DIRECTORY curl/curl.h REQUIRED)
pkg_check_modules(GSSAPI REQUIRED krb5-gssapi)
add_library(moldau_loaded_headers INTERFACE)
target_include_directories(moldau_loaded_headers SYSTEM INTERFACE "${CURL_INCLUDE_DIRECTORY}" ${GSSAPI_INCLUDE_DIRS})
target_link_libraries(moldau_loaded_headers INTERFACE ${CMAKE_DL_LIBS})

# Used as a header only, which spares each start a shared library.
find_path(XXHASH_INCLUDE_DIRECTORY xxhash.h REQUIRED)
add_library(moldau_xxhash INTERFACE)
target_include_directories(moldau_xxhash SYSTEM INTERFACE "${XXHASH_INCLUDE_DIRECTORY}")

# Static where possible, because few machines have the shared library. Newer versions need Abseil, and are linked as pkg-config says.
pkg_check_modules(RE2 REQUIRED re2)
find_library(RE2_ARCHIVE libre2.a)
add_library(moldau_re2 INTERFACE)
# Without the compiler flags of pkg-config: its -pthread does not match the precompiled headers.
target_include_directories(moldau_re2 SYSTEM INTERFACE ${RE2_INCLUDE_DIRS})
if(RE2_ARCHIVE AND NOT RE2_STATIC_LIBRARIES MATCHES "absl")
  target_link_libraries(moldau_re2 INTERFACE "${RE2_ARCHIVE}" Threads::Threads)
else()
  target_link_libraries(moldau_re2 INTERFACE ${RE2_LINK_LIBRARIES})
endif()

# Static where possible, like RE2. For a library that needs no others.
function(moldau_static_library target prefix package archive)
  pkg_check_modules(${prefix} REQUIRED ${package})
  find_library(${prefix}_ARCHIVE ${archive})
  add_library(${target} INTERFACE)
  target_include_directories(${target} SYSTEM INTERFACE ${${prefix}_INCLUDE_DIRS})
  if(${prefix}_ARCHIVE)
    target_link_libraries(${target} INTERFACE "${${prefix}_ARCHIVE}")
  else()
    target_link_libraries(${target} INTERFACE ${${prefix}_LINK_LIBRARIES})
  endif()
endfunction()
moldau_static_library(moldau_deflate DEFLATE libdeflate libdeflate.a)
moldau_static_library(moldau_yaml YAML yaml-cpp libyaml-cpp.a)

# Static where possible, like RE2.
pkg_check_modules(PROTOBUF REQUIRED protobuf)
find_library(PROTOBUF_ARCHIVE libprotobuf.a)
find_program(PROTOC protoc REQUIRED)
add_library(moldau_protobuf INTERFACE)
target_include_directories(moldau_protobuf SYSTEM INTERFACE ${PROTOBUF_INCLUDE_DIRS})
if(PROTOBUF_ARCHIVE AND NOT PROTOBUF_STATIC_LIBRARIES MATCHES "absl")
  target_link_libraries(moldau_protobuf INTERFACE "${PROTOBUF_ARCHIVE}" ZLIB::ZLIB Threads::Threads)
else()
  target_link_libraries(moldau_protobuf INTERFACE ${PROTOBUF_LINK_LIBRARIES})
endif()

# Embedded in the program, for the charts of the console.
find_file(CHART_JS chart.min.js PATHS /usr/share/javascript/chart.js REQUIRED DOC "chart.min.js of Chart.js 3")

find_package(GTest QUIET)
pkg_check_modules(RDKAFKA QUIET IMPORTED_TARGET rdkafka)
set(can_test OFF)
if(GTest_FOUND AND RDKAFKA_FOUND)
  set(can_test ON)
endif()
option(BUILD_TESTING "Build the tests, which need GoogleTest and librdkafka" ${can_test})
if(BUILD_TESTING AND NOT can_test)
  message(FATAL_ERROR "The tests need GoogleTest and librdkafka. Install both, or configure with -DBUILD_TESTING=OFF.")
endif()
