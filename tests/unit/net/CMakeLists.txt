moldau_unit_test(net ASIO THREADS SOURCES client_test.cpp connection_core_test.cpp refusal_log_test.cpp
  request_budget_test.cpp server_connections_test.cpp server_moves_test.cpp spreading_test.cpp server_nodes_test.cpp server_test.cpp USES moldau::posix)
