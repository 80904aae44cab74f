// Idempotent producers of JSON with acks=all, and readers that follow them.
//
// --clients N --batches N (in a request) --size BYTES (of a batch before compression) --codec none|gzip|lz4|zstd
// --rate N (requests of all clients in a second; by default as many as the broker takes) --groups N (each reads all
// partitions) --members N (of a group) --wait MS (of a fetch) --sessions 0|1. The report counts batches as records.

#include <map>
#include <random>

#include <moldau/base/crc32c.h>
#include <moldau/protocol/batch_builder.h>
#include <moldau/protocol/messages/fetch.h>
#include <moldau/protocol/messages/init_producer_id.h>

#include "crowd.h"

namespace moldau::bench {
namespace {

constexpr std::size_t json_bytes = 300;
constexpr std::size_t different_batches = 61;
constexpr std::size_t crc_position = 17;
constexpr std::size_t producer_position = 43;

/// Returns an order that lz4 shrinks to about 40 % in a batch.
std::string make_json(std::mt19937_64& random) {
    static constexpr std::array<std::string_view, 5> cities = {"Prague", "Vienna", "Lisbon", "Tallinn", "Ghent"};
    std::string text = fmt::format(
        R"({{"order":"{:016x}","customer":{},"city":"{}","currency":"EUR","total":{}.{:02},"status":"confirmed","items":[)",
        random(), random() % 1'000'000, cities.at(random() % cities.size()), random() % 1000, random() % 100);
    for (int i = 0; i < 3; ++i)
        text += fmt::format(R"({{"sku":"SKU-{:06}","quantity":{},"price":{}}},)", random() % 1'000'000,
                            random() % 9 + 1, random() % 500);
    text.back() = ']';
    text += R"(,"trace":")";
    while (text.size() < json_bytes - 2) text += static_cast<char>('a' + random() % 16);
    return text + "\"}";
}

/// Shared by all clients.
struct Traffic {
    explicit Traffic(const Options& options)
        : records_in_batch(std::max<std::int32_t>(options.number("size", 16'384) / json_bytes, 1)) {
        const std::map<std::string, protocol::Codec> codecs = {{"none", protocol::Codec::none},
                                                               {"gzip", protocol::Codec::gzip},
                                                               {"lz4", protocol::Codec::lz4},
                                                               {"zstd", protocol::Codec::zstd}};
        std::mt19937_64 random(json_bytes);  // NOLINT(bugprone-random-generator-seed): the same records in each run
        protocol::Compressor compressor;
        const Timestamp now(std::time(nullptr) * 1000);
        while (batches.size() < different_batches) {
            protocol::BatchBuilder builder({.codec = codecs.at(options.text("codec", "none"))});
            while (builder.count() < records_in_batch)
                builder.append({.timestamp = now, .value = bytes_of(make_json(random))});
            batches.push_back(builder.finish(compressor));
        }
    }

    const std::int32_t records_in_batch;
    std::vector<Bytes> batches;
    std::size_t sent_batches = 0;
    std::size_t open_requests = 0;          // of producers
    std::map<PartitionIndex, Offset> ends;  // as acknowledged
};

class Producer final : public CrowdClient {
 public:
    Producer(const Options& options, Traffic& traffic, const std::string& leader,
             std::vector<PartitionIndex> partitions, std::size_t number)
        : CrowdClient(leader),
          traffic_(traffic),
          partitions_(std::move(partitions)),
          sequences_(partitions_.size()),
          request_(produce_request(options, {}, 0, options.number("batches", 1))),
          batches_(request_.topic_data.front().partition_data.size()),
          next_(number * batches_.size()) {
        if (const std::int64_t rate = options.number("rate", 0); rate > 0)
            interval_ = Clock::duration(std::chrono::seconds(options.number("clients", 1))) / rate;
        if (partitions_.size() < batches_.size()) fail("a broker leads fewer partitions than a request has batches");
        protocol::InitProducerIdRequest init;
        init.transactional_id = std::nullopt;
        identity_ = call_coordinator(broker(), init);
    }

    void send() override {
        for (std::size_t i = 0; i < batches_.size(); ++i) {
            const std::size_t place = next_++ % partitions_.size();
            Bytes& batch = batches_[i] = traffic_.batches[traffic_.sent_batches++ % different_batches];
            store_big_endian(&batch[producer_position], identity_.producer_id.value());
            store_big_endian(&batch[producer_position + 8], identity_.producer_epoch.value());
            store_big_endian(&batch[producer_position + 10], sequences_[place]);
            store_big_endian(&batch[crc_position], crc32c(ByteView(batch).subspan(crc_position + 4)));
            sequences_[place] += traffic_.records_in_batch;
            auto& partition = request_.topic_data.front().partition_data[i];
            partition.index = partitions_[place];
            partition.records = protocol::Records::borrow(batch);
        }
        ++traffic_.open_requests;
        broker().send(frame_of(request_));
    }

    void receive(Report& report) override {
        const auto response = broker().receive<protocol::ProduceResponse>();
        for (const auto& partition : response.responses.at(0).partition_responses) {
            require_success(partition.error_code);
            Offset& end = traffic_.ends[partition.index];
            end = std::max(end, partition.base_offset + traffic_.records_in_batch);
            ++report.records;
            report.bytes += traffic_.records_in_batch * static_cast<std::int64_t>(json_bytes);
        }
        --traffic_.open_requests;
    }

    Clock::duration interval() const override { return interval_; }

 private:
    Traffic& traffic_;
    const std::vector<PartitionIndex> partitions_;
    std::vector<std::int32_t> sequences_;
    protocol::ProduceRequest request_;
    std::vector<Bytes> batches_;
    std::size_t next_;
    Clock::duration interval_{};
    protocol::InitProducerIdResponse identity_;
};

/// Reads from offset 0, and checks that no offset is missing. Like Java's consumer it asks for a fetch session until it
/// gets one. Without `sessions` it never does, like librdkafka's.
class Reader final : public CrowdClient {
 public:
    Reader(const Options& options, const Traffic& traffic, const std::string& leader,
           std::span<const PartitionIndex> partitions)
        : CrowdClient(leader), traffic_(traffic) {
        request_.min_bytes = 1;
        request_.session_epoch = options.number("sessions", 1) == 0 ? -1 : 0;
        request_.topics.emplace_back().topic = protocol::Text(options.text("topic", "bench"));
        for (const PartitionIndex index : partitions) move_to(index, Offset(0));
        // Once, so that the session's tickets of TLS are read before the socket is watched.
        Report ignored;
        send();
        receive(ignored);
        request_.max_wait_ms = static_cast<std::int32_t>(options.number("wait", 100));
    }

    void send() override { broker().send(frame_of(request_)); }

    void receive(Report& /*report*/) override {
        const auto response = broker().receive<protocol::FetchResponse>();
        require_success(response.error_code);
        request_.session_id = response.session_id;
        if (request_.session_id != 0) {
            ++request_.session_epoch;
            request_.topics.front().partitions.clear();
        }
        for (const auto& topic : response.responses) {
            for (const auto& fetched : topic.partitions) {
                require_success(fetched.error_code);
                take(fetched.partition_index, fetched.records.view());
            }
        }
    }

    bool is_behind() const override {
        return traffic_.open_requests > 0 || std::ranges::any_of(positions_, [this](const auto& each) {
                   const auto end = traffic_.ends.find(each.first);
                   return end != traffic_.ends.end() && each.second < end->second;
               });
    }

 private:
    void take(PartitionIndex index, ByteView rest) {
        Offset position = positions_.at(index);
        for (auto next = protocol::parse_batch(rest); next.status == protocol::BatchStatus::whole;
             next = protocol::parse_batch(rest)) {
            if (next.batch.base_offset() != position) fail("a batch has a wrong offset");
            position = next.batch.next_offset();
            rest = rest.subspan(next.size_bytes);
        }
        if (position != positions_.at(index)) move_to(index, position);
    }

    void move_to(PartitionIndex index, Offset position) {
        auto& named = request_.topics.front().partitions;
        const auto found = std::ranges::find_if(named, [index](const auto& each) { return each.partition == index; });
        auto& partition = found == named.end() ? named.emplace_back() : *found;
        partition.partition = index;
        partition.fetch_offset = positions_[index] = position;
        partition.partition_max_bytes = 1 << 20;
    }

    const Traffic& traffic_;
    protocol::FetchRequest request_;
    std::map<PartitionIndex, Offset> positions_;
};

}  // namespace

void produce_crowd(const Options& options) {
    std::map<std::string, std::vector<PartitionIndex>> by_leader;
    std::int32_t index = 0;
    for (const std::string& leader : find_leaders(options)) by_leader[leader].emplace_back(index++);
    Traffic traffic(options);
    Crowd crowd;
    for (std::int64_t i = 0; i < options.number("clients", 1); ++i) {
        const auto& [leader, partitions] = *std::next(by_leader.begin(), i % std::ssize(by_leader));
        crowd.push_back(std::make_unique<Producer>(options, traffic, leader, partitions, i / by_leader.size()));
    }
    const auto members_in_group = static_cast<std::size_t>(options.number("members", 4));
    for (std::size_t i = 0; i < options.number("groups", 0) * members_in_group; ++i) {
        const std::size_t member = i % members_in_group;
        for (const auto& [leader, partitions] : by_leader) {
            const std::size_t first = partitions.size() * member / members_in_group;
            const std::size_t end = partitions.size() * (member + 1) / members_in_group;
            crowd.push_back(
                std::make_unique<Reader>(options, traffic, leader, std::span(partitions).subspan(first, end - first)));
        }
    }
    run(options, crowd);
}

}  // namespace moldau::bench
