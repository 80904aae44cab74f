// Clients that repeat a request without records: OffsetCommit, each for a group of its own, or Metadata of all topics.

#include <moldau/protocol/messages/find_coordinator.h>
#include <moldau/protocol/messages/metadata.h>
#include <moldau/protocol/messages/offset_commit.h>

#include "crowd.h"

namespace moldau::bench {
namespace {

constexpr std::int16_t commit_version = 7;
constexpr std::int32_t offsets_in_commit = 8;

class Committer final : public CrowdClient {
 public:
    Committer(const Options& options, const std::string& coordinator, const protocol::Text& group)
        : CrowdClient(coordinator) {
        request_.group_id = group;
        auto& topic = request_.topics.emplace_back();
        topic.name = protocol::Text(options.text("topic", "bench"));
        for (std::int32_t i = 0; i < offsets_in_commit; ++i)
            topic.partitions.emplace_back().partition_index = PartitionIndex(i);
        // The coordinator may still be loading.
        for (const auto start = Clock::now();; std::this_thread::sleep_for(std::chrono::milliseconds(2))) {
            send();
            const protocol::ErrorCode error = receive_error();
            if (error == protocol::ErrorCode::none) break;
            if (seconds_since(start) * 1000 > timeout_ms) require_success(error);
        }
    }

    void send() override {
        for (auto& partition : request_.topics.front().partitions)
            partition.committed_offset = partition.committed_offset + 1;
        broker().send(frame_of(request_, commit_version));
    }

    void receive(Report& report) override {
        require_success(receive_error());
        ++report.records;
    }

 private:
    protocol::ErrorCode receive_error() {
        const auto response = broker().receive<protocol::OffsetCommitResponse>(commit_version);
        for (const auto& partition : response.topics.at(0).partitions)
            if (partition.error_code != protocol::ErrorCode::none) return partition.error_code;
        return protocol::ErrorCode::none;
    }

    protocol::OffsetCommitRequest request_;
};

/// Decodes only the first response, because that costs as much as encoding it.
class MetadataClient final : public CrowdClient {
 public:
    MetadataClient(const std::string& address, std::int64_t least_partitions) : CrowdClient(address) {
        protocol::MetadataRequest request;
        request.topics = std::nullopt;
        frame_ = frame_of(request);
        send();
        std::int64_t partitions = 0;
        for (const auto& topic : broker().receive<protocol::MetadataResponse>().topics)
            partitions += std::ssize(topic.partitions);
        if (partitions < least_partitions) fail(fmt::format("the broker names only {} partitions", partitions));
    }

    void send() override { broker().send(frame_); }

    void receive(Report& report) override {
        report.bytes += std::ssize(broker().receive_bytes());
        ++report.records;
    }

 private:
    Bytes frame_;
};

}  // namespace

void commit_crowd(const Options& options) {
    BrokerSocket bootstrap(find_leaders(options).front());
    Crowd crowd;
    for (std::int64_t i = 0; i < options.number("clients", 1); ++i) {
        protocol::FindCoordinatorRequest find;
        find.key = protocol::Text(fmt::format("crowd-{}", i));
        const std::int32_t port = call_coordinator(bootstrap, find).port;
        crowd.push_back(std::make_unique<Committer>(options, fmt::format("127.0.0.1:{}", port), find.key));
    }
    run(options, crowd);
}

void metadata_crowd(const Options& options) {
    const std::string address = find_leaders(options).front();
    Crowd crowd;
    for (std::int64_t i = 0; i < options.number("clients", 1); ++i)
        crowd.push_back(std::make_unique<MetadataClient>(address, options.number("listed", 1)));
    run(options, crowd);
}

}  // namespace moldau::bench
