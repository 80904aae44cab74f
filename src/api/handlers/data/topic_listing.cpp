#include "topic_listing.h"

#include <algorithm>
#include <limits>
#include <utility>

#include <moldau/metadata/topic_name.h>

namespace moldau::api {
namespace {

constexpr runtime::Chore describing_partitions{"Metadata", std::chrono::microseconds(2)};
/// A shorter run is copied, because each piece of a response has a cost of its own.
constexpr std::size_t min_shared_bytes = 1024;

runtime::Task<std::shared_ptr<const TopicListing>> build_listing(Shell& shell, node::View view, std::int16_t version) {
    const auto listing = std::make_shared<TopicListing>();
    listing->cluster.brokers = view.image->brokers;
    listing->entries.reserve(view.image->topics_by_name.size());
    protocol::Writer writer;
    for (const auto& [name, topic] : view.image->topics_by_name) {
        DescribedTopic described;
        co_await describe_topic(shell, view, *topic, described);
        const std::size_t begin = writer.view().size();
        described.encode(writer, version);
        const auto failed = std::ranges::find_if(
            described.partitions, [](const auto& each) { return each.error_code != protocol::ErrorCode::none; });
        listing->entries.push_back(
            {name, topic->id, begin, writer.view().size(),
             failed == described.partitions.end() ? protocol::ErrorCode::none : failed->error_code});
    }
    listing->encoded = writer.take();
    co_return listing;
}

/// Returns the size of the fields that follow the topics of a response.
std::size_t size_after_topics(std::int16_t version) {
    const bool has_cluster_operations = version >= 8 && version <= 10;
    const bool has_error_code = version >= 13;
    const bool has_tags = version >= protocol::MetadataResponse::first_flexible_version;
    return (has_cluster_operations ? 4U : 0U) + (has_error_code ? 2U : 0U) + (has_tags ? 1U : 0U);
}
static_assert(protocol::MetadataResponse::max_version == 13, "check which fields follow the topics");

}  // namespace

runtime::Task<void> describe_topic(Shell& shell, const node::View& view, const metadata::Topic& topic,
                                   DescribedTopic& described) {
    described.name = protocol::Text(topic.name);
    described.topic_id = topic.id;
    described.is_internal = metadata::is_internal_topic(topic.name);
    described.partitions.reserve(topic.partitions.size());
    for (const auto& [index, partition] : topic.partitions) {
        if (shell.shard.charge(describing_partitions)) co_await runtime::next_slice(shell.shard);
        auto& out = described.partitions.emplace_back();
        out.partition_index = index;
        out.leader_id = shell.node.has_lost(shell.shard, topic.id, partition, index) ? no_node : partition.leader;
        out.leader_epoch = partition.leader_epoch;
        out.replica_nodes = partition.replicas;
        out.isr_nodes = partition.isr;
        out.offline_replicas = view.offline_replicas(topic, index, shell.node.options().id);
        if (out.leader_id == no_node) out.error_code = protocol::ErrorCode::leader_not_available;
    }
}

bool doubts_its_view(const Shell& shell) {
    return shell.node.lacks_lease(shell.shard) || shell.node.count_cut_off() > 0 || !shell.node.stall().empty();
}

const TopicListing::Entry* TopicListing::find(const metadata::Topic& topic) const {
    const auto found = std::ranges::lower_bound(entries, topic.name, {}, &Entry::name);
    return found != entries.end() && found->id == topic.id ? &*found : nullptr;
}

runtime::Task<std::shared_ptr<const TopicListing>> TopicListings::get(Shell& shell, std::int16_t version) {
    const auto is_current = [&shell](const Built& built) {
        return !doubts_its_view(shell) && built.image.lock() == shell.node.view(shell.shard).image;
    };
    if (callers_ == 0) std::erase_if(by_version_, [&](const auto& each) { return !is_current(each.second); });
    const std::uint64_t earlier_builds = builds_;
    ++callers_;
    const runtime::Mutex::Lock lock = co_await building_.lock();
    // While the metadata keeps changing, all who have waited for one build share the next.
    Built& built = by_version_[version];
    if (built.number <= earlier_builds && !is_current(built)) {
        const node::View& view = shell.node.view(shell.shard);
        built = {.listing = nullptr, .image = view.image, .number = ++builds_};
        const bool had_doubts = doubts_its_view(shell);
        built.listing = co_await build_listing(shell, view, version);
        if (had_doubts || doubts_its_view(shell)) built.image.reset();
    }
    --callers_;
    co_return built.listing;
}

bool ListedResponse::is_flexible() const {
    return request_.api_version >= protocol::MetadataResponse::first_flexible_version;
}

void ListedResponse::add(const TopicListing::Entry& entry, std::optional<std::int32_t> operations) {
    ++count_;
    if (response_.error_code == 0) response_.error_code = std::to_underlying(entry.first_error);
    if (entry.begin != run_end_) {
        end_run();
        run_begin_ = entry.begin;
    }
    run_end_ = entry.end;
    if (!operations) return;
    // They are the last field of a topic, before its tags.
    run_end_ -= sizeof *operations + (is_flexible() ? 1 : 0);
    end_run();
    copied_.integer(*operations);
    if (is_flexible()) copied_.uvarint(0);
}

void ListedResponse::end_run() {
    const std::size_t size = run_end_ - run_begin_;
    if (size < min_shared_bytes) {
        copied_.bytes(listing_->bytes().subspan(run_begin_, size));
    } else {
        response_.pieces.emplace_back(copied_.take());
        response_.pieces.emplace_back(
            net::FileSlice{.file = listing_, .position = run_begin_, .size = size, .holds_memory = true});
    }
    run_begin_ = run_end_;
}

net::Response ListedResponse::finish(protocol::MetadataResponse rest) {
    end_run();
    const std::vector<DescribedTopic> others = std::exchange(rest.topics, {});
    for (const DescribedTopic& topic : others) topic.encode(copied_, request_.api_version);
    if (response_.error_code == 0) response_.error_code = copied_.first_error();

    const Bytes without_topics = std::get<Bytes>(encode_response(request_, rest).pieces.front());
    const std::size_t after_topics = size_after_topics(request_.api_version);
    const std::size_t empty_array = is_flexible() ? 1 : sizeof(std::int32_t);
    copied_.bytes(ByteView(without_topics).last(after_topics));
    response_.pieces.emplace_back(copied_.take());
    protocol::Writer writer;
    writer.bytes(ByteView(without_topics).first(without_topics.size() - after_topics - empty_array));
    writer.bytes_length(count_ + others.size(), is_flexible());
    Bytes head = writer.take();

    std::uint64_t size = head.size() - sizeof(std::int32_t);
    for (const auto& piece : response_.pieces)
        size += piece.index() == 0 ? std::get<Bytes>(piece).size() : std::get<net::FileSlice>(piece).size;
    if (size > std::numeric_limits<std::int32_t>::max())
        return closing(fmt::format("the response to its Metadata would have {} bytes, which no frame can hold", size));
    store_big_endian(head.data(), static_cast<std::int32_t>(size));
    if (response_.pieces.size() == 1) {
        const Bytes& all = std::get<Bytes>(response_.pieces.front());
        head.insert(head.end(), all.begin(), all.end());
        response_.pieces.clear();
    }
    response_.pieces.emplace(response_.pieces.begin(), std::move(head));
    return std::move(response_);
}

}  // namespace moldau::api
