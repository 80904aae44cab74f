moldau_unit_test(client
  SOURCES
    accumulator_test.cpp
    assignor_test.cpp
    consumer_test.cpp
    failure_test.cpp
    net_connector_test.cpp
    partitioner_test.cpp
    producer_test.cpp
    record_filter_test.cpp
    records_reader_test.cpp
    reference_resolver_test.cpp
    session_test.cpp
    single_calls_test.cpp
  PRECOMPILED client)
