#include "incidents.h"

#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/log.h>
#include <moldau/metadata/directories.h>
#include <moldau/storage/volume_markers.h>

#include "workload/clients.h"

namespace moldau::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr Duration poll_interval = milliseconds(100);
constexpr Duration history_interval = seconds(1);
constexpr Duration quiet_time = seconds(10);
/// Leaves room for clients that create topics, and for a return to the preferred leaders.
constexpr Duration time_to_get_quiet = seconds(90);
constexpr std::uint64_t changes_to_get_quiet = 500;
constexpr std::size_t backlog_bytes = 9'000'000;

}  // namespace

Incidents::Incidents(Parts parts)
    : parts_(std::move(parts)),
      simulation_(parts_.workload.simulation),
      deployment_(parts_.deployment),
      random_(simulation_.split("incidents")),
      history_(deployment_, parts_.workload.model) {}

void Incidents::run_alone() {
    static constexpr std::pair<Feature, void (Incidents::*)()> incidents[] = {
        {Feature::undeclared_copy, &Incidents::restore_undeclared_copy},
        {Feature::failing_disk, &Incidents::fail_disk_alone},
        {Feature::hung_disk, &Incidents::hang_disk},
        {Feature::blocked_fetches, &Incidents::block_fetches},
        {Feature::connection_limit, &Incidents::exhaust_connections},
        {Feature::metadata_backlog, &Incidents::build_metadata_backlog}};
    for (const auto& [feature, cause] : incidents) {
        if (!parts_.features.has(feature)) continue;
        await_whole("before an incident");
        (this->*cause)();
        parts_.add_load();
    }
    // No volume is lost before the cluster has formed with all voters.
    if (parts_.features.replaces_volumes()) await_whole("before the faults");
}

void Incidents::run_among_faults(Duration time) {
    const TimePoint end = simulation_.now() + time;
    const bool replaces = parts_.features.has(Feature::lost_volume) || parts_.features.has(Feature::restored_volume);
    const bool fails = parts_.features.has(Feature::failing_disk);
    if (!replaces && !fails) return pass(time);
    do {
        fails && (!replaces || random_.coin()) ? fail_disk_among_faults() : replace_volume();
    } while (becomes_whole(end));
}

// Limits and links

void Incidents::block_fetches() {
    const std::vector<SimNode*> brokers = deployment_.brokers();
    // With more than one, partitions of three replicas fall below min.insync.replicas.
    const std::size_t count = random_.between(1, brokers.size());
    for (std::size_t i = 0; i < count; ++i) parts_.faults.block_fetches(*brokers[i]);
    pass(2 * milliseconds(deployment_.setting("replica.lag.time.max.ms")));
    await_quiet_metadata();
    parts_.network.heal();
}

void Incidents::exhaust_connections() {
    holds_connections_ = true;
    for (const runtime::Endpoint& broker : deployment_.client_endpoints())
        parts_.add_client([&](const runtime::World& world) {
            return hold_connections(parts_.workload, world, broker, deployment_.setting("max.connections"),
                                    holds_connections_);
        });
    const std::vector<SimNode*> brokers = deployment_.brokers();
    SimNode& follower = *brokers[random_.below(brokers.size())];
    take_down(follower, random_.coin());
    pass(seconds(3));
    parts_.faults.release(follower);
    await_whole("while clients hold all connections");
    holds_connections_ = false;
}

void Incidents::build_metadata_backlog() {
    SimNode& node = draw_victim();
    take_down(node, true);
    parts_.add_client([this](const runtime::World& world) {
        return grow_metadata(parts_.workload, world, backlog_bytes, backlogs_written_);
    });
    await("the metadata has grown", [this] { return backlogs_written_ > 0 ? "" : "the client is not done"; });
    parts_.faults.release(node);
    await_whole("after a node fell far behind the metadata");
}

void Incidents::hang_disk() {
    const std::vector<SimNode*> brokers = deployment_.brokers();
    SimNode& node = *brokers[random_.below(brokers.size())];
    const std::optional<ProcessStatus> before = deployment_.status(node);
    if (!before) return;
    const NodeId id = deployment_.id_of(node);
    // The others must first replace a controller that hangs, and the new one begins all sessions again.
    Duration limit = seconds(before->controller == id ? 16 : 10);
    // A freeze can block the last thread that could report it just before the timeout. Then the session must expire.
    const bool is_frozen = random_.coin();
    if (is_frozen) limit = seconds(17);
    node.disk().hang("/", limit + seconds(1), is_frozen);
    pass(limit);
    const auto is_fenced = [&] {
        const std::optional<ProcessStatus> after = deployment_.status(*brokers[&node == brokers.front() ? 1 : 0]);
        return after && after->image->find_broker(id)->fenced;
    };
    // Busy and distant controllers need longer to commit the decision. The disk still hangs in this second.
    if (!is_fenced()) pass(seconds(1));
    if (!is_fenced()) parts_.workload.model.broken(node.host() + " still leads, though its disk hangs");
    await_whole("after a disk hung");
}

// Volumes

void Incidents::restore_undeclared_copy() {
    SimNode& node = draw_victim();
    const SimDisk::Content copy = take_copy(node);
    await_whole("after a volume was copied");
    take_down(node, random_.coin());
    const std::int64_t end = safe_log_end(node.disk(), metadata_directory);
    await("the other nodes have moved on", [&] { return find_dependence(node, end); });
    simulation_.count("volume restored, undeclared");
    start_with_volume(node, copy);
    await_whole("after an undeclared old copy");
}

std::string Incidents::find_dependence(const SimNode& absent, std::int64_t end) const {
    const NodeId id = deployment_.id_of(absent);
    for (SimNode* node : deployment_.nodes()) {
        if (node == &absent) continue;
        const std::optional<ProcessStatus> status = deployment_.status(*node);
        if (!status || status->controller == no_node || status->controller == id)
            return node->host() + " knows no other controller";
        if (safe_log_end(node->disk(), metadata_directory) <= end) return node->host() + " has no newer metadata";
        const metadata::BrokerRegistration* broker = status->image->find_broker(id);
        if (broker != nullptr && !broker->fenced) return absent.host() + " is not fenced";
    }
    return "";
}

void Incidents::replace_volume() {
    const Features& features = parts_.features;
    const bool restores =
        features.has(Feature::restored_volume) && (!features.has(Feature::lost_volume) || random_.coin());
    SimNode& node = draw_victim();
    SimDisk::Content content;
    if (restores) {
        content = take_copy(node);
        content.emplace(runtime::join_path(data_directory, storage::restored_marker), Bytes());
        if (content.contains(std::string(second_directory)))
            content.emplace(runtime::join_path(second_directory, storage::restored_marker), Bytes());
    }
    parts_.add_load();
    pass(random_.duration(milliseconds(100), seconds(8)));
    simulation_.count(restores ? "volume restored, declared" : "volume lost");
    if (features.has(Feature::full_stop)) return replace_during_full_stop(node, content);
    take_down(node, random_.chance(300));
    pass(random_.duration(milliseconds(1), random_.coin() ? milliseconds(100) : seconds(12)));
    start_with_volume(node, content);
}

// The worst order: the victim stops last, so it is the last replica in sync, and starts while a whole copy is away.
void Incidents::replace_during_full_stop(SimNode& victim, const SimDisk::Content& content) {
    simulation_.count("volume replaced in a full stop");
    std::vector<SimNode*> order;
    const auto insert_anywhere = [&](SimNode* node) {
        order.insert(order.begin() + static_cast<std::ptrdiff_t>(random_.below(order.size() + 1)), node);
    };
    for (SimNode* node : deployment_.nodes())
        if (node != &victim) insert_anywhere(node);
    SimNode* late = nullptr;  // the last to stop of those with the victim's role
    for (SimNode* node : order)
        if (deployment_.is_broker(*node) == deployment_.is_broker(victim)) late = node;
    if (random_.chance(700)) {
        order.push_back(&victim);
    } else {
        insert_anywhere(&victim);
    }
    const bool orderly = random_.chance(700);
    for (SimNode* node : order) {
        take_down(*node, orderly);
        if (random_.coin()) pass(random_.duration(milliseconds(1), seconds(2)));
    }
    start_with_volume(victim, content);
    for (SimNode* node : order)
        if (node != late) parts_.faults.release(*node);
    pass(random_.duration(milliseconds(1), seconds(20)));
    for (SimNode* node : order) parts_.faults.release(*node);
}

SimDisk::Content Incidents::take_copy(SimNode& node) {
    // A backup of a stopped node, or a snapshot of the volume in use.
    if (random_.coin()) take_down(node, true);
    log::info("simulator: the volume of {} is copied", node.host());
    SimDisk::Content copy = node.disk().content();
    parts_.faults.release(node);
    return copy;
}

void Incidents::start_with_volume(SimNode& node, const SimDisk::Content& content) {
    log::info("simulator: {} gets {}", node.host(), content.empty() ? "an empty volume" : "the old copy of its volume");
    deployment_.replace_volume(node, content);
    parts_.faults.release(node);
}

void Incidents::take_down(SimNode& node, bool orderly) {
    history_.check_committed();
    parts_.faults.hold(node);
    if (orderly && node.is_running()) {
        deployment_.stop(node);
        await("a node has stopped", [&node] { return node.is_running() ? node.host() + " runs" : ""; });
    }
    parts_.faults.kill(node, random_.coin() ? SimNode::End::process_killed : SimNode::End::power_lost);
}

SimNode& Incidents::draw_victim() {
    const std::vector<SimNode*>& nodes = deployment_.nodes();
    SimNode& any = *nodes[random_.below(nodes.size())];
    const std::optional<ProcessStatus> status = deployment_.status(any);
    if (!status || !random_.chance(300)) return any;
    for (SimNode* node : nodes)
        if (deployment_.id_of(*node) == status->controller) return *node;
    return any;
}

// One of two disks

SimNode& Incidents::fail_disk() {
    const std::vector<SimNode*> brokers = deployment_.brokers();
    SimNode& node = *brokers[random_.below(brokers.size())];
    parts_.add_load();
    pass(random_.duration(milliseconds(1), seconds(2)));
    log::info("simulator: the second disk of {} fails", node.host());
    simulation_.count("second disk failed");
    node.disk().fail_device(std::string(second_directory));
    pass(random_.duration(milliseconds(100), seconds(10)));
    return node;
}

void Incidents::fail_disk_alone() {
    SimNode& node = fail_disk();
    await("the other disk serves", [&] { return find_needless_outage(node); });
    if (random_.coin()) {
        take_down(node, random_.coin());
        parts_.faults.release(node);
        await("the broker serves without its failed disk", [&] { return find_needless_outage(node); });
    }
    repair_or_replace_disk(node);
    await_whole("after a disk failed");
}

void Incidents::fail_disk_among_faults() {
    repair_or_replace_disk(fail_disk());
}

std::string Incidents::find_needless_outage(const SimNode& node) const {
    const std::optional<ProcessStatus> status = deployment_.status(node);
    if (!status) return node.host() + " does not serve";
    const NodeId id = deployment_.id_of(node);
    const metadata::BrokerRegistration& broker = *status->image->find_broker(id);
    for (const auto& [name, topic] : status->image->topics_by_name) {
        for (const auto& [index, partition] : topic->partitions) {
            if (partition.leader == no_node) return fmt::format("{}-{} has no leader", name, index);
            const bool is_online = std::ranges::count(partition.replicas, id) > 0 &&
                                   metadata::is_online(broker, metadata::directory_of(partition, id));
            if (is_online != (std::ranges::count(partition.isr, id) > 0))
                return fmt::format("{}-{} is {} of {}", name, index,
                                   is_online ? "not in sync on the good disk" : "in sync on the failed disk",
                                   node.host());
        }
    }
    return "";
}

void Incidents::repair_or_replace_disk(SimNode& node) {
    take_down(node, random_.chance(300));
    node.disk().fail_device("");
    if (random_.coin()) {
        log::info("simulator: {} gets a new second disk", node.host());
        simulation_.count("second disk replaced");
        deployment_.replace_second_disk(node);
    }
    parts_.faults.release(node);
}

// Waiting

void Incidents::await_quiet_metadata() {
    const TimePoint deadline = simulation_.now() + time_to_get_quiet;
    Offset last = history_.find_last_change().offset;
    const std::uint64_t most_changes = history_.changes() + changes_to_get_quiet;
    for (TimePoint changed_at = simulation_.now(); !has_failed() && simulation_.now() - changed_at < quiet_time;) {
        pass(seconds(2));
        const MetadataHistory::Change& change = history_.find_last_change();
        if (std::exchange(last, change.offset) != change.offset) changed_at = simulation_.now();
        if (changed_at > deadline || history_.changes() > most_changes)
            parts_.workload.model.broken("the metadata keeps growing while nothing changes: " + change.describe());
    }
}

bool Incidents::becomes_whole(TimePoint deadline) {
    TimePoint problem_at = simulation_.now();
    while (!has_failed() && simulation_.now() < deadline) {
        if (!deployment_.find_problem().empty()) problem_at = simulation_.now();
        if (simulation_.now() - problem_at >= seconds(1)) return true;
        pass(poll_interval);
    }
    return false;
}

void Incidents::await_whole(std::string_view when) {
    if (!becomes_whole(simulation_.now() + time_to_recover))
        parts_.workload.model.broken(fmt::format("the cluster is not whole {}: {}", when, deployment_.find_problem()));
}

void Incidents::await(std::string_view what, const Problem& problem) {
    const TimePoint deadline = simulation_.now() + time_to_recover;
    while (!has_failed() && !problem().empty()) {
        if (simulation_.now() >= deadline)
            parts_.workload.model.broken(fmt::format("timed out waiting until {}: {}", what, problem()));
        pass(poll_interval);
    }
}

void Incidents::pass(Duration time) {
    const TimePoint end = simulation_.now() + time;
    while (!has_failed() && simulation_.now() < end) {
        if (simulation_.now() >= next_history_check_) {
            history_.check_committed();
            next_history_check_ = simulation_.now() + history_interval;
        }
        const TimePoint until = std::min(end, next_history_check_);
        const auto outcome = simulation_.run_until([this] { return has_failed(); }, until, most_events_of_cluster);
        if (outcome == Simulation::Outcome::idle) simulation_.run_for(until - simulation_.now());
        if (outcome == Simulation::Outcome::too_many_events) parts_.workload.model.broken("a process spins");
    }
}

}  // namespace moldau::sim
