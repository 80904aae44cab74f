# Modules in dependency order; tests/unit/include_edges_test.py checks every #include against tests/unit/include_edges.txt.

# The precompiled headers are named by way of include/: an absolute path would differ between checkouts (cmake/compile).
add_library(moldau_pch_std OBJECT pch/std.cpp)
target_link_libraries(moldau_pch_std PUBLIC moldau_options fmt::fmt)
target_precompile_headers(moldau_pch_std PRIVATE <../src/pch/std.h>)

add_library(moldau_asio_options INTERFACE)
target_compile_definitions(moldau_asio_options INTERFACE
  BOOST_ASIO_SEPARATE_COMPILATION BOOST_ASIO_NO_DEPRECATED BOOST_ASIO_NO_TS_EXECUTORS)
target_link_libraries(moldau_asio_options INTERFACE Boost::headers Threads::Threads)

add_library(moldau_pch_asio STATIC pch/asio.cpp)
target_link_libraries(moldau_pch_asio PUBLIC moldau_options moldau_asio_options fmt::fmt)
target_precompile_headers(moldau_pch_asio PRIVATE <../src/pch/asio.h>)

foreach(module IN ITEMS base schema protocol metrics runtime http storage raft config security tls metadata telemetry controller replication share coordinator
        net service node monitor api posix client registry console cli app)
  add_subdirectory(${module})
endforeach()
