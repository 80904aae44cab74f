#include "cluster_faults.h"

#include <moldau/base/log.h>

namespace moldau::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr std::uint64_t plenty_of_space = std::uint64_t{1} << 30;

}  // namespace

ClusterFaults::ClusterFaults(Simulation& simulation, Network& network, Model& model, Deployment& deployment,
                             Features& features)
    : simulation_(simulation),
      network_(network),
      model_(model),
      deployment_(deployment),
      nodes_(deployment.nodes()),
      random_(simulation.split(deployment.site() + "faults")),
      longest_gap_(random_.coin() ? seconds(2) : seconds(10)) {
    for (const Feature kind : features_named("basic"))
        if (features.decide(kind, random_.coin())) kinds_.push_back(kind);
    for (const Feature kind : {Feature::exchanged_addresses, Feature::blocked_fetches, Feature::cut_off,
                               Feature::hung_disk, Feature::late_requests})
        if (features.has(kind)) kinds_.push_back(kind);
}

void ClusterFaults::later(Duration wait, std::function<void()> act) {
    simulation_.schedule_after(wait, EventKind::world, {}, std::move(act));
}

Duration ClusterFaults::lasting() {
    return random_.chance(700) ? random_.duration(milliseconds(1), seconds(3))
                               : random_.duration(seconds(3), seconds(20));
}

void ClusterFaults::schedule_next() {
    later(random_.duration(milliseconds(50), longest_gap_), [this] {
        if (healed_ || kinds_.empty()) return;
        strike();
        schedule_next();
    });
}

void ClusterFaults::strike() {
    strike(kinds_[random_.below(kinds_.size())], any_node());
}

void ClusterFaults::strike(Feature kind, SimNode& node) {
    switch (kind) {
        case Feature::kill:
            return kill(node, SimNode::End::process_killed);
        case Feature::lose_power:
            return kill(node, SimNode::End::power_lost);
        case Feature::lose_power_in_turn:
            return lose_power_in_turn();
        case Feature::lose_all_power:
            for (SimNode* each : nodes_) kill(*each, SimNode::End::power_lost);
            return;
        case Feature::lose_power_in_call:
            if (!node.is_running()) return;
            return node.kill_at_disk_call(random_.between(1, 60), Survival::anything, [this, &node] {
                simulation_.count("crash: power lost in a disk call");
                restart_later(node);
            });
        case Feature::stop:
            if (!node.is_running()) return;
            simulation_.count("orderly stop begun");
            return deployment_.stop(node);
        case Feature::pause:
            if (!node.is_running()) return;
            simulation_.count("process paused");
            return node.pause(lasting());
        case Feature::cut_connections:
            for (const Network::ConnectionId id : network_.connections())
                if (random_.chance(200)) network_.cut(id);
            return;
        case Feature::isolate:
            return isolate(node, lasting());
        case Feature::cut_off:
            return cut_off(node);
        case Feature::hung_disk:
            return hang_disk(node);
        case Feature::late_requests:
            for (const Network::ConnectionId id : network_.connections())
                if (random_.chance(100)) network_.hold_requests(id, random_.duration(seconds(1), seconds(20)));
            return;
        case Feature::part_two:
            return part(node, any_node(), lasting());
        case Feature::block_one_way:
            return block(node.host(), any_node().host(), lasting());
        case Feature::slow_disk:
            simulation_.count("slow disk");
            node.disk().slow_down(static_cast<unsigned>(random_.between(2, 200)));
            return later(lasting(), [&node] { node.disk().slow_down(1); });
        case Feature::full_disk:
            simulation_.count("disk filled up");
            node.disk().set_capacity(node.disk().used_bytes() + random_.below(20'000));
            return later(lasting(), [&node] { node.disk().set_capacity(plenty_of_space); });
        case Feature::jump_clock:
            simulation_.count("wall clock jump");
            return node.clock().jump(milliseconds(static_cast<std::int64_t>(random_.below(20'000)) - 10'000));
        case Feature::exchanged_addresses:
            return exchange_addresses();
        case Feature::blocked_fetches:
            block_fetches(node);
            return later(lasting(), [this, &node] { network_.unblock_ports(node.host()); });
        default:
            return;
    }
}

void ClusterFaults::kill(SimNode& node, SimNode::End end) {
    if (!node.is_running()) return;
    const bool power_lost = end == SimNode::End::power_lost;
    simulation_.count(power_lost ? "crash: power lost" : "crash: process killed");
    log::info("simulator: {} {}", node.host(), power_lost ? "loses its power" : "is killed");
    node.kill(end, random_.coin() ? Survival::nothing : Survival::anything);
    restart_later(node);
}

// A replica that has lost what it had not synced, and leads when the others go, would lose it for all.
void ClusterFaults::lose_power_in_turn() {
    Duration wait{};
    for (SimNode* node : nodes_) {
        wait += random_.coin() ? random_.duration(Duration(0), milliseconds(100)) : lasting();
        later(wait, [this, node] {
            if (!healed_) kill(*node, SimNode::End::power_lost);
        });
    }
}

// Some nodes restart, each with the address of the next one. Their names follow later, one by one.
void ClusterFaults::exchange_addresses() {
    simulation_.count("addresses exchanged");
    const std::size_t count = random_.between(2, nodes_.size());
    const std::size_t first = random_.below(nodes_.size());
    const auto member = [&](std::size_t i) -> SimNode& { return *nodes_[(first + i % count) % nodes_.size()]; };
    for (std::size_t i = 0; i < count; ++i) {
        SimNode& node = member(i);
        kill(node, SimNode::End::process_killed);
        log::info("simulator: the name {} leads to {}", node.host(), member(i + 1).host());
        network_.point_name(node.host(), member(i + 1).host());
        later(random_.duration(milliseconds(1), seconds(1)), [this, &node] { start(node); });
        later(random_.duration(seconds(1), seconds(8)),
              [this, &node] { network_.point_name(node.host(), node.host()); });
    }
}

void ClusterFaults::block_fetches(const SimNode& node) {
    simulation_.count("fetches blocked");
    for (const SimNode* leader : deployment_.brokers())
        if (leader != &node) network_.block_port(node.host(), {leader->host(), deployment_.replication_port()});
}

void ClusterFaults::cut_off(const SimNode& node) {
    if (simulation_.now() < cut_off_until_) return;  // the others are to go on
    const Duration time = random_.duration(seconds(5), seconds(30));
    cut_off_until_ = simulation_.now() + time;
    const bool rejects = random_.coin();
    simulation_.count(rejects ? "node cut off, rejecting" : "node cut off, dropping");
    log::info("simulator: {} is cut off by a firewall that {}", node.host(), rejects ? "rejects" : "drops");
    if (!rejects) return isolate(node, time);
    for (const SimNode* other : nodes_) {
        if (other == &node) continue;
        network_.reject(node.host(), other->host());
        later(time, [this, &node, other] { network_.admit(node.host(), other->host()); });
    }
}

void ClusterFaults::hang_disk(SimNode& node) {
    const bool is_second = node.disk().exists(std::string(second_directory)).value_or(false) && random_.coin();
    log::info("simulator: {} disk of {} hangs", is_second ? "the second" : "each", node.host());
    const Duration time = lasting();
    node.disk().hang(is_second ? std::string(second_directory) : "/", time, is_second || random_.coin());
}

void ClusterFaults::isolate(const SimNode& node, Duration time) {
    for (const SimNode* other : nodes_)
        if (other != &node) part(node, *other, time);
}

void ClusterFaults::part(const SimNode& one, const SimNode& other, Duration time) {
    block(one.host(), other.host(), time);
    block(other.host(), one.host(), time);
}

void ClusterFaults::block(const std::string& from, const std::string& to, Duration time) {
    if (from == to) return;
    network_.block(from, to);
    later(time, [this, from, to] { network_.unblock(from, to); });
}

void ClusterFaults::exited(SimNode& node, Incarnation life, Exit exit) {
    static constexpr std::string_view names[] = {"exit: clean", "exit: unclean", "exit: not started", "exit: failed"};
    simulation_.count(names[static_cast<int>(exit)]);
    const SimDisk::Refusals refusals = node.disk().refusals(life);
    if (exit == Exit::failed && !refusals.as_failing)
        model_.broken(node.host() + " did not go on, though its disk only was full or slow");
    if (exit == Exit::not_started && !refusals.any())
        model_.broken(node.host() + " did not start, though its disk neither was full nor failed");
    node.stop();
    restart_later(node);
}

void ClusterFaults::restart_later(SimNode& node) {
    later(lasting(), [this, &node] { start(node); });
}

void ClusterFaults::start(SimNode& node) {
    if (node.is_running() || held_.contains(&node)) return;
    log::info("simulator: {} starts", node.host());
    deployment_.start(node);
}

void ClusterFaults::release(SimNode& node) {
    held_.erase(&node);
    start(node);
}

void ClusterFaults::heal() {
    healed_ = true;
    log::info("simulator: the faults end");
    network_.heal();
    for (SimNode* node : nodes_) {
        node->disk().slow_down(1);
        node->disk().set_capacity(plenty_of_space);
        node->disk().power_off_at(0, nullptr);
        start(*node);
    }
}

}  // namespace moldau::sim
