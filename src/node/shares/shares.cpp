#include <algorithm>
#include <utility>

#include <moldau/config/config_def.h>
#include <moldau/coordinator/share_state_machine.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/node/shares.h>

#include "coordinators/coordinators.h"
#include "dead_letter_writer.h"

namespace moldau::node {
namespace {

using runtime::Task;

const metadata::Image& empty_image() {
    static const metadata::Image image;
    return image;
}

std::int64_t number_of(const metadata::ConfigView& config, std::string_view key) {
    return metadata::parse_integer(config.broker_value(key).value());
}

Task<void> prune_log(std::shared_ptr<ShareStateDriver> driver, std::shared_ptr<replication::Partition> partition) {
    const coordinator::FindPruneOffset request;
    const auto offset = co_await driver->call<Offset>(driver->shard(), request, {});
    // The new start needs no sync: a load from an earlier one gives the same state. Retention deletes the segments.
    if (offset) partition->delete_records(*offset);
}

}  // namespace

struct Shares::OfShard {
    OfShard(const runtime::World& world, runtime::Shard& shard, const NodeOptions& options, const View& view,
            ActiveController& controller, const std::shared_ptr<net::RemoteNodes>& nodes,
            const share::BrokerShareSettings& settings)
        : state_links(world.transport, shard, nodes, options.inter_broker_listener, [&view] { return view.image; }),
          letter_links(world.transport, shard, nodes, options.inter_broker_listener, [&view] { return view.image; }),
          state(shard, options.id, view, state_links),
          dead_letters(shard, options, view, letter_links, controller),
          partitions(options.id, {shard, world.disk, view, state, dead_letters, settings}) {}

    Task<void> stop() {
        partitions.stop();
        co_await state_links.close();
        co_await letter_links.close();
        co_await partitions.finish();
        state.set_coordinators({});
    }

    BrokerLinks state_links;
    BrokerLinks letter_links;
    ShareStateClient state;
    DeadLetterWriter dead_letters;
    SharePartitions partitions;
};

Shares::Shares(const runtime::World& world, const NodeOptions& options, const std::vector<View>& views,
               ActiveController& controller, const std::shared_ptr<net::RemoteNodes>& nodes)
    : world_(world),
      shard_(world.shard(0)),
      view_(views[shard_.index()]),
      file_config_(empty_image(), options.id, options.file),
      settings_(file_config_),
      stopping_(shard_),
      tasks_(shard_) {
    const auto max_sessions = static_cast<std::size_t>(number_of(file_config_, "group.share.max.share.sessions"));
    sessions_.with([max_sessions](share::Sessions& sessions) { sessions = share::Sessions(max_sessions); });
    for (runtime::Shard* shard : world.shards)
        shards_.push_back(
            std::make_unique<OfShard>(world, *shard, options, views[shard->index()], controller, nodes, settings_));
    const coordinator::ShareStateOptions state_options{
        .updates_per_snapshot = static_cast<std::int32_t>(
            number_of(file_config_, "share.coordinator.snapshot.update.records.per.snapshot")),
        .cold_snapshot_interval_ms = number_of(file_config_, "share.coordinator.cold.partition.snapshot.interval.ms")};
    const auto commit_timeout = runtime::duration_of_ms(number_of(file_config_, "share.coordinator.write.timeout.ms"));
    coordinators_ = std::make_unique<Coordinators<coordinator::ShareStateMachine>>(
        shard_, options.id, metadata::share_group_state_topic,
        [&disk = world.disk, &views, state_options, commit_timeout](auto partition, LeaderEpoch) {
            const View& view = views[partition->shard().index()];
            return std::make_shared<ShareStateDriver>(
                std::move(partition), disk,
                [state_options] { return std::make_unique<coordinator::ShareStateMachine>(state_options); },
                [&view] { return view.image; }, commit_timeout);
        });
}

Shares::~Shares() = default;

SharePartitions& Shares::partitions(const runtime::Shard& shard) {
    return shards_[shard.index()]->partitions;
}

ShareStateClient& Shares::state(const runtime::Shard& shard) {
    return shards_[shard.index()]->state;
}

Task<void> Shares::apply(const metadata::Delta& delta) {
    const View view = view_;  // NOLINT(performance-unnecessary-copy-initialization): it is used across suspensions
    if (!is_in_use_) {
        is_in_use_ =
            share::serves_share_groups(*view.image) || view.image->find_topic(metadata::share_group_state_topic);
        if (!is_in_use_) co_return;
        if (auto hold = tasks_.enter()) runtime::spawn(shard_, prune_logs(std::move(hold)));
    }
    co_await coordinators_->apply(*view.image, view.partitions);
    const bool have_settings_changed = delta.features || !delta.configs.empty();
    for (runtime::Shard* shard : world_.shards)
        co_await runtime::call_on(shard_, *shard, [this, shard, have_settings_changed, table = coordinators_->table()] {
            state(*shard).set_coordinators(table);
            partitions(*shard).on_view(have_settings_changed);
        });
}

Task<void> Shares::prune_logs([[maybe_unused]] runtime::Gate::Hold hold) {
    const auto interval =
        runtime::duration_of_ms(number_of(file_config_, "share.coordinator.state.topic.prune.interval.ms"));
    while (!is_stopped_) {
        co_await stopping_.wait(runtime::after(shard_.now(), interval));
        const ShareStateTable table = coordinators_->table();
        for (const auto& [index, driver] : table) {
            const metadata::TopicPtr topic = view_.image->find_topic(metadata::share_group_state_topic);
            const auto* open = topic == nullptr ? nullptr : view_.partitions.find(std::pair(topic->id, index));
            if (open == nullptr || &(*open)->shard() != &driver->shard()) continue;
            co_await runtime::run_on(shard_, driver->shard(),
                                     [driver, partition = *open] { return prune_log(driver, partition); });
        }
    }
}

Task<void> Shares::stop() {
    is_stopped_ = true;
    stopping_.notify_all();
    co_await coordinators_->stop();
    co_await tasks_.close();
    for (runtime::Shard* shard : world_.shards)
        co_await runtime::run_on(shard_, *shard, [this, shard] { return shards_[shard->index()]->stop(); });
}

void Shares::check_invariants() const {
    for (const auto& shard : shards_) shard->partitions.check_invariants();
    for (const auto& [index, driver] : coordinators_->table())
        if (const auto* machine = driver->active_machine()) machine->check_invariants();
}

}  // namespace moldau::node
