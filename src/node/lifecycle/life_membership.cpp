// How a node joins its cluster, tells that it lives, and leaves.

#include <algorithm>
#include <chrono>

#include <fmt/ranges.h>

#include <moldau/base/log.h>
#include <moldau/base/plural.h>
#include <moldau/metadata/node_kind.h>
#include <moldau/node/brokers.h>

#include "life.h"
#include "registrations.h"

namespace moldau::node {
namespace {

using runtime::Task;

constexpr runtime::Duration start_deadline = std::chrono::seconds(30);
/// Longer than an election takes. When a whole cluster stops, the controllers may have gone first.
constexpr runtime::Duration farewell_patience = std::chrono::seconds(3);
/// For one attempt; without an answer by then the operator is told why.
constexpr runtime::Duration registration_patience = std::chrono::seconds(5);
constexpr runtime::Duration registration_interval = std::chrono::milliseconds(200);
/// As Apache Kafka's brokers repeat heartbeats that are to change their state.
constexpr runtime::Duration unfence_interval = std::chrono::milliseconds(10);
/// Also for shorter intervals, because a new connection takes four round trips.
constexpr runtime::Duration heartbeat_timeout = std::chrono::seconds(2);
constexpr runtime::Duration hand_over_interval = std::chrono::milliseconds(50);

/// Makes an error of an answer that refuses.
Result<protocol::BrokerHeartbeatResponse> check(Result<protocol::BrokerHeartbeatResponse> answer) {
    if (answer && answer->error_code != protocol::ErrorCode::none)
        return fail(Errc::invalid, fmt::format("the controller answers the heartbeat with {}", answer->error_code));
    return answer;
}

/// For the last records before a handover. It must not use up the time that service managers allow for a stop.
constexpr runtime::Duration last_commit_timeout = std::chrono::seconds(3);
/// Refused records wait this much longer for a successor. Some partitions have none.
constexpr runtime::Duration successor_timeout = std::chrono::seconds(1);

struct Countdown {
    explicit Countdown(runtime::Shard& shard) : ended(shard) {}
    std::size_t count = 0;
    runtime::Signal ended;
};

bool has_active_kafka_broker(const metadata::Image& image) {
    return std::ranges::any_of(
        image.brokers, [](const auto& entry) { return entry.second.active() && metadata::runs_kafka(entry.second); });
}

}  // namespace

Error Node::Life::not_started(const Error& error) const {
    if (failure_) return *failure_;
    if (error.code != Errc::no_space) return error;
    return {error.code, fmt::format("{} is full, and the node's registration needs room; free space, and start again",
                                    options_.metadata_dir)};
}

void Node::Life::interrupt() {
    interrupted_ = true;
    changed_.notify_all();
}

std::string Node::Life::obstacle() const {
    if (!controller_ || controller_->leader().id != no_node) return "";
    if (!foreign_member_.empty() || !has_other_controllers(options_)) return foreign_member_;
    return "no quorum: this node reaches no active controller";
}

Result<> Node::Life::check_going_on() const {
    if (failure_) return std::unexpected(*failure_);
    if (interrupted_) return fail(Errc::closed, "the start was interrupted");
    return {};
}

Task<Result<>> Node::Life::join() {
    if (auto found = co_await find_controller(); !found) co_return found;
    if (options_.is_broker) {
        if (auto registered = co_await register_broker(); !registered)
            co_return std::unexpected(not_started(registered.error()));
        if (auto caught_up = co_await catch_up(); !caught_up) co_return caught_up;
    } else if (auto caught_up = co_await catch_up_with_acls(); !caught_up) {
        co_return caught_up;
    }
    runtime::spawn(shard_, publisher_->run(tasks_.enter()));
    if (options_.is_broker) {
        runtime::spawn(shard_, keep_alive(tasks_.enter()));
        runtime::spawn(shard_, isr_changes_->run(tasks_.enter()));
    }
    while (publisher_->published_end() == Offset(0)) {
        if (auto going_on = check_going_on(); !going_on) co_return going_on;
        co_await changed_.wait();
    }
    const metadata::Image& image = *views_[shard_.index()].image;
    const metadata::ConfigView settings(image, options_.id, options_.file);
    if (image.acls.empty() || !settings.broker_value("authorizer.class.name")->empty()) co_return Result<>{};
    // One node without the setting would be a way around the ACLs that the others enforce.
    const bool has_other_nodes = image.brokers.size() > 1 || image.controllers.size() > 1 || !options_.is_broker;
    if (has_other_nodes && !options_.file.contains("authorizer.class.name"))
        co_return fail(Errc::invalid,
                       fmt::format("the cluster has {}, but this node's file lacks authorizer.class.name, so the node "
                                   "would allow everybody everything. Copy the setting from the other nodes. To "
                                   "ignore the ACLs, set it to an empty value",
                                   counted(image.acls.size(), "ACL")));
    log::warn("the cluster has {}, but authorizer.class.name is not set: everybody is allowed everything",
              counted(image.acls.size(), "ACL"));
    co_return Result<>{};
}

Task<Result<>> Node::Life::find_controller() {
    auto patience_ends = runtime::after(shard_.now(), start_deadline);
    while (controller_->leader().id == no_node) {
        if (auto going_on = check_going_on(); !going_on) co_return going_on;
        if (co_await changed_.wait(patience_ends)) continue;
        const std::string_view silence = "the metadata quorum has elected no leader within 30 seconds";
        if (!co_await control_.depends_on_others()) {
            const Result<> own = co_await control_.check_directory_id();
            co_return fail(Errc::timed_out,
                           own ? std::string(silence) : fmt::format("{}: {}", silence, own.error().message));
        }
        if (foreign_member_.empty())
            log::warn("{}: a majority of the controllers must run, reach each other and have their data; waiting",
                      silence);
        patience_ends = runtime::after(shard_.now(), start_deadline);
    }
    co_return Result<>{};
}

Task<Result<>> Node::Life::register_broker() {
    using Registration = BrokerLifecycle::Registration;
    for (bool is_first = true;; is_first = false) {
        if (auto going_on = check_going_on(); !going_on) co_return going_on;
        protocol::BrokerRegistrationRequest request = broker_registration(options_, incarnation_, cluster_id());
        request.previous_broker_epoch = volumes_.clean_broker_epoch();
        request.log_dirs = volumes_.replica_directory_ids();
        // The lock of the directory proves that no older incarnation lives.
        auto response = co_await controller_->ask(shard_, request, registration_patience, true);
        // The controller may not have loaded its ACLs yet.
        if (response && response->error_code == protocol::ErrorCode::cluster_authorization_failed)
            response =
                fail(Errc::invalid, "the controller denies ClusterAction; its log names the principal for super.users");
        bool knows_features = true;
        if (response && response->error_code == protocol::ErrorCode::unsupported_version) {
            const metadata::Image latest = co_await control_.read_image();
            if (auto works = control_.check_features(latest); !works) co_return works;
            knows_features = latest.metadata_version() != 0;
        }
        MOLDAU_CO_TRY(state, lifecycle_->on_registration(response, knows_features, shard_.now()));
        if (state == Registration::done) break;
        if (is_first && state == Registration::awaits_controller)
            log::info("node {} is not registered yet: {}", options_.id, response.error().message);
        if (is_first && state == Registration::awaits_session)
            log::info(
                "node {} is not registered yet: {}; another process has a session with this node.id. A session of its "
                "last run ends within seconds; if another broker runs with this id, the start fails",
                options_.id, response->error_code);
        co_await changed_.wait(runtime::after(shard_.now(), registration_interval));
    }
    isr_changes_->set_broker_epoch(lifecycle_->epoch());
    co_return Result<>{};
}

// The state of long ago is not acted on: a topic that was recreated since would have its data taken for another's.
Task<Result<>> Node::Life::catch_up() {
    while (true) {
        const std::uint64_t commits = publisher_->commits();
        const metadata::Image image = co_await control_.read_image();
        const metadata::BrokerRegistration* self = image.find_broker(options_.id);
        if (self != nullptr && self->epoch == lifecycle_->epoch()) co_return Result<>{};
        while (publisher_->commits() == commits) {
            if (auto going_on = check_going_on(); !going_on) co_return going_on;
            co_await changed_.wait();
        }
    }
}

// Until the first view is published only super users pass. An earlier view would apply the ACLs as of the last stop.
Task<Result<>> Node::Life::catch_up_with_acls() {
    const auto authorizer = options_.file.find("authorizer.class.name");
    if (authorizer == options_.file.end() || authorizer->second.empty()) co_return Result<>{};
    log::info("only super users have access until this controller has caught up with the metadata");
    while (true) {
        const std::uint64_t commits = publisher_->commits();
        if (co_await control_.has_replayed_registration()) co_return Result<>{};
        while (publisher_->commits() == commits) {
            if (auto going_on = check_going_on(); !going_on) co_return going_on;
            co_await changed_.wait();
        }
    }
}

Task<Result<>> Node::Life::unfence() {
    if (!options_.is_broker) co_return Result<>{};
    // Once this broker serves, others that return after a crash leave the in-sync replicas. Give up damaged replicas
    // first.
    if (auto given_up = co_await give_up_unreadable(); !given_up) co_return given_up;
    if (auto given_up = co_await give_up_stale_replicas(); !given_up) co_return given_up;
    lifecycle_->begin_serving(shard_.now());
    while (true) {
        if (auto going_on = check_going_on(); !going_on) co_return going_on;
        const runtime::TimePoint sent = shard_.now();
        const auto answer = check(co_await controller_->call(shard_, heartbeat(), registration_patience));
        if (!answer && (is_shortage(answer.error()) || failure_))
            co_return std::unexpected(not_started(answer.error()));
        if (answer && !answer->is_fenced) {
            lifecycle_->begin_serving(sent);
            break;
        }
        co_await changed_.wait(runtime::after(shard_.now(), unfence_interval));
    }
    // Clients that connect now find this broker.
    while (!is_shown_as_serving()) {
        if (auto going_on = check_going_on(); !going_on) co_return going_on;
        co_await changed_.wait();
    }
    partitions_->begin_reporting();
    begin_watching();
    co_return Result<>{};
}

Task<Result<>> Node::Life::give_up_unreadable() {
    const std::vector<PartitionKey> unreadable = partitions_->unreadable();
    if (unreadable.empty()) co_return Result<>{};
    while (true) {
        if (auto going_on = check_going_on(); !going_on) co_return going_on;
        const auto answer = co_await send_assignments(unreadable, metadata::lost_directory);
        if (answer || is_shortage(answer.error())) co_return Result<>{};
        co_await changed_.wait(runtime::after(shard_.now(), unfence_interval));
    }
}

bool Node::Life::is_shown_as_serving() const {
    const metadata::BrokerRegistration* self = views_[shard_.index()].image->find_broker(options_.id);
    return self != nullptr && !self->fenced;
}

protocol::BrokerHeartbeatRequest Node::Life::heartbeat() const {
    protocol::BrokerHeartbeatRequest request = lifecycle_->heartbeat(publisher_->published_end());
    request.want_fence = request.want_fence || steps_aside(shard_);
    request.offline_log_dirs = partitions_->failed_directories();
    if (publisher_->published_end() > Offset(0))  // as Apache Kafka's brokers: once caught up
        request.cordoned_log_dirs = volumes_.cordoned_ids(*views_[shard_.index()].image);
    return request;
}

Task<void> Node::Life::leave() {
    // A stored batch that gets an error is sent again. If a new leader of Apache Kafka then reports a later one as out
    // of order, librdkafka repeats the first under a new epoch. Moldau's leaders avoid that report, and save the pause.
    if (!failure_ && has_started() && has_active_kafka_broker(*views_[shard_.index()].image)) {
        log::info("a broker of Apache Kafka may take over: committing the received records, and refusing new ones");
        const auto deadline = runtime::after(shard_.now(), last_commit_timeout);
        for (runtime::Shard* shard : world_.shards)
            co_await runtime::run_on(shard_, *shard, [=, this] { return finish_appends(*shard, deadline); });
    }
    // Without another broker nobody could take over: then clients are served until their connections are drained.
    if (has_other_active_broker(*views_[shard_.index()].image, options_.id)) co_await hand_over();
    if (control_.is_open()) co_await control_.resign();
}

Task<void> Node::Life::finish_appends(runtime::Shard& shard, runtime::TimePoint deadline) {
    for (NodeDirectory& directory : volumes_.directories().open) {
        directory.tools[shard.index()]->is_leaving = true;
        directory.tools[shard.index()]->handover_deadline = runtime::after(deadline, successor_timeout);
    }
    const auto uncommitted = std::make_shared<Countdown>(shard);
    for (const auto& [key, partition] : PartitionTable(views_[shard.index()].partitions)) {
        if (&partition->shard() != &shard) continue;
        ++uncommitted->count;
        partition->flush_unawaited();
        partition->when_acknowledged(partition->log().log_end(), [uncommitted](protocol::ErrorCode) {
            if (--uncommitted->count == 0) uncommitted->ended.notify_all();
        });
    }
    if (uncommitted->count > 0) co_await uncommitted->ended.wait(deadline);
}

Task<void> Node::Life::hand_over() {
    if (failure_ || !lifecycle_ || !lifecycle_->begin_shutdown()) co_return;
    const auto deadline = runtime::after(shard_.now(), stop_deadline);
    // The first answer moves the leaderships away. Where nobody else must learn of that, the second one is the last.
    for (int asked = 0; shard_.now() < deadline; ++asked) {
        const auto answer =
            check(co_await controller_->ask(shard_, heartbeat(), std::min(deadline - shard_.now(), farewell_patience)));
        if (!answer) {
            // This is normal for the last nodes when the whole cluster is stopped.
            log::info("stopping without handing over partitions: {}", answer.error().message);
            co_return;
        }
        if (answer->should_shut_down) co_return;
        if (asked > 0) co_await runtime::sleep_until(shard_, runtime::after(shard_.now(), hand_over_interval));
    }
    log::warn("leaving the cluster: other brokers have not taken over within 10 seconds");
}

// Watches the disk of the metadata log, which each node flushes twice a second by default.
bool Node::Life::has_hung_disk() const {
    return runtime::after(control_.flushing_since(), lifecycle_->session_time()) <= shard_.now();
}

Task<void> Node::Life::keep_alive(runtime::Gate::Hold hold) {
    bool was_silent = false;
    while (true) {
        const runtime::Duration interval = heartbeat_interval();
        const runtime::TimePoint next = runtime::after(shard_.now(), interval);
        while (!stopping_ && !failure_ && !is_awaited_ && shard_.now() < next) co_await changed_.wait(next);
        is_awaited_ = false;
        if (stopping_ || failure_) break;
        // Nothing can be committed here. The controller fences a silent broker if others can lead in its place.
        // A broker that asks for its fencing is replaced sooner.
        const bool is_silent = has_hung_disk() && !steps_aside(shard_);
        if (is_silent && !was_silent)
            log::error("{}: the disk has not finished a write for {} s; this broker sends no heartbeats until it does",
                       options_.metadata_dir,
                       std::chrono::duration_cast<std::chrono::seconds>(lifecycle_->session_time()).count());
        was_silent = is_silent;
        if (is_silent) continue;
        watch_space();
        // The controller has heard of this broker as soon as the request arrives, however long the answer takes.
        const runtime::TimePoint sent = shard_.now();
        const runtime::Duration timeout =
            std::max(interval, std::min(heartbeat_timeout, lifecycle_->session_time() / 2));
        const bool was_unfenced = stall_reporter_ != nullptr;  // else the start waits for that
        unanswered_since_ = std::min(unanswered_since_.load(), sent);
        const auto alive = check(co_await controller_->ask(shard_, heartbeat(), timeout));
        if (alive || alive.error().code != Errc::timed_out) unanswered_since_ = runtime::never;
        if (alive && was_unfenced) lifecycle_->on_heartbeat_response(sent, shard_.now(), alive->is_fenced);
        changed_.notify_all();
        if (!alive && alive.error().code != Errc::timed_out && !is_shortage(alive.error()))
            log::warn("this broker's heartbeat to the controller failed: {}", alive.error().message);
    }
    (void)hold;
}

void Node::Life::watch_space() {
    const NodeDirectory* full = volumes_.find_full();
    const bool is_full = full != nullptr;
    if (!lifecycle_->on_disk_space(is_full, *views_[shard_.index()].image, shard_.now())) return;
    if (is_full) {
        log::error("{} is full: other brokers lead in place of this one until there is room", full->path());
    } else {
        log::info("{} has room again: this broker may lead again", fmt::join(options_.directories(), ", "));
    }
}

}  // namespace moldau::node
