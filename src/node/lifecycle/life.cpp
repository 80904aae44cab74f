#include "life.h"

#include <algorithm>
#include <utility>

#include <moldau/base/log.h>
#include <moldau/config/config_def.h>
#include <moldau/node/brokers.h>
#include <moldau/raft/format.h>

namespace moldau::node {
namespace {

using runtime::Task;

}  // namespace

Node::Life::Life(const runtime::World& world, runtime::Shard& control_shard, const NodeOptions& options,
                 std::vector<View>& views)
    : world_(world),
      shard_(world.shard(0)),
      control_shard_(control_shard),
      options_(options),
      views_(views),
      incarnation_(shard_.random().uuid()),
      // The quorum also reports while it closes after a failed start, when the other parts do not exist.
      control_(world, control_shard, options,
               {.on_change =
                    [this] {
                        if (publisher_) publisher_->on_commit();
                        changed_.notify_all();
                    },
                .on_leader =
                    [this](RemoteController::Leader leader) {
                        if (controller_) controller_->on_leader(std::move(leader));
                        if (lifecycle_) lifecycle_->on_new_controller();
                        is_awaited_ = true;  // a new controller watches the connections by which heartbeats come
                        changed_.notify_all();
                    },
                .on_failure = [this](const Error& error) { on_failure(error); },
                .on_foreign_member = [this](std::string reason) { foreign_member_ = std::move(reason); }}),
      changed_(shard_),
      tasks_(shard_) {}

Node::Life::~Life() = default;

Task<Result<>> Node::Life::start() {
    if (auto opened = co_await volumes_.open(); !opened) co_return opened;
    MOLDAU_CO_CHECK(co_await control_.open(*volumes_.metadata_directory(), volumes_.declarations()));
    // Not before: a directory that was left cleanly and is damaged since is no crash at the next start either. The
    // partitions' logs, which are opened later, are held to their recovery points.
    if (auto begun = co_await volumes_.begin_writing(control_); !begun) co_return begun;
    controller_ = std::make_unique<ActiveController>(control_.controller(), world_.transport, shard_, options_.id,
                                                     control_.remote_nodes());
    isr_changes_ = std::make_unique<IsrChanges>(shard_, *controller_, options_.id, views_[shard_.index()],
                                                [this](const PartitionKey& key, const replication::IsrAnswer& answer) {
                                                    partitions_->on_isr_answer(key, answer);
                                                });
    lifecycle_ =
        std::make_unique<BrokerLifecycle>(options_.id, runtime::duration_of_ms(broker_config().session_timeout_ms));
    set_throttle_rates(metadata::Image());
    make_tools();
    partitions_ = std::make_unique<ReplicaStore>(world_, options_.id, volumes_.directories(), upkeep_times(),
                                                 replication_settings(), store_ports());
    for (runtime::Shard* shard : world_.shards)
        for (auto* links : {&links_, &marker_links_})
            links->push_back(std::make_unique<BrokerLinks>(world_.transport, *shard, control_.remote_nodes(),
                                                           options_.inter_broker_listener,
                                                           [&view = views_[shard->index()]] { return view.image; }));
    groups_ = std::make_unique<GroupCoordinators>(world_, options_.id, group_options(), views_);
    transactions_ =
        std::make_unique<TransactionCoordinators>(world_, options_.id, transaction_options(), views_, marker_links_);
    shares_ = std::make_unique<Shares>(world_, options_, views_, *controller_, control_.remote_nodes());
    publisher_ = std::make_unique<MetadataPublisher>(
        world_, control_shard_,
        MetadataPublisher::Parts{
            .control = control_,
            .partitions = *partitions_,
            .groups = *groups_,
            .transactions = *transactions_,
            .shares = *shares_,
            .views = views_,
            .on_update = [this](const Control::Update& update) { apply_settings(update.delta, *update.image); },
            .on_published = std::bind_front(&Life::on_published, this)});
    producer_ids_ = std::make_unique<ProducerIdAllocator>(shard_, options_.id, *lifecycle_, *controller_, *partitions_);
    control_.start(*controller_);
    co_return Result<>{};
}

void Node::Life::make_tools() {
    auto& open = volumes_.directories().open;
    const auto sharers = static_cast<std::size_t>(std::ranges::count(open, true, &NodeDirectory::takes_replicas));
    const std::size_t files =
        std::max<std::size_t>(options_.max_open_files / world_.partition_shards().size() / sharers, 1);
    const metadata::Image no_image;
    const metadata::ConfigView settings(no_image, options_.id, options_.file);
    const std::chrono::microseconds linger(
        metadata::parse_integer(*settings.broker_value("moldau.journal.linger.max.us")));
    const storage::FlushConfig flush{.checkpoint_delay = checkpoint_interval(), .max_journaled_logs = files / 2};
    const bool confirms = metadata::parse_boolean(*settings.broker_value("moldau.leader.confirmation.enable"));
    std::optional<std::uint64_t> journal_bytes;
    if (const auto size = settings.broker_value("moldau.journal.bytes")) journal_bytes = metadata::parse_integer(*size);
    for (NodeDirectory& directory : open) {
        const auto journal = directory.storage->make_journal(journal_bytes, linger, shard_.random().next());
        for (runtime::Shard* shard : world_.shards) {
            auto tools = std::make_unique<replication::PartitionTools>(world_.disk, *shard, flush, files);
            if (journal) tools->flusher.use_journal(journal);
            tools->directory = directory.storage.get();
            tools->max_replica_lag = runtime::duration_of_ms(broker_config().replica_lag_time_max_ms);
            tools->throttles = throttles_;
            tools->may_be_replaced = [this, shard] { return lifecycle_->may_be_fenced(shard->now()); };
            tools->confirms_leaders = confirms;
            tools->confirm_session = [this, shard](runtime::TimePoint since, runtime::TimePoint deadline) {
                return runtime::run_on(*shard, shard_, [=, this] { return confirm_session(since, deadline); });
            };
            tools->ask_for_isr = [this](replication::Partition& partition, replication::IsrChange change) {
                const PartitionKey key{*partition.log().topic_id(), partition.log().name().partition};
                shard_.post(
                    [this, key, change = std::move(change)]() mutable { isr_changes_->add(key, std::move(change)); });
            };
            directory.tools.push_back(std::move(tools));
        }
    }
}

Task<void> Node::Life::stop_coordinating() {
    if (groups_) co_await groups_->stop();
    if (transactions_) co_await transactions_->stop();
}

Task<void> Node::Life::close_links() {
    for (const auto* links : {&links_, &marker_links_})
        for (std::size_t i = 0; i < links->size(); ++i)
            co_await runtime::run_on(shard_, world_.shard(i), [links, i] { return (*links)[i]->close(); });
}

Task<bool> Node::Life::stop() {
    stopping_ = true;
    changed_.notify_all();
    const auto deadline = runtime::after(shard_.now(), stop_deadline);
    bool clean = !failure_;
    if (stall_reporter_) co_await runtime::run_on(shard_, control_shard_, [this] { return stall_reporter_->close(); });
    co_await hand_over();
    if (publisher_) publisher_->close();
    if (isr_changes_) isr_changes_->close();
    if (!co_await tasks_.close(deadline)) {
        // Who waits for the controller is told. What waits for the disk, a log that is being recovered, is waited for:
        // it must not outlive the node.
        control_.deactivate();
        if (controller_) co_await controller_->close();
        co_await tasks_.close();
    }
    if (controller_) co_await controller_->close();
    co_await stop_coordinating();
    if (shares_) co_await shares_->stop();
    co_await close_links();
    std::vector<std::optional<storage::Checkpoints>> checkpoints;
    if (partitions_) checkpoints = co_await partitions_->close();
    if (transactions_) co_await transactions_->finish();
    if (!control_.is_open()) co_return false;
    const Result<Offset> closed = co_await control_.close();
    if (!closed) log::error("the metadata log did not close cleanly: {}", closed.error().message);
    if (!clean || !closed || !partitions_ || partitions_->failure()) co_return false;
    co_return co_await volumes_.close(std::move(checkpoints), *closed, lifecycle_->epoch());
}

std::optional<Error> Node::Life::failure() const {
    if (failure_) return failure_;
    // A partition may have found it, and the node has not looked yet.
    return partitions_ ? partitions_->failure() : std::nullopt;
}

void Node::Life::on_failure(const Error& error) {
    if (failure_) return;
    failure_ = error;
    // If a directory is the cause, it is offline already. Otherwise the metadata log has failed.
    if (error.code == Errc::io && volumes_.metadata_directory() != nullptr && !(partitions_ && partitions_->failure()))
        volumes_.metadata_directory()->set_offline(error);
    control_.deactivate();  // who waits for a change is told
    if (controller_) controller_->give_up();
    changed_.notify_all();
    if (notify_failure_) notify_failure_(error);
}

void Node::Life::on_published(const Control::Update& update, const metadata::Image& before) {
    const metadata::Image& image = *update.image;
    is_awaited_ |= !update.delta.configs.empty() && volumes_.cordoned_ids(image) != volumes_.cordoned_ids(before);
    // A broker that stops waits until all others know: they need not take their time.
    is_awaited_ |= std::ranges::any_of(update.delta.brokers, [&image](NodeId id) {
        const metadata::BrokerRegistration* broker = image.find_broker(id);
        return broker != nullptr && broker->in_controlled_shutdown;
    });
    // Markers would wait for a silent broker until their timeout, although its partitions have new leaders.
    for (const NodeId id : update.delta.brokers)
        if (is_alive(before, id) && !is_alive(image, id))
            for (runtime::Shard* shard : world_.shards)
                shard->post([&links = *marker_links_[shard->index()], id] { links.abandon(id); });
    controller_->on_published(update.end, update.image);
    if (mirrors_ != nullptr) mirrors_->on_views();
    if (remote_ != nullptr) remote_->on_views();
    changed_.notify_all();
}

}  // namespace moldau::node
