#pragma once
// A controller with its log, for tests: what it decides is appended and replayed at once.

#include <random>

#include <gtest/gtest.h>

#include <moldau/controller/controller.h>
#include <moldau/protocol/writer.h>

namespace moldau::controller {

inline constexpr char cluster_id[] = "cluster";

inline std::vector<NodeId> nodes(const std::vector<std::int32_t>& ids) {
    std::vector<NodeId> result;
    for (const std::int32_t id : ids) result.push_back(NodeId(id));
    return result;
}

/// Begins with metadata.version alone. Tests turn other features on.
class Cluster {
 public:
    explicit Cluster(metadata::Properties file = {}, std::uint64_t seed = 1,
                     std::int16_t metadata_version = metadata::latest_metadata_version)
        : options_{NodeId(100), cluster_id, std::move(file), {metadata::bootstrap_records(metadata_version).front()}},
          random_(seed),
          controller_(options_, {}, 0) {
        append(controller_.activate());
    }

    Context context() {
        return {now_ms, Offset(static_cast<std::int64_t>(log.size())), [this] { return random_(); }, 0, voters};
    }

    void append(const Records& records) {
        for (const VersionedRecord& record : records) {
            const auto replayed = controller_.replay(record.record, Offset(static_cast<std::int64_t>(log.size())));
            ASSERT_TRUE(replayed.has_value()) << replayed.error().message;
            log.push_back(record);
        }
    }

    /// Makes another controller active, with all of the log.
    void fail_over() {
        metadata::ImageBuilder state;
        for (std::size_t i = 0; i < log.size(); ++i) {
            protocol::Writer writer;
            protocol::encode_metadata_record(log[i].record, log[i].version, writer);
            const metadata::Provenance provenance{.last_offset = Offset(static_cast<std::int64_t>(i))};
            ASSERT_TRUE(state.replay_frame(writer.view(), provenance).has_value());
        }
        controller_ = Controller(options_, std::move(state), now_ms);
        append(controller_.activate());
    }

    template <class Request>
    auto send(const Request& request) {
        auto outcome = controller_.handle(request, context());
        last_records = outcome.records;
        append(outcome.records);
        controller_.check_invariants();
        return std::move(outcome.response);
    }

    protocol::BrokerRegistrationRequest registration(std::int32_t id, std::uint64_t incarnation = 1,
                                                     std::optional<std::string> rack = std::nullopt) {
        protocol::BrokerRegistrationRequest request;
        request.broker_id = NodeId(id);
        request.cluster_id = cluster_id;
        request.incarnation_id = Uuid::from_halves(static_cast<std::uint64_t>(id), incarnation);
        request.rack.reset();
        if (rack) request.rack = protocol::Text(*rack);
        request.log_dirs = {directory(id)};
        for (const metadata::SupportedFeature& feature : metadata::registered_features()) {
            auto& to = request.features.emplace_back();
            to.name = feature.name;
            to.min_supported_version = feature.min_version;
            to.max_supported_version = feature.max_version;
        }
        auto& listener = request.listeners.emplace_back();
        listener.name = "PLAINTEXT";
        listener.host = "127.0.0.1";
        listener.port = 9092;
        return request;
    }

    protocol::BrokerHeartbeatRequest heartbeat_of(std::int32_t id) {
        protocol::BrokerHeartbeatRequest request;
        request.broker_id = NodeId(id);
        request.broker_epoch = image().find_broker(NodeId(id))->epoch;
        request.current_metadata_offset = Offset(static_cast<std::int64_t>(log.size()) - 1);
        return request;
    }

    /// Registered and unfenced.
    void start_broker(std::int32_t id, std::uint64_t incarnation = 1, std::optional<std::string> rack = std::nullopt) {
        ASSERT_EQ(send(registration(id, incarnation, std::move(rack))).error_code, protocol::ErrorCode::none);
        const auto answer = send(heartbeat_of(id));
        ASSERT_FALSE(answer.is_fenced);
    }

    void fence(std::int32_t id) {
        auto request = heartbeat_of(id);
        request.want_fence = true;
        ASSERT_TRUE(send(request).is_fenced);
    }

    /// One heartbeat of a broker that wants to stop. Returns whether it may.
    bool ask_to_stop(std::int32_t id) {
        auto request = heartbeat_of(id);
        request.want_shut_down = true;
        return send(request).should_shut_down;
    }

    /// `type`: 1 raises the level, 2 lowers it.
    protocol::ErrorCode update_feature(std::string_view name, std::int16_t level, std::int8_t type = 1) {
        protocol::UpdateFeaturesRequest request;
        auto& update = request.feature_updates.emplace_back();
        update.feature = std::string(name);
        update.max_version_level = level;
        update.upgrade_type = type;
        return send(request).error_code;
    }

    void use_eligible_leaders() {
        if (image().feature_level(metadata::elr_version_feature) > 0) return;
        ASSERT_EQ(update_feature(metadata::elr_version_feature, 1), protocol::ErrorCode::none);
    }

    void set_topic_config(std::string topic, std::string key, std::string value) {
        protocol::IncrementalAlterConfigsRequest request;
        auto& resource = request.resources.emplace_back();
        resource.resource_type = static_cast<std::int8_t>(metadata::ResourceType::topic);
        resource.resource_name = topic;
        auto& config = resource.configs.emplace_back();
        config.name = key;
        config.value = protocol::Text(value);
        ASSERT_EQ(send(request).responses.at(0).error_code, protocol::ErrorCode::none);
    }

    protocol::CreateTopicsResponse create_topic(std::string name, std::int32_t partitions = 1,
                                                std::int16_t factor = 1) {
        protocol::CreateTopicsRequest request;
        auto& topic = request.topics.emplace_back();
        topic.name = name;
        topic.num_partitions = partitions;
        topic.replication_factor = factor;
        return send(request);
    }

    /// Creates a topic with one partition on each of these lists of brokers.
    void create_topic_on(std::string name, const std::vector<std::vector<std::int32_t>>& assignments) {
        protocol::CreateTopicsRequest request;
        auto& topic = request.topics.emplace_back();
        topic.name = name;
        topic.num_partitions = topic.replication_factor = -1;
        for (const auto& brokers : assignments) {
            const PartitionIndex index(static_cast<std::int32_t>(topic.assignments.size()));
            topic.assignments.push_back({index, nodes(brokers)});
        }
        ASSERT_EQ(send(request).topics.at(0).error_code, protocol::ErrorCode::none);
    }

    /// The request of the partition's leader for new in-sync replicas.
    protocol::AlterPartitionRequest isr_change(std::string_view topic, std::int32_t index,
                                               const std::vector<std::int32_t>& isr) {
        const metadata::Partition& current = partition(topic, index);
        protocol::AlterPartitionRequest request;
        request.broker_id = current.leader;
        request.broker_epoch = image().find_broker(current.leader)->epoch;
        auto& changed = request.topics.emplace_back();
        changed.topic_id = image().find_topic(topic)->id;
        auto& proposal = changed.partitions.emplace_back();
        proposal.partition_index = PartitionIndex(index);
        proposal.leader_epoch = current.leader_epoch;
        proposal.partition_epoch = current.partition_epoch;
        for (const NodeId node : nodes(isr)) {
            const metadata::BrokerRegistration* broker = image().find_broker(node);
            proposal.new_isr_with_epochs.push_back({node, broker == nullptr ? no_broker_epoch : broker->epoch});
        }
        return request;
    }

    /// Sends it and returns the result for the partition.
    protocol::AlterPartitionResponse::PartitionData change_isr(std::string_view topic, std::int32_t index,
                                                               const std::vector<std::int32_t>& isr) {
        return send(isr_change(topic, index, isr)).topics.at(0).partitions.at(0);
    }

    const metadata::Partition& partition(std::string_view topic, std::int32_t index) {
        return *image().find_topic(topic)->partitions.find(PartitionIndex(index));
    }

    static Uuid directory(std::int32_t id) { return Uuid::from_halves(7, 1000 + static_cast<std::uint64_t>(id)); }
    const metadata::Image& image() const { return controller_.image(); }
    Controller& controller() { return controller_; }

    template <class Record>
    const Record& record(std::size_t index) const {
        return std::get<Record>(last_records.at(index).record);
    }

    std::int64_t now_ms = 0;
    std::vector<NodeId> voters;
    Records log;
    Records last_records;  // of the last send

 private:
    ControllerOptions options_;
    std::mt19937_64 random_;
    Controller controller_;
};

}  // namespace moldau::controller
