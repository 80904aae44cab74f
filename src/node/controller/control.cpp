#include "control.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include <moldau/config/config_def.h>
#include <moldau/metadata/feature_levels.h>
#include <moldau/metadata/image_difference.h>
#include <moldau/metadata/image_writer.h>
#include <moldau/metadata/tiered_topics.h>
#include <moldau/node/brokers.h>
#include <moldau/raft/format.h>
#include <moldau/runtime/endpoint_text.h>

#include "lifecycle/directory_format.h"
#include "lifecycle/registrations.h"
#include "metadata_records.h"

namespace moldau::node {
namespace {

using runtime::Task;

/// Between two looks for brokers that are silent.
constexpr runtime::Duration session_check_interval = std::chrono::seconds(1);
/// Between two looks for partitions without a leader, which other settings may allow to have one.
constexpr runtime::Duration election_interval = std::chrono::minutes(5);
/// For `return_period` after a broker has become active, leaders are balanced at least this often. It then leads its
/// partitions again soon after it is in sync.
constexpr runtime::Duration return_interval = std::chrono::seconds(5);
constexpr runtime::Duration return_period = std::chrono::hours(1);
/// After which a controller that could not be registered tries again.
constexpr runtime::Duration controller_registration_interval = std::chrono::seconds(1);

}  // namespace

Control::Control(const runtime::World& world, runtime::Shard& shard, const NodeOptions& options, Listener listener)
    : world_(world),
      first_(world.shard(0)),
      shard_(shard),
      options_(options),
      listener_(std::move(listener)),
      watch_(world.transport, shard, options.id, options.inter_broker_listener,
             {.image = [this]() -> const metadata::Image& { return builder_.stable_image(); },
              .is_active = [this] { return controller_->is_active(); },
              .fence =
                  [this](NodeId broker, BrokerEpoch epoch) {
                      runtime::spawn(shard_, fence_dead_broker(broker, epoch, tasks_.enter()));
                  }}),
      changed_(shard),
      batch_ended_(shard),
      tasks_(shard) {}

Control::~Control() = default;

raft::Options Control::core_options(const storage::LogDirectory& directory) const {
    const auto endpoint_of = [](const metadata::Endpoint& endpoint) {
        return raft::Endpoint{endpoint.name, endpoint.host, endpoint.port};
    };
    const metadata::BrokerConfig settings = config();
    raft::Options core{.self = {options_.id, *directory.meta()->directory_id},
                       .fetch_max_bytes = settings.quorum_fetch_max_bytes,
                       .fetch_snapshot_max_bytes = settings.quorum_fetch_snapshot_max_bytes,
                       .cluster_id = directory.meta()->cluster_id,
                       .listener = options_.controller_listener,
                       .seed = first_.random().next(),
                       .timing = {.election_timeout_ms = settings.quorum_election_timeout_ms,
                                  .fetch_timeout_ms = settings.quorum_fetch_timeout_ms,
                                  .election_backoff_max_ms = settings.quorum_election_backoff_max_ms,
                                  .request_timeout_ms = settings.quorum_request_timeout_ms,
                                  .retry_backoff_ms = settings.quorum_retry_backoff_ms}};
    std::ranges::transform(options_.controller_endpoints, std::back_inserter(core.endpoints), endpoint_of);
    std::ranges::transform(options_.bootstrap_servers, std::back_inserter(core.bootstrap_servers), endpoint_of);
    return core;
}

RaftDriverOptions Control::raft_options(const storage::LogDirectory& directory) const {
    const storage::LogOptions known = directory.options_for(metadata_partition(), {}, first_.clock().wall_time());
    const metadata::BrokerConfig settings = config();
    std::vector<raft::Voter> static_voters;
    for (const auto& [id, endpoint] : options_.static_voters)
        static_voters.push_back({.key = {id, {}}, .endpoints = {{endpoint.name, endpoint.host, endpoint.port}}});
    return {.disk = world_.disk,
            .transport = world_.transport,
            .nodes = remote_nodes_,
            .shard = shard_,
            .directory = runtime::join_path(options_.metadata_dir, "__cluster_metadata-0"),
            .core = core_options(directory),
            .static_voters = raft::VoterSet(std::move(static_voters)),
            .log_config = {},
            .high_watermark = known.high_watermark,
            .clean_shutdown = directory.was_clean(),
            .written_by_kafka = directory.written_by_kafka(),
            .snapshot_after_bytes = settings.metadata_max_bytes_between_snapshots,
            .snapshot_interval_ms = settings.metadata_max_snapshot_interval_ms};
}

Task<Result<>> Control::open(storage::LogDirectory& directory, Declarations declarations) {
    directory_ = &directory;
    remote_nodes_ = std::make_shared<net::RemoteNodes>(directory.meta()->cluster_id, options_.broker_credentials,
                                                       options_.controller_credentials);
    RaftDriverOptions options = raft_options(directory);
    options.is_restored = declarations.is_restored;
    options.skips_recovery = declarations.skips_recovery;
    auto opened = co_await runtime::run_blocking(world_.disk, first_,
                                                 [this, &options] { return RaftDriver::open(options, *this); });
    if (!opened) co_return std::unexpected(std::move(opened).error());
    const metadata::Image& image = (rehearsal_ ? *rehearsal_ : builder_).stable_image();
    controller::ControllerOptions controller{
        .node = options_.id, .cluster_id = directory.meta()->cluster_id, .file = options_.file};
    users_at_start_->scram_credentials = image.scram_credentials;
    if (image.metadata_version() != 0) {
        if (auto works = check_features(image); !works) co_return works;
        // In a directory that is Moldau's already, only the tiered replicas stay offline.
        if (directory.written_by_kafka()) {
            MOLDAU_CO_CHECK(metadata::check_tiered_replicas(image, options_.id, options_.file));
        }
    } else {
        const auto bootstrap = co_await runtime::run_blocking(world_.disk, first_, [this] {
            return read_bootstrap(world_.disk, options_.metadata_dir, bootstrap_server());
        });
        if (!bootstrap) co_return std::unexpected(bootstrap.error());
        controller.bootstrap = metadata::write_image(*bootstrap);
        users_at_start_->scram_credentials = bootstrap->scram_credentials;
    }
    raft_ = std::move(*opened);
    controller_ = std::make_unique<ControllerDriver>(world_.disk, shard_, *raft_, std::move(controller));
    co_return Result<>{};
}

void Control::start(ActiveController& active) {
    shard_.post([this, &active] {
        raft_->start();
        if (options_.is_controller) {
            runtime::spawn(shard_, register_controller(active, tasks_.enter()));
            runtime::spawn(shard_, watch_.run(tasks_.enter()));
            runtime::spawn(shard_, fence_silent_brokers(tasks_.enter()));
            runtime::spawn(shard_, tend_leaders(tasks_.enter()));
        }
        runtime::spawn(shard_, tend(tasks_.enter()));
    });
}

Task<metadata::Image> Control::read_image() {
    return runtime::call_on(first_, shard_, [this] {
        has_told_ = false;
        return builder_.stable_image();
    });
}

Task<bool> Control::has_replayed_registration() {
    return runtime::call_on(first_, shard_, [this] {
        has_told_ = false;
        const metadata::ControllerRegistration* self = builder_.stable_image().controllers.find(options_.id);
        return is_registration_rejected_ || (self != nullptr && self->incarnation_id == incarnation_);
    });
}

Task<bool> Control::depends_on_others() {
    return runtime::call_on(first_, shard_, [this] {
        const raft::VoterSet& voters = raft_->core().voters();
        if (voters.find(options_.id) != nullptr) return voters.size() > 1;
        return !voters.empty() || !options_.bootstrap_servers.empty();
    });
}

Task<Result<>> Control::check_directory_id() {
    return runtime::call_on(first_, shard_, [this, own = *directory_->meta()->directory_id]() -> Result<> {
        const raft::VoterSet& voters = raft_->core().voters();
        const raft::Voter* known = voters.find(options_.id);
        if (known == nullptr || voters.contains({options_.id, own})) return {};
        return fail(Errc::invalid, fmt::format("it knows node {} by directory.id={}, but {}/meta.properties has {}. "
                                               "`moldau storage check` names the remedy",
                                               options_.id, known->key.directory_id, options_.metadata_dir, own));
    });
}

Task<void> Control::resign() {
    return runtime::call_on(first_, shard_, [this] {
        if (raft_->core().voters().size() > 1) raft_->resign();
    });
}

Task<Result<raft::Response>> Control::answer(runtime::Shard& home, raft::Request request, std::string listener) {
    return runtime::run_on(home, shard_,
                           [this, request = std::move(request), listener = std::move(listener)]() mutable {
                               return raft_->answer(std::move(request), std::move(listener));
                           });
}

Task<Control::Update> Control::take_update() {
    std::shared_ptr<const metadata::Image> before_snapshot;
    Update update = co_await runtime::run_on(first_, shard_, [&] { return collect_update(before_snapshot); });
    // A snapshot does not name what was deleted before it.
    if (before_snapshot)
        co_await runtime::run_blocking(world_.disk, first_, [&] {
            update.delta = metadata::difference(*std::exchange(before_snapshot, nullptr), *update.image);
        });
    co_return update;
}

Task<Control::Update> Control::collect_update(std::shared_ptr<const metadata::Image>& before_snapshot) {
    while (is_inside_batch_) co_await batch_ended_.wait();
    has_told_ = false;
    caught_up_ = true;  // the first one is taken when this node has caught up with the cluster
    Update update;
    update.image = std::make_shared<const metadata::Image>(builder_.stable_image());
    update.delta = builder_.take_delta();
    if (std::exchange(has_loaded_snapshot_, false)) before_snapshot = last_image_;
    last_image_ = update.image;
    update.end = stable_end_;
    update.kraft_version = raft_->core().kraft_version();
    co_return update;
}

void Control::deactivate() {
    if (controller_) shard_.post([this] { controller_->deactivate(); });
}

Task<Result<Offset>> Control::close() {
    return runtime::run_on(first_, shard_, [this] { return close_log(); });
}

Task<Result<Offset>> Control::close_log() {
    closing_ = true;
    changed_.notify_all();
    watch_.close();
    controller_->deactivate();
    co_await tasks_.close();
    if (const Result<> closed = co_await raft_->close(); !closed) co_return std::unexpected(closed.error());
    co_return raft_->core().high_watermark();
}

Task<protocol::DescribeQuorumResponse> Control::describe_quorum(runtime::Shard& home) {
    return runtime::call_on(home, shard_, [this] {
        protocol::DescribeQuorumResponse quorum = raft_->core().describe_quorum(raft_->now());
        // Observers have no election timeout, and remember a dead leader until they hear of the next one.
        const raft::Core& core = raft_->core();
        const auto seen_at = core.leader_seen_at();
        if (core.role() == raft::RoleKind::follower && seen_at &&
            raft_->now().monotonic - *seen_at > 2 * std::int64_t{config().quorum_fetch_timeout_ms})
            quorum.topics.front().partitions.front().leader_id = no_node;
        add_observing_controllers(quorum, builder_.stable_image());
        return quorum;
    });
}

Task<QuorumStatus> Control::quorum_status(runtime::Shard& home) {
    return runtime::call_on(home, shard_, [this] { return raft_->status(); });
}

void Control::on_heartbeat(NodeId broker, BrokerEpoch epoch, net::Peer& peer) {
    watch_.on_heartbeat(broker, epoch, peer);
    controller_->on_heartbeat(broker, epoch);
}

std::string Control::bootstrap_server() const {
    if (options_.advertised.empty()) return "localhost:9092";
    const metadata::Endpoint& endpoint = options_.advertised.front();
    return runtime::to_text({endpoint.host, endpoint.port});
}

Result<> Control::check_features(const metadata::Image& image) const {
    for (const auto& [id, broker] : image.brokers) {
        if (id == options_.id || broker.fenced || broker.endpoints.empty()) continue;
        const metadata::Endpoint& other = broker.endpoints.front();
        return metadata::check_finalized_features(image, runtime::to_text({other.host, other.port}),
                                                  metadata::ClusterState::running);
    }
    return metadata::check_finalized_features(image, bootstrap_server());
}

metadata::BrokerConfig Control::config() const {
    return metadata::ConfigView(builder_.stable_image(), options_.id, options_.file).broker();
}

void Control::on_snapshot(raft::SnapshotId) {
    incoming_snapshot_ = metadata::ImageBuilder();
}

Result<> Control::on_snapshot_batch(const protocol::BatchView& batch) {
    if (!is_open()) newest_record_at_ = std::max(newest_record_at_, batch.max_timestamp());
    return replay_batch(batch, incoming_snapshot_);
}

void Control::on_snapshot_end(raft::SnapshotId id) {
    metadata::ImageBuilder replaced = std::exchange(builder_, std::exchange(incoming_snapshot_, {}));
    stable_end_ = id.end_offset;
    if (is_open()) runtime::discard(world_.disk, std::move(replaced));
    if (last_image_ == nullptr) return;  // the start
    has_loaded_snapshot_ = true;
    tell_of_change();
}

Result<> Control::on_recovered(const protocol::BatchView& batch) {
    if (!rehearsal_) rehearsal_ = builder_;
    newest_record_at_ = std::max(newest_record_at_, batch.max_timestamp());
    return batch.is_control() ? Result<>{} : replay_batch(batch, *rehearsal_);
}

void Control::on_recovered_committed(Offset end) {
    std::swap(builder_, *rehearsal_);
    drop_rehearsal();
    advance_to(end);
}

void Control::drop_rehearsal() {
    if (rehearsal_) runtime::discard(world_.disk, std::exchange(rehearsal_, std::nullopt));
}

Result<> Control::on_commit(const protocol::BatchView& batch) {
    drop_rehearsal();
    if (!batch.is_control()) {
        MOLDAU_CHECK(replay_batch(batch, builder_));
        if (caught_up_) MOLDAU_CHECK(check_features(builder_.stable_image()));
    }
    advance_to(batch.next_offset());
    return {};
}

Task<Result<>> Control::on_large_commit(const protocol::BatchView& batch) {
    drop_rehearsal();
    Result<> replayed;
    is_inside_batch_ = true;
    protocol::RecordIterator records(batch.records(), batch.count());
    for (protocol::RecordView record; replayed && records.next(record);) {
        if (shard_.charge(applying_metadata)) co_await runtime::next_slice(shard_);
        replayed = metadata::replay_record(batch, record, builder_);
    }
    is_inside_batch_ = false;
    batch_ended_.notify_all();
    MOLDAU_CO_CHECK(replayed);
    if (!records.damage().empty()) co_return fail(Errc::corrupt, std::string(records.damage()));
    if (caught_up_) MOLDAU_CO_CHECK(check_features(builder_.stable_image()));
    advance_to(batch.next_offset());
    co_return Result<>{};
}

void Control::advance_to(Offset end) {
    if (builder_.in_transaction()) return;
    stable_end_ = end;
    tell_of_change();
    controller_->on_committed(end);
}

void Control::tell_of_change() {
    if (!std::exchange(has_told_, true)) first_.post([this] { listener_.on_change(); });
}

void Control::on_leader_change(const raft::Leadership& leadership) {
    if (leadership.leader_id == options_.id && leadership.epoch_start != no_offset && !failure_) {
        caught_up_ = true;
        // Without the delta, which is for the views: after a start it names all topics.
        controller_->activate(leadership.epoch,
                              builder_.in_transaction() ? builder_ : metadata::ImageBuilder(builder_.stable_image()));
        watch_.on_activation();
        controller_->set_moved_brokers(watch_.moved_brokers(address_cache_time()));
    } else {
        controller_->deactivate();
    }
    RemoteController::Leader leader{.id = leadership.leader_id};
    for (const raft::Endpoint& endpoint : raft_->core().leader_endpoints())
        if (leader.endpoint.host.empty() || endpoint.listener == options_.controller_listener)
            leader.endpoint = {endpoint.host, endpoint.port};
    leader_ = leader;
    first_.post([this, leader] { listener_.on_leader(leader); });
    changed_.notify_all();
}

std::optional<MetadataListener::SnapshotRecords> Control::snapshot_records() {
    if (builder_.in_transaction()) return std::nullopt;
    return [image = builder_.stable_image()] {
        std::vector<Bytes> records;
        metadata::write_image(image, [&records](const metadata::VersionedRecord& record) {
            records.push_back(std::move(encode_records({&record, 1}).front()));
        });
        return records;
    };
}

void Control::on_lack_of_room() {
    controller_->on_lack_of_room();
    if (auto hold = tasks_.enter()) runtime::spawn(shard_, lend_spare_file(std::move(hold)));
}

// Otherwise no controller could be elected while the disks of all are full, and no topic deleted to free them.
Task<void> Control::lend_spare_file(runtime::Gate::Hold hold) {
    co_await runtime::run_blocking(world_.disk, shard_, [this] { directory_->lend_spare_file(); });
    (void)hold;
}

void Control::on_failure(const Error& error) {
    failure_ = error;
    // Before those who wait for the controller are told: the node then knows the reason.
    first_.post([this, error] { listener_.on_failure(error); });
    controller_->deactivate();
    changed_.notify_all();
}

Task<void> Control::register_controller(ActiveController& active, runtime::Gate::Hold hold) {
    incarnation_ = shard_.random().uuid();
    while (!closing_ && !failure_) {
        const auto request = controller_registration(options_, *incarnation_);
        const auto registered = co_await active.ask(shard_, request, controller_registration_interval);
        if (registered && registered->error_code != protocol::ErrorCode::none) {
            is_registration_rejected_ = true;
            tell_of_change();
        }
        if (registered) break;  // an old metadata.version refuses registrations, and needs none
        if (!closing_ && !failure_)
            co_await changed_.wait(runtime::after(shard_.now(), controller_registration_interval));
    }
    (void)hold;
}

runtime::Duration Control::balance_interval() const {
    return std::chrono::seconds(std::max<std::int64_t>(config().leader_imbalance_check_interval_s, 1));
}

runtime::Duration Control::address_cache_time() const {
    const metadata::ConfigView settings(builder_.stable_image(), options_.id, options_.file);
    return runtime::duration_of_ms(metadata::parse_integer(settings.broker_value("moldau.address.cache.ms").value()));
}

bool Control::has_new_active_broker(std::set<BrokerEpoch>& known) const {
    std::set<BrokerEpoch> active;
    for (const auto& [id, broker] : builder_.stable_image().brokers)
        if (broker.active()) active.insert(broker.epoch);
    const bool has_new = !std::ranges::includes(known, active);
    known = std::move(active);
    return has_new;
}

Task<bool> Control::sleep_until(runtime::TimePoint time) {
    while (!closing_ && !failure_ && shard_.now() < time) co_await changed_.wait(time);
    co_return !closing_ && !failure_;
}

Task<void> Control::tend([[maybe_unused]] runtime::Gate::Hold hold) {
    runtime::TimePoint last_no_op = shard_.now();
    runtime::TimePoint next_report = shard_.now() + session_check_interval;
    while (true) {
        const std::int32_t idle_ms = config().metadata_max_idle_interval_ms;  // 0: no such records
        const runtime::TimePoint next_no_op =
            idle_ms > 0 ? runtime::after(last_no_op, runtime::duration_of_ms(idle_ms)) : runtime::never;
        if (!co_await sleep_until(std::min(next_report, next_no_op))) break;
        const runtime::TimePoint now = shard_.now();
        if (now >= next_no_op) {
            last_no_op = now;
            controller_->write_no_op();
        }
        if (now < next_report) continue;
        controller_->set_moved_brokers(watch_.moved_brokers(address_cache_time()));
        controller_->flush_events();
        // After a pause of this process the responses of other nodes are still to be read.
        if (now - next_report < session_check_interval) raft_->report_progress();
        next_report = now + session_check_interval;
    }
}

Task<void> Control::fence_silent_brokers([[maybe_unused]] runtime::Gate::Hold hold) {
    for (runtime::TimePoint due = shard_.now() + session_check_interval; co_await sleep_until(due);) {
        const runtime::TimePoint now = shard_.now();
        // After a pause of this process the heartbeats of brokers are still to be read.
        const bool was_paused = now - due >= session_check_interval;
        due = now + session_check_interval;
        if (was_paused) continue;
        co_await controller_->fence_stale_brokers(now);
        if (const runtime::TimePoint end = controller_->next_session_end(); end > now) due = std::min(due, end);
    }
}

Task<void> Control::fence_dead_broker(NodeId broker, BrokerEpoch epoch, runtime::Gate::Hold hold) {
    if (hold) co_await controller_->fence_dead_broker(broker, epoch);
}

Task<void> Control::tend_leaders([[maybe_unused]] runtime::Gate::Hold hold) {
    std::set<BrokerEpoch> active_brokers;
    runtime::TimePoint return_end = shard_.now();
    runtime::TimePoint next_balance = runtime::after(shard_.now(), balance_interval());
    runtime::TimePoint next_election = runtime::after(shard_.now(), election_interval);
    while (co_await sleep_until(std::min(next_balance, shard_.now() + session_check_interval))) {
        const runtime::TimePoint now = shard_.now();
        if (has_new_active_broker(active_brokers)) return_end = runtime::after(now, return_period);
        if (now < return_end) next_balance = std::min(next_balance, runtime::after(now, return_interval));
        if (now >= next_balance) {
            if (config().leader_rebalance_enabled)
                co_await controller_->balance_leaders(
                    [this] { return watch_.unsettled_brokers(address_cache_time()); });
            next_balance = runtime::after(now, balance_interval());
        }
        if (now >= next_election) {
            co_await controller_->elect_missing_leaders();
            next_election = runtime::after(now, election_interval);
        }
    }
}

}  // namespace moldau::node
