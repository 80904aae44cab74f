#include "metadata_publisher.h"

#include <algorithm>
#include <utility>

namespace moldau::node {
namespace {

/// An update may also open thousands of logs, or meet a hung disk. Clients then get the former view.
constexpr runtime::Duration longest_wait_for_view = std::chrono::milliseconds(500);

bool changes_known_topic(const metadata::Delta& delta) {
    return std::ranges::any_of(delta.topics, [](const auto& each) { return each.second.before != nullptr; });
}

/// Returns how many partitions were created, changed or deleted.
std::size_t count_partitions(const metadata::Delta& delta, const metadata::Image& after) {
    std::size_t count = 0;
    for (const auto& [id, change] : delta.topics) {
        count += change.partitions.size();
        if (change.before && !after.topics_by_id.contains(id)) count += change.before->partitions.size();
    }
    return count;
}

}  // namespace

MetadataPublisher::MetadataPublisher(const runtime::World& world, runtime::Shard& control_shard, Parts parts)
    : disk_(world.disk),
      shard_(world.shard(0)),
      shards_(world.shards.begin(), world.shards.end()),
      parts_(std::move(parts)),
      work_(shard_) {
    if (&control_shard != &shard_) shards_.push_back(&control_shard);
    for (runtime::Shard* shard : shards_) lags_.try_emplace(shard->index(), *shard);
}

runtime::Task<void> MetadataPublisher::await_view(runtime::Shard& home) {
    Lag& lag = lags_.at(home.index());
    if (const runtime::TimePoint deadline = lag.deadline; home.now() < deadline) co_await lag.ended.wait(deadline);
}

void MetadataPublisher::on_commit() {
    ++commits_;
    work_.notify_all();
}

void MetadataPublisher::close() {
    is_closed_ = true;
    work_.notify_all();
}

runtime::Task<void> MetadataPublisher::run(runtime::Gate::Hold hold) {
    while (!is_closed_ || published_commits_ < commits_) {
        if (published_commits_ < commits_ || parts_.partitions.retry_due()) {
            co_await publish();
        } else {
            co_await work_.wait();
        }
    }
    (void)hold;
}

runtime::Task<void> MetadataPublisher::publish() {
    published_commits_ = commits_;
    Control::Update update = co_await parts_.control.take_update();
    const auto& [image, delta, end, kraft_version] = update;
    const View& view = parts_.views[shard_.index()];
    std::shared_ptr<const metadata::Image> before = view.image;
    if (!delta.empty()) changed_end_ = end;
    parts_.on_update(update);
    ReplicaStore& partitions = parts_.partitions;
    if (!delta.empty() || partitions.retry_due() || kraft_version != view.kraft_version) {
        if (changes_known_topic(delta))
            for (auto& [index, lag] : lags_) lag.deadline = shard_.now() + longest_wait_for_view;
        co_await partitions.apply(delta, *image);
        co_await parts_.groups.apply(delta, *image, partitions.table());
        co_await parts_.transactions.apply(*image, partitions.table());
        co_await replace_views(
            {image, partitions.table(), parts_.groups.table(), parts_.transactions.table(), kraft_version});
        co_await parts_.shares.apply(delta);
        partitions.retire();
    }
    published_end_ = end;
    parts_.on_published(update, *before);
    if (count_partitions(delta, *image) > shard_.slice_items(applying_metadata))
        runtime::discard(disk_, std::pair(std::move(before), std::move(update.delta)));
}

runtime::Task<void> MetadataPublisher::replace_views(View view) {
    for (runtime::Shard* shard : shards_) {
        co_await runtime::call_on(shard_, *shard, [this, shard, view] {
            parts_.views[shard->index()] = view;
            Lag& lag = lags_.at(shard->index());
            lag.deadline = runtime::TimePoint::min();
            lag.ended.notify_all();
        });
    }
}

}  // namespace moldau::node
