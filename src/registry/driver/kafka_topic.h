#pragma once
// The topic _schemas over Kafka's protocol, with the node's own credentials.

#include <moldau/client/net_connector.h>
#include <moldau/client/records_reader.h>
#include <moldau/client/schemas_topic.h>
#include <moldau/client/session.h>
#include <moldau/registry/registry.h>

#include "topic.h"

namespace moldau::registry {

class KafkaTopic final : public Topic {
 public:
    KafkaTopic(runtime::Shard& shard, runtime::Transport& transport, Brokers brokers);

    runtime::Task<Outcome<Page>> read(Offset from) override;
    runtime::Task<Outcome<>> prove_current() override;
    runtime::Task<Outcome<>> prepare_writes() override;
    runtime::Task<Outcome<Appended>> append(Offset expected_end, std::span<const Record> records) override;
    Identity identity() const override { return {session_.cluster().id, leader_ ? leader_->topic_id : TopicId()}; }
    void close() override;

 private:
    struct Leader {
        TopicId topic_id;
        NodeId node;
        LeaderEpoch epoch;
        bool has_followers;
    };

    // kafka_reads.cpp

    /// Returns `nullopt` if the topic does not exist.
    runtime::Task<Outcome<std::optional<Leader>>> find_leader();
    runtime::Task<Outcome<Page>> read_from(Leader leader, Offset from);
    runtime::Task<Outcome<Offset>> find_offset(Leader leader, std::int64_t timestamp);
    Page restart();

    // kafka_writes.cpp

    runtime::Task<Outcome<>> create();
    runtime::Task<Outcome<>> check_cleanup_policy();
    runtime::Task<Outcome<>> check_other_registry();
    /// Connects `writer_` to the leader, and checks on that connection that it honours the condition.
    runtime::Task<Outcome<>> connect_writer(NodeId leader);

    runtime::Shard& shard_;
    client::NetConnector connector_;
    client::Session session_;
    /// For the requests that may wait for a controller or a coordinator. They would hold up reads.
    client::Session admin_;
    client::RecordsReader reader_;
    bool is_closed_ = false;

    std::optional<Leader> leader_;  ///< that the last read came from
    bool is_leader_stale_ = true;
    LeaderEpoch last_batch_epoch_ = no_leader_epoch;

    std::shared_ptr<client::Connection> writer_;
    NodeId writer_node_ = no_node;
};

using client::schemas_topic;

inline constexpr runtime::Duration create_timeout = std::chrono::seconds(2);

std::unexpected<Problem> retry_after(const client::Failure& failure);
std::unexpected<Problem> retry_after(protocol::ErrorCode error);

}  // namespace moldau::registry
