#include "world.h"

#include <algorithm>
#include <cstdio>
#include <span>

#include <fmt/format.h>

#include <moldau/base/assert.h>

namespace moldau::quorum_sim {
namespace {

constexpr std::int64_t ms = 1000;
constexpr std::int64_t second = 1000 * ms;
constexpr std::uint16_t first_port = 9000;
/// More than that in a run means that a node goes round in circles.
constexpr std::int64_t most_events = 3'000'000;
/// Later than any run ends.
constexpr std::int64_t longest_run = 1'000'000 * second;
/// By then all must agree once the faults have ended, in election timeouts: several elections can fail in a row.
constexpr std::int64_t most_to_converge = 100;

raft::Endpoint endpoint_of(std::int32_t id) {
    return {"CONTROLLER", "node", static_cast<std::uint16_t>(first_port + id)};
}

}  // namespace

World::World(std::uint64_t seed, Detail detail)
    : chance_(seed), checker_([](const std::string& what) { throw Broken{what}; }), detail_(detail) {
    make_nodes();
}

void World::make_nodes() {
    voters_ = static_cast<std::size_t>(chance_.one_in(10) ? 1 : chance_.between(2, 5));
    const std::size_t observers = static_cast<std::size_t>(chance_.below(3));
    const bool has_static_voters = chance_.one_in(2);
    changes_voters_ = !has_static_voters && chance_.one_in(2);
    const bool knows_addresses = chance_.one_in(2);  // the others learn theirs from a change of the voter set
    std::vector<raft::Voter> voters;
    std::vector<raft::Endpoint> addresses;
    std::vector<raft::ReplicaKey> keys;
    for (std::size_t i = 0; i < voters_ + observers; ++i) {
        const auto id = static_cast<std::int32_t>(i + 1);
        keys.push_back({NodeId(id), Uuid::from_halves(7, static_cast<std::uint64_t>(id))});
        if (i >= voters_) continue;
        addresses.push_back(endpoint_of(id));
        voters.push_back({.key = {NodeId(id), has_static_voters ? DirectoryId{} : keys.back().directory_id},
                          .endpoints = {endpoint_of(id)}});
    }
    raft::Options options;
    // Short timeouts bring many elections, and candidates that meet, since messages and syncs take as long as ever.
    const std::int64_t shorter = std::int64_t{1} << chance_.below(7);
    options.timing.election_timeout_ms /= shorter;
    options.timing.fetch_timeout_ms /= shorter;
    options.timing.election_backoff_max_ms /= shorter;
    options.timing.request_timeout_ms /= shorter;
    timeout_us_ = options.timing.election_timeout_ms * ms;
    if (chance_.one_in(5)) slow_sync_us_ = chance_.between(timeout_us_ / 10, timeout_us_ * 3 / 2);
    options.max_batch_bytes = 600;
    // With one batch a sync, followers on slow disks would never catch up.
    const bool fetches_little = chance_.one_in(2) && slow_sync_us_ == 0;
    options.fetch_max_bytes = static_cast<std::int32_t>(fetches_little ? chance_.between(100, 2000) : 8 << 20);
    options.fetch_snapshot_max_bytes = options.fetch_max_bytes;
    options.cluster_id = chance_.one_in(2) ? "cluster" : "";
    const std::int64_t snapshot_one_in = chance_.one_in(3) ? 0 : chance_.between(5, 50);
    for (std::size_t i = 0; i < keys.size(); ++i) {
        options.self = keys[i];
        options.bootstrap_servers = i >= voters_ || chance_.one_in(2) ? addresses : std::vector<raft::Endpoint>();
        options.endpoints.clear();
        if (i < voters_ && knows_addresses) options.endpoints = {endpoint_of(keys[i].id.value())};
        // A listener that the formatting did not know, which the voter has the leader write.
        if (!options.endpoints.empty() && changes_voters_) options.endpoints.push_back({"OTHER", "node", 1});
        raft::ControlHistory control(has_static_voters ? raft::VoterSet(voters) : raft::VoterSet());
        // Formatting gives the first voters to each voter alone.
        if (!has_static_voters && i < voters_) control.set_base(1, raft::VoterSet(voters));
        places_.push_back({.node = std::make_unique<Node>(*this, NodeSetup{.options = options,
                                                                           .control = std::move(control),
                                                                           .snapshot_one_in = snapshot_one_in}),
                           .is_cut_off_from = std::vector<bool>(keys.size())});
    }
}

Outcome World::run() {
    for (const Place& place : places_) place.node->start();
    const std::int64_t faults_end_us = chance_.between(5, 30) * timeout_us_;
    loss_percent_ = chance_.one_in(2) ? 0 : static_cast<double>(chance_.below(15));
    doubled_percent_ = chance_.one_in(2) ? 0 : static_cast<double>(chance_.below(20));
    delayed_percent_ = chance_.one_in(2) ? 0 : static_cast<double>(chance_.below(10));
    dying_percent_ = chance_.one_in(2) ? 0 : static_cast<double>(chance_.below(8));
    client_interval_us_ = timeout_us_ / chance_.between(2, 50);
    fault_interval_us_ = timeout_us_ * chance_.between(1, 20) / 5;
    at(0, [this] { client(); });
    at(fault_interval_us_, [this] { cause_fault(); });
    if (changes_voters_) at(timeout_us_, [this] { change_voters(); });
    if (chance_.one_in(2)) at(timeout_us_, [this] { upgrade_kraft_version(); });
    // Two voters cannot elect a leader from which one of them could recover.
    loses_data_ = voters_ >= 3 && !changes_voters_ && chance_.one_in(2);
    if (loses_data_) at(timeout_us_, [this] { lose_data(); });
    while (now_us_ < faults_end_us) step();
    heal();
    const std::int64_t healed_us = now_us_;
    while (!has_converged()) {
        if (now_us_ - healed_us > most_to_converge * (timeout_us_ + slow_sync_us_) + 10 * second)
            fail("the replicas do not agree, though nothing fails any more");
        step();
        for (const Place& place : places_)
            if (!place.node->is_up()) place.node->start();
    }
    outcome_.committed = checker_.committed_end();
    return outcome_;
}

void World::step() {
    MOLDAU_ASSERT(!events_.empty());
    // The queue gives only const access; what it loses next may be moved.
    Event event = std::move(const_cast<Event&>(events_.top()));
    events_.pop();
    now_us_ = event.at_us;
    if (++outcome_.events > most_events) fail("a node goes round in circles");
    event.run();
}

void World::at(std::int64_t delay_us, std::function<void()> run) {
    events_.push({.at_us = now_us_ + delay_us, .order = ++order_, .run = std::move(run)});
}

void World::later(Node& node, std::int64_t delay_us, std::function<void()> then) {
    at(delay_us, [this, index = index_of(node), process = node.process(), then = std::move(then)]() mutable {
        run_on(index, process, std::move(then));
    });
}

// A paused process finds all that has come meanwhile when it wakes.
void World::run_on(std::size_t index, std::uint64_t process, std::function<void()> run) {
    const Place& place = places_[index];
    if (!place.node->is_up() || place.node->process() != process) return;
    if (place.paused_until_us <= now_us_) return run();
    at(place.paused_until_us - now_us_,
       [this, index, process, run = std::move(run)]() mutable { run_on(index, process, std::move(run)); });
}

bool World::knows_deciding_voters(const Node& node) const {
    if (loses_data_) return false;  // a lost disk may have been part of the majority
    return !changes_voters_ || node.core().role() == raft::RoleKind::leader;
}

std::int64_t World::sync_time_us(const Node& node) {
    const Place& place = places_[index_of(node)];
    if (place.has_hung_disk) return longest_run;
    if (place.slow_disk_until_us > now_us_) return chance_.between(timeout_us_ / 10, 4 * timeout_us_);
    if (slow_sync_us_ > 0) return chance_.between(slow_sync_us_ / 2, slow_sync_us_);
    return !faults_ended_ && chance_.one_in(20) ? chance_.between(1, 100) * ms : chance_.between(100, 3000);
}

std::vector<const Disk*> World::disks_of(const raft::VoterSet& voters) const {
    std::vector<const Disk*> disks;
    for (const NodeId id : voters.ids())
        disks.push_back(&places_[static_cast<std::size_t>(id.value() - 1)].node->disk());
    return disks;
}

void World::trace(const Node& node, const std::string& event) {
    outcome_.truncations += event.starts_with("truncates") ? 1 : 0;
    outcome_.snapshots_fetched += event.starts_with("has fetched") ? 1 : 0;
    outcome_.elections += event.starts_with(fmt::format("knows {} to lead", node.id())) ? 1 : 0;
    if (detail_ != Detail::nothing)
        fmt::print("{:>9.3f} node {} {}\n", static_cast<double>(now_us_) / second, node.id(), event);
}

void World::fail(const std::string& what) {
    throw Broken{fmt::format("after {} ms: {}", now_us_ / ms, what)};
}

// The network.

std::int64_t World::draw_latency_us() {
    if (chance_.percent(delayed_percent_)) return chance_.between(ms, 3 * timeout_us_);
    return chance_.between(50, 2000);
}

void World::send(Node& from, raft::Message message) {
    const std::size_t sender = index_of(from);
    if (detail_ == Detail::messages) {
        const auto json = [](const auto& each) {
            return std::visit([](const auto& body) { return to_json(body, body.max_version); }, each);
        };
        trace(from, fmt::format("sends {} {}", message.correlation, std::visit(json, message.body)));
    }
    if (const auto* response = std::get_if<raft::Response>(&message.body)) {
        const Call call = calls_[message.correlation];
        if (call.from == nobody) return;
        if (const auto* fetch = std::get_if<protocol::FetchResponse>(response); fetch && !fetch->responses.empty()) {
            const auto& partition = fetch->responses[0].partitions[0];
            if (partition.error_code == protocol::ErrorCode::none)
                checker_.on_high_watermark(partition.current_leader.leader_epoch, partition.high_watermark);
        }
        const auto* vote = std::get_if<protocol::VoteResponse>(response);
        if (vote != nullptr && call.votes_in != no_leader_epoch && vote->topics.at(0).partitions.at(0).vote_granted)
            checker_.on_vote(call.votes_in, from.id(), places_[call.from].node->id());
        message.peer = call.asked_as;
        message.correlation = call.correlation;
        return transmit(sender, call.from, std::make_shared<const raft::Message>(std::move(message)), call);
    }
    Call call{.from = sender,
              .process = from.process(),
              .asked_as = message.peer,
              .correlation = message.correlation,
              .sent_at_us = now_us_};
    if (const auto* vote = std::get_if<protocol::VoteRequest>(&std::get<raft::Request>(message.body))) {
        const auto& partition = vote->topics.at(0).partitions.at(0);
        if (!partition.pre_vote) call.votes_in = partition.replica_epoch;
        if (!partition.pre_vote) checker_.on_vote(partition.replica_epoch, from.id(), from.id());
    }
    if (message.address.port <= first_port) fail("a request has no address");
    const std::size_t receiver = message.address.port - first_port - 1U;
    message.peer = from.id();
    message.correlation = calls_.size();
    message.address.host.clear();
    message.address.port = 0;
    calls_.push_back(call);
    transmit(sender, receiver, std::make_shared<const raft::Message>(std::move(message)), std::nullopt);
}

// Some die with their last words on the way, which others act upon: what they rest on must be on disk.
void World::perhaps_die(Node& node, const raft::Message& message) {
    const auto* response = std::get_if<raft::Response>(&message.body);
    const bool is_vote = response != nullptr
                             ? std::holds_alternative<protocol::VoteResponse>(*response)
                             : std::holds_alternative<protocol::VoteRequest>(std::get<raft::Request>(message.body));
    if (faults_ended_ || !chance_.percent(is_vote ? dying_percent_ : dying_percent_ / 100)) return;
    later(node, 0, [this, &node] {
        node.crash();
        at(chance_.below(timeout_us_ / 2), [&node] {
            if (!node.is_up()) node.start();
        });
    });
}

void World::transmit(std::size_t from, std::size_t to, std::shared_ptr<const raft::Message> message,
                     std::optional<Call> asker) {
    perhaps_die(*places_[from].node, *message);
    const bool is_lost = places_[from].is_cut_off_from[to] || chance_.percent(loss_percent_);
    const int copies = is_lost ? 0 : chance_.percent(doubled_percent_) ? 2 : 1;
    for (int i = 0; i < copies; ++i) at(draw_latency_us(), [this, to, message, asker] { deliver(to, message, asker); });
}

// `asker`: to whom an answer goes, which nobody else takes.
void World::deliver(std::size_t to, const std::shared_ptr<const raft::Message>& message, std::optional<Call> asker) {
    Node& node = *places_[to].node;
    if (asker) {
        run_on(to, asker->process, [&node, message] { node.receive(*message); });
    } else if (calls_[message->correlation].sent_at_us <= places_[to].lost_data_at_us) {
        return;                                         // no connection outlives the replacement of a volume
    } else if (node.is_up() && chance_.one_in(1000)) {  // a firewall refuses in its place
        const Call call = calls_[message->correlation];
        run_on(call.from, call.process,
               [this, call] { places_[call.from].node->fail_request(call.asked_as, call.correlation, true); });
    } else if (node.is_up()) {
        run_on(to, node.process(), [&node, message] { node.receive(*message); });
    } else if (chance_.one_in(2)) {  // the port refuses, which the asker notices
        const Call call = calls_[message->correlation];
        at(draw_latency_us(), [this, call] {
            run_on(call.from, call.process,
                   [this, call] { places_[call.from].node->fail_request(call.asked_as, call.correlation, true); });
        });
    }
}

// Clients and faults.

void World::client() {
    at(chance_.between(1, 2 * client_interval_us_), [this] { client(); });
    for (const Place& place : places_) {
        Node& node = *place.node;
        if (!node.is_up() || !node.leads()) continue;
        run_on(index_of(node), node.process(), [this, &node] {
            if (node.leads()) node.propose(static_cast<std::size_t>(chance_.below(100)), ++proposals_);
        });
    }
}

// As `kafka-metadata-quorum add-controller` and `remove-controller` do, to whoever leads.
void World::change_voters() {
    if (faults_ended_) return;
    at(chance_.between(1, 4 * timeout_us_), [this] { change_voters(); });
    const auto changed = static_cast<std::size_t>(chance_.below(static_cast<std::int64_t>(places_.size())));
    const raft::ReplicaKey key = places_[changed].node->key();
    for (const Place& place : places_) {
        Node& node = *place.node;
        if (!node.is_up() || !node.leads()) continue;
        raft::Request request;
        if (node.core().voters().contains(key)) {
            protocol::RemoveRaftVoterRequest remove;
            remove.cluster_id.reset();
            remove.voter_id = key.id;
            remove.voter_directory_id = key.directory_id;
            request = remove;
        } else {
            protocol::AddRaftVoterRequest add;
            add.cluster_id.reset();
            add.voter_id = key.id;
            add.voter_directory_id = key.directory_id;
            const raft::Endpoint endpoint = endpoint_of(key.id.value());
            add.listeners.push_back({.name = protocol::Text(endpoint.listener),
                                     .host = protocol::Text(endpoint.host),
                                     .port = endpoint.port});
            request = add;
        }
        const raft::Message message{.correlation = calls_.size(), .body = std::move(request)};
        calls_.push_back({.from = nobody, .process = 0, .asked_as = no_node, .correlation = 0});
        run_on(index_of(node), node.process(), [&node, message] { node.receive(message); });
    }
}

void World::cause_fault() {
    if (faults_ended_) return;
    at(chance_.between(1, 2 * fault_interval_us_), [this] { cause_fault(); });
    const auto size = static_cast<std::int64_t>(places_.size());
    const auto index = static_cast<std::size_t>(chance_.below(size));
    Place& place = places_[index];
    Node& node = *place.node;
    switch (chance_.below(12)) {
        case 0:
        case 1:
        case 2:
            if (node.is_up()) node.crash();
            break;
        case 3:
            for (const Place& each : places_)
                if (each.node->is_up() && !chance_.one_in(3)) each.node->crash();
            break;
        case 4:
            place.paused_until_us = now_us_ + chance_.between(ms, 6 * timeout_us_);
            trace(node, fmt::format("pauses for {} ms", (place.paused_until_us - now_us_) / ms));
            break;
        case 5:
            place.slow_disk_until_us = now_us_ + chance_.between(ms, 6 * timeout_us_);
            trace(node, "has a slow disk");
            break;
        case 6:
        case 7: {  // one or both ways, to some or to all
            const bool both = chance_.one_in(2);
            for (std::size_t other = 0; other < places_.size(); ++other) {
                if (other == index || chance_.one_in(2)) continue;
                place.is_cut_off_from[other] = true;
                if (both) places_[other].is_cut_off_from[index] = true;
            }
            trace(node, "is cut off from some");
            break;
        }
        case 8:
            for (Place& each : places_) each.is_cut_off_from.assign(places_.size(), false);
            break;
        case 9:
            if (node.is_up() && place.paused_until_us <= now_us_) {
                trace(node, "resigns, to stop");
                node.resign();
                later(node, chance_.between(ms, timeout_us_ / 2),
                      [&node] { node.crash(); });  // started again like others
            }
            break;
        case 10:
            if (node.is_up() && place.paused_until_us <= now_us_) node.step_down();
            break;
        default:
            break;
    }
    for (const Place& each : places_)
        if (!each.node->is_up() && chance_.one_in(3)) each.node->start();
}

void World::upgrade_kraft_version() {
    if (faults_ended_) return;
    at(chance_.between(1, 4 * timeout_us_), [this] { upgrade_kraft_version(); });
    for (const Place& place : places_) {
        Node& node = *place.node;
        if (node.leads()) run_on(index_of(node), node.process(), [&node] { node.upgrade_kraft_version(); });
    }
}

bool World::have_all_recovered() const {
    return std::ranges::all_of(places_, [](const Place& place) { return place.node->has_recovered(); });
}

// One node at a time loses its volume, gets an old copy of it, or loses its election state.
void World::lose_data() {
    if (faults_ended_) return;
    at(chance_.between(1, timeout_us_ / 2), [this] { lose_data(); });
    Place& place = places_[static_cast<std::size_t>(chance_.below(static_cast<std::int64_t>(places_.size())))];
    Node& node = *place.node;
    // A majority of empty voters founds a new cluster, and a log without committed records may still become empty.
    const auto has_records = [](const Place& each) {
        return each.node->state().end > Offset(0) && each.node->disk().durable_log().end() > Offset(0);
    };
    if (!have_all_recovered() || !std::ranges::all_of(places_, has_records)) return;
    Disk disk = node.disk();
    disk.crash(chance_);
    switch (chance_.below(4)) {
        case 0:
            place.backup = std::move(disk);
            return;
        case 1:
            if (!place.backup) return;
            disk = *place.backup;
            disk.declare_restored();
            trace(node, "gets an old copy of its volume");
            break;
        case 2:
            disk = Disk();
            trace(node, "gets an empty volume");
            break;
        default:
            disk.lose_election();
            trace(node, "loses its election state");
    }
    node.crash();
    node.replace_disk(std::move(disk));
    place.lost_data_at_us = now_us_;
    if (chance_.one_in(2)) node.start();
}

void World::heal() {
    faults_ended_ = true;
    committed_under_faults_ = checker_.committed_end();
    // So that the slowest follower can catch up.
    client_interval_us_ = std::max({client_interval_us_, 50 * ms, 10 * slow_sync_us_});
    loss_percent_ = doubled_percent_ = delayed_percent_ = 0;
    for (Place& place : places_) {
        place.is_cut_off_from.assign(places_.size(), false);
        place.slow_disk_until_us = 0;
        place.paused_until_us = std::min(place.paused_until_us, now_us_);
        // One that has resigned for good is about to end.
        if (place.node->is_up() && place.node->core().role() == raft::RoleKind::resigned) place.node->crash();
        if (!place.node->is_up()) place.node->start();
    }
    if (detail_ != Detail::nothing) fmt::print("{:>9.3f} the faults end\n", static_cast<double>(now_us_) / second);
    // All but one: the others must do without it, also if it leads.
    if (voters_ < 3 || changes_voters_ || !have_all_recovered() || !chance_.one_in(3)) return;
    Place& place = places_[static_cast<std::size_t>(chance_.below(static_cast<std::int64_t>(voters_)))];
    place.has_hung_disk = true;
    trace(*place.node, "has a disk that hangs");
}

bool World::has_converged() const {
    Offset least = checker_.committed_end();
    std::size_t leaders = 0;
    for (const Place& place : places_) {
        if (place.has_hung_disk) continue;
        if (!place.node->has_recovered()) return false;
        least = std::min(least, place.node->state().end);
        leaders += place.node->leads() ? 1 : 0;
    }
    return leaders == 1 && least > committed_under_faults_ && least == checker_.committed_end();
}

}  // namespace moldau::quorum_sim
