moldau_module(client
  SOURCES
    coordinators.cpp
    failure.cpp
    features.cpp
    groups/assignor.cpp
    groups/consumer_protocol.cpp
    groups/group_client.cpp
    groups/group_info.cpp
    groups/membership.cpp
    groups/share_groups.cpp
    net_connector.cpp
    outage.cpp
    records/accumulator.cpp
    records/consumer.cpp
    records/offsets.cpp
    records/partitioner.cpp
    records/producer.cpp
    records/records_reader.cpp
    records/transactional_id.cpp
    session.cpp
    time_span.cpp
  USES moldau::protocol moldau::runtime moldau::net
  COLD ^groups/
  ASIO)
