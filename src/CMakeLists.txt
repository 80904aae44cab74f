# Modules in dependency order; tests/unit/include_edges_test.py checks every #include against tests/unit/include_edges.txt.

add_library(moldau_asio_options INTERFACE)
target_compile_definitions(moldau_asio_options INTERFACE
  BOOST_ASIO_SEPARATE_COMPILATION BOOST_ASIO_NO_DEPRECATED BOOST_ASIO_NO_TS_EXECUTORS
  BOOST_ASIO_DISABLE_AWAITABLE_FRAME_RECYCLING)  # Asio recycles two frames; the shards' BlockCache recycles all.
target_link_libraries(moldau_asio_options INTERFACE Boost::headers Threads::Threads)

add_library(moldau_pch_asio STATIC pch/asio.cpp)
target_link_libraries(moldau_pch_asio PUBLIC moldau_options moldau_asio_options fmt::fmt)
target_precompile_headers(moldau_pch_asio PRIVATE <../src/pch/asio.h>)

foreach(header IN ITEMS std node client)
  moldau_precompile(moldau_pch ${header})
endforeach()
foreach(header IN ITEMS std asio node client)
  moldau_precompile(moldau_cold_pch ${header} ${MOLDAU_COLD_OPTIONS} -g0)
  moldau_precompile(moldau_quick_pch ${header} -O0 $<$<CONFIG:Release>:-g0>)
endforeach()

# Ninja starts units in this order. Those of cli are long, and must not be the last ones, while other cores idle.
foreach(module IN ITEMS base parquet schema iceberg protocol metrics runtime http storage raft config security tls objects lake tiering metadata telemetry controller replication share coordinator
        net node monitor api posix client declared registry backup cli background mirror remote balance validation tables broker console app)
  add_subdirectory(${module})
endforeach()
