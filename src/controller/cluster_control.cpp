#include "cluster_control.h"

#include <algorithm>

#include <moldau/metadata/node_kind.h>
#include <moldau/metadata/replication_defaults.h>

#include "api_error.h"
#include "leadership.h"
#include "min_in_sync.h"
#include "mirror_control.h"
#include "replicas.h"

namespace moldau::controller {

using metadata::BrokerRegistration;
using metadata::Partition;
using metadata::PartitionMarks;
using protocol::ErrorCode;

namespace {

constexpr std::int16_t metadata_version_with_controllers = 15;     // 3.7-IV0
constexpr std::int16_t metadata_version_with_unregistration = 33;  // 4.4-IV2, of controllers

protocol::BrokerRegistrationChangeRecord change_of(const BrokerRegistration& broker) {
    protocol::BrokerRegistrationChangeRecord record;
    record.broker_id = broker.id;
    record.broker_epoch = broker.epoch;
    return record;
}

/// Returns the directories that the registration still lists as online.
std::vector<Uuid> newly_offline(const BrokerRegistration& broker, const std::vector<Uuid>& offline) {
    std::vector<Uuid> result;
    std::ranges::copy_if(broker.log_dirs, std::back_inserter(result),
                         [&](const Uuid& directory) { return std::ranges::count(offline, directory) > 0; });
    return result;
}

bool lacks_any_of(const std::vector<Uuid>& directories, const std::vector<Uuid>& wanted) {
    return !std::ranges::all_of(wanted, [&](const Uuid& each) { return std::ranges::count(directories, each) > 0; });
}

bool elects_uncleanly(const metadata::Image& image, const protocol::MetadataRecord& record) {
    const auto* change = std::get_if<protocol::PartitionChangeRecord>(&record);
    if (change == nullptr || change->leader < NodeId(0)) return false;  // no leader, or no new one
    const Partition& before = *image.find_partition(change->topic_id, change->partition_id);
    return !contains(before.isr, change->leader) && !contains(before.elr, change->leader);
}

bool is_reserved(const Uuid& directory) {
    constexpr std::uint64_t reserved_below = 100;
    return directory < Uuid::from_halves(0, reserved_below);
}

void copy_listeners_and_features(const auto& request, auto& record) {
    for (const auto& from : request.listeners) {
        auto& to = record.end_points.emplace_back();
        to.name = from.name.owned();
        to.host = from.host.owned();
        to.port = from.port;
        to.security_protocol = from.security_protocol;
    }
    for (const auto& from : request.features) {
        auto& to = record.features.emplace_back();
        to.name = from.name.owned();
        to.min_supported_version = from.min_supported_version;
        to.max_supported_version = from.max_supported_version;
    }
}

bool supports_finalized_features(const metadata::Image& image, const protocol::BrokerRegistrationRequest& request) {
    return std::ranges::all_of(image.features, [&](const auto& finalized) {
        return std::ranges::any_of(request.features, [&](const auto& feature) {
            return feature.name == finalized.first && feature.min_supported_version <= finalized.second &&
                   finalized.second <= feature.max_supported_version;
        });
    });
}

}  // namespace

ErrorCode check_broker_epoch(const metadata::Image& image, NodeId id, BrokerEpoch epoch) {
    const BrokerRegistration* broker = image.find_broker(id);
    return broker != nullptr && broker->epoch == epoch ? ErrorCode::none : ErrorCode::stale_broker_epoch;
}

ErrorCode ClusterControl::check_registration(const protocol::BrokerRegistrationRequest& request,
                                             std::string_view cluster_id, bool previous_is_dead) const {
    if (request.cluster_id != cluster_id) return ErrorCode::inconsistent_cluster_id;
    const BrokerRegistration* existing = image.find_broker(request.broker_id);
    if (existing != nullptr && existing->incarnation_id != request.incarnation_id && !previous_is_dead &&
        sessions.is_valid(existing->id, context.now_ms)) {
        return ErrorCode::duplicate_broker_registration;
    }
    // In the records of partitions, negative ids mean "no leader" and "no change".
    if (request.broker_id < NodeId(0)) return ErrorCode::invalid_registration;
    if (request.is_migrating_zk_broker) return ErrorCode::broker_id_not_registered;
    if (image.metadata_version() >= metadata_version_with_directories) {
        const std::set<Uuid> directories(request.log_dirs.begin(), request.log_dirs.end());
        if (directories.empty() || directories.size() != request.log_dirs.size() ||
            std::ranges::any_of(directories, is_reserved)) {
            return ErrorCode::invalid_registration;
        }
        for (const auto& [id, broker] : image.brokers) {
            if (id == request.broker_id) continue;
            const auto taken = [&](const Uuid& directory) { return directories.contains(directory); };
            if (std::ranges::any_of(broker.log_dirs, taken)) return ErrorCode::invalid_registration;
        }
    }
    if (metadata::runs_kafka(request) && has_read_only_topic(image)) return ErrorCode::unsupported_version;
    return supports_finalized_features(image, request) ? ErrorCode::none : ErrorCode::unsupported_version;
}

Steps ClusterControl::register_broker(const protocol::BrokerRegistrationRequest& request, std::string_view cluster_id,
                                      bool previous_is_dead, protocol::BrokerRegistrationResponse& response) const {
    response.error_code = check_registration(request, cluster_id, previous_is_dead);
    if (response.error_code != ErrorCode::none) co_return;

    const BrokerRegistration* existing = image.find_broker(request.broker_id);
    protocol::RegisterBrokerRecord record;
    record.broker_id = request.broker_id;
    record.incarnation_id = request.incarnation_id;
    copy_listeners_and_features(request, record);
    record.rack.reset();
    if (request.rack) record.rack = request.rack->owned();
    if (image.metadata_version() >= metadata_version_with_directories) record.log_dirs = request.log_dirs;
    if (existing != nullptr && existing->incarnation_id == request.incarnation_id) {
        record.broker_epoch = existing->epoch;
        record.fenced = existing->fenced;
        record.in_controlled_shutdown = existing->in_controlled_shutdown;
    } else {
        record.broker_epoch = BrokerEpoch(context.next_offset.value());
        co_yield end_previous_process(existing, request);
        sessions.forget(request.broker_id);
    }
    sessions.renew(request.broker_id, context.now_ms);
    response.broker_epoch = record.broker_epoch;
    co_yield metadata::versioned(std::move(record), image.metadata_version());
}

// The previous process no longer leads, and what it had not written to disk may be lost.
Steps ClusterControl::end_previous_process(const BrokerRegistration* previous,
                                           const protocol::BrokerRegistrationRequest& next) const {
    const bool has_lost_directory = previous != nullptr && lacks_any_of(next.log_dirs, previous->log_dirs);
    // Only after a clean shutdown does a broker know the epoch that it had.
    const bool was_clean = previous != nullptr && previous->epoch == next.previous_broker_epoch && !has_lost_directory;
    const bool may_have_lost_data = uses_eligible_leaders(image) && !was_clean;
    std::function<bool(NodeId)> could_lead = is_serving();
    if (has_lost_directory) {
        // Its replicas are gone, so even a broker that has not returned yet is the better leader.
        could_lead = [](NodeId) { return true; };
    } else if (previous == nullptr || previous->log_dirs.empty()) {
        // Below metadata.version 17 a replaced disk goes unnoticed. Only the first broker that returns stays in sync.
        could_lead = [this](NodeId id) { return sessions.was_heard(id); };
    }
    const NodeId id = next.broker_id;
    LeaderChanges changes{
        image, config, {.leaves = id, .may_have_lost_data = may_have_lost_data}, std::move(could_lead)};
    co_yield changes.apply(PartitionMarks::candidate(id), [&](const Partition& partition) {
        return contains(partition.isr, id) || (may_have_lost_data && contains(partition.elr, id));
    });
}

// A broker opens its logs before it is unfenced, and may find them damaged.
std::function<bool(NodeId)> ClusterControl::is_serving() const {
    return [this](NodeId id) {
        const BrokerRegistration* broker = image.find_broker(id);
        return broker != nullptr && broker->active() && sessions.was_heard(id);
    };
}

Steps ClusterControl::fence(const BrokerRegistration& broker) const {
    const std::set<NodeId> avoided = sessions.doubtful_brokers(context.now_ms);
    LeaderChanges changes{image, config, {.leaves = broker.id, .avoided = &avoided}, is_serving()};
    co_yield changes.leave_in_sync_replicas();
    auto record = change_of(broker);
    record.fenced = 1;
    co_yield metadata::versioned(std::move(record), image.metadata_version());
}

Steps ClusterControl::withdraw_stale() const {
    std::set<NodeId> stale;
    for (const auto& [id, broker] : image.brokers)
        if (!broker.fenced && !sessions.is_valid(id, context.now_ms)) stale.insert(id);
    if (stale.size() < 2) co_return;
    const std::set<NodeId> avoided = sessions.doubtful_brokers(context.now_ms);
    co_yield withdraw(image, config, stale, avoided, is_serving());
}

bool ClusterControl::raises_min_in_sync(const BrokerRegistration& broker) const {
    const std::string* value = image.find_config({metadata::ResourceType::broker, ""}, metadata::min_in_sync_key);
    if (value != nullptr && *value != "1") return false;  // the usual case needs no look at each broker
    // While another broker is down, partitions may have a single replica in sync, and would stop.
    const auto is_up = [&broker](const auto& each) { return each.first == broker.id || each.second.active(); };
    return (image.topics_by_id.empty() || std::ranges::all_of(image.brokers, is_up)) &&
           metadata::ReplicationDefaults(image, config.file(), context.voters).is_min_in_sync_too_low();
}

// No fenced broker may lead, and nothing would make the next controller complete the elections. So all come together.
Steps ClusterControl::unfence(const BrokerRegistration& broker) const {
    co_yield Grouping::together;
    auto record = change_of(broker);
    record.fenced = -1;
    co_yield metadata::versioned(std::move(record), image.metadata_version());
    LeaderChanges changes{image, config, {.arrives = broker.id}};
    co_yield changes.apply(PartitionMarks::leaderless(), [](const Partition&) { return true; });
}

// The broker repeats its wish to stop until it leads nothing.
Steps ClusterControl::hand_over(const BrokerRegistration& broker) const {
    const std::set<NodeId> avoided = sessions.doubtful_brokers(context.now_ms);
    LeaderChanges changes{image, config, {.leaves = broker.id, .avoided = &avoided}};
    if (!broker.in_controlled_shutdown) {
        auto record = change_of(broker);
        record.in_controlled_shutdown = 1;
        co_yield metadata::versioned(std::move(record), image.metadata_version());
    }
    co_yield changes.leave_in_sync_replicas();
    const std::int64_t records = changes.record_count + (broker.in_controlled_shutdown ? 0 : 1);
    sessions.of(broker.id).hand_over_offset = context.next_offset + (records - 1);
}

Steps ClusterControl::take_directories_offline(const BrokerRegistration& broker, std::vector<Uuid> lost,
                                               State state) const {
    if (lost.empty() || lost.size() == broker.log_dirs.size()) co_return;
    const auto is_lost = [&](const Partition& partition) {
        return contains(partition.isr, broker.id) && std::ranges::count(lost, directory_of(partition, broker.id)) > 0;
    };
    // In the other states the broker leads nothing, or has just left all in-sync replicas.
    LeaderChanges changes{image, config, {.leaves = broker.id}};
    if (state == State::unfenced) co_yield changes.apply(PartitionMarks::candidate(broker.id), is_lost);
    auto record = change_of(broker);
    record.log_dirs = broker.log_dirs;
    std::erase_if(record.log_dirs, [&](const Uuid& directory) { return std::ranges::count(lost, directory) > 0; });
    co_yield metadata::versioned(std::move(record), image.metadata_version());
}

std::optional<VersionedRecord> ClusterControl::cordon_directories(
    const BrokerRegistration& broker, const protocol::BrokerHeartbeatRequest& request) const {
    const auto& cordoned = request.cordoned_log_dirs;
    if (!cordoned || image.metadata_version() < metadata::metadata_version_with_cordoning) return std::nullopt;
    if (broker.cordoned_log_dirs && std::ranges::is_permutation(*broker.cordoned_log_dirs, *cordoned))
        return std::nullopt;
    auto record = change_of(broker);
    record.cordoned_log_dirs = *cordoned;
    return metadata::versioned(std::move(record), image.metadata_version());
}

ClusterControl::State ClusterControl::next_state(const BrokerRegistration& broker,
                                                 const protocol::BrokerHeartbeatRequest& request) const {
    BrokerSessions::Session& session = sessions.of(broker.id);
    const std::vector<Uuid> lost = newly_offline(broker, request.offline_log_dirs);
    if (broker.fenced) {
        if (request.want_shut_down) return State::may_stop;
        const bool is_caught_up = request.current_metadata_offset >= session.registration_offset;
        // A controlled shutdown ends only with a new registration: the broker would be unfenced, and yet not active.
        // Lost directories are recorded first, so that no partition in them gets this broker as its leader.
        const bool may_serve = is_caught_up && !request.want_fence && !broker.in_controlled_shutdown && lost.empty();
        return may_serve ? State::unfenced : State::fenced;
    }
    // A broker in controlled shutdown is never elected, so one hand-over under each controller is enough.
    if (broker.in_controlled_shutdown && session.hand_over_offset != no_offset) {
        const bool others_know = session.hand_over_offset <= sessions.lowest_active_offset(image);
        return others_know ? State::may_stop : State::waits_for_others;
    }
    if (!broker.in_controlled_shutdown) {
        if (request.want_fence) return request.want_shut_down ? State::may_stop : State::fenced;
        // Without any directory a broker serves nothing. Apache Kafka's brokers stop by themselves then.
        if (!lost.empty() && lost.size() == broker.log_dirs.size()) return State::fenced;
        if (!request.want_shut_down) return State::unfenced;
    }
    return leads_any_partition(image, broker.id) ? State::hands_over : State::may_stop;
}

bool ClusterControl::is_routine(const protocol::BrokerHeartbeatRequest& request) const {
    if (check_broker_epoch(image, request.broker_id, request.broker_epoch) != ErrorCode::none) return true;
    const BrokerRegistration& broker = *image.find_broker(request.broker_id);
    if (request.want_shut_down || broker.in_controlled_shutdown) return false;
    if (!broker.fenced && raises_min_in_sync(broker)) return false;
    return newly_offline(broker, request.offline_log_dirs).empty() && !cordon_directories(broker, request) &&
           next_state(broker, request) == (broker.fenced ? State::fenced : State::unfenced);
}

Steps ClusterControl::heartbeat(const protocol::BrokerHeartbeatRequest& request,
                                protocol::BrokerHeartbeatResponse& response) const {
    response.error_code = check_broker_epoch(image, request.broker_id, request.broker_epoch);
    if (response.error_code != ErrorCode::none) co_return;

    const BrokerRegistration& broker = *image.find_broker(request.broker_id);
    const State state = next_state(broker, request);
    const bool is_fenced = state == State::fenced || state == State::may_stop;
    if (is_fenced && !broker.fenced) co_yield fence(broker);
    if (state == State::unfenced && raises_min_in_sync(broker)) co_yield raise_min_in_sync(image);
    if (state == State::unfenced && broker.fenced) co_yield unfence(broker);
    if (state == State::hands_over) co_yield hand_over(broker);
    co_yield take_directories_offline(broker, newly_offline(broker, request.offline_log_dirs), state);
    co_yield cordon_directories(broker, request);

    BrokerSessions::Session& session = sessions.of(broker.id);
    session.metadata_offset = request.current_metadata_offset;
    if (state == State::may_stop) {
        sessions.end(broker.id);  // its next process can register without waiting for the timeout
    } else {
        sessions.renew(broker.id, context.now_ms);
    }
    response.is_caught_up = request.current_metadata_offset >= session.registration_offset;
    response.is_fenced = is_fenced;
    response.should_shut_down = state == State::may_stop;
}

Steps ClusterControl::unregister_broker(const protocol::UnregisterBrokerRequest& request,
                                        protocol::UnregisterBrokerResponse& response) const {
    response.error_message.reset();
    const BrokerRegistration* broker = image.find_broker(request.broker_id);
    if (broker == nullptr) {
        response.error_code = ErrorCode::broker_id_not_registered;
        response.error_message =
            protocol::Text(fmt::format("Broker ID {} is not currently registered", request.broker_id));
        co_return;
    }
    LeaderChanges changes{image, config, {.leaves = broker->id}};
    co_yield changes.leave_in_sync_replicas();
    protocol::UnregisterBrokerRecord record;
    record.broker_id = broker->id;
    record.broker_epoch = broker->epoch;
    co_yield VersionedRecord{record, 0};
}

Outcome<protocol::ControllerRegistrationResponse> ClusterControl::register_controller(
    const protocol::ControllerRegistrationRequest& request) const {
    Outcome<protocol::ControllerRegistrationResponse> outcome;
    outcome.response.error_message.reset();
    if (image.metadata_version() < metadata_version_with_controllers) {
        outcome.response.error_code = ErrorCode::unsupported_version;
        return outcome;
    }
    protocol::RegisterControllerRecord record;
    record.controller_id = request.controller_id;
    record.incarnation_id = request.incarnation_id;
    record.zk_migration_ready = false;
    copy_listeners_and_features(request, record);
    outcome.records.push_back({std::move(record), 0});
    return outcome;
}

Outcome<protocol::UnregisterControllerResponse> ClusterControl::unregister_controller(
    const protocol::UnregisterControllerRequest& request) const {
    Outcome<protocol::UnregisterControllerResponse> outcome;
    outcome.response.error_message.reset();
    if (image.metadata_version() < metadata_version_with_unregistration) {
        outcome.response.error_code = ErrorCode::unsupported_version;
        outcome.response.error_message =
            protocol::Text(fmt::format("Controllers can be unregistered from metadata.version {} on; it is {}.",
                                       metadata_version_with_unregistration, image.metadata_version()));
        return outcome;
    }
    if (image.controllers.find(request.controller_id) == nullptr) {
        outcome.response.error_code = ErrorCode::controller_id_not_registered;
        outcome.response.error_message =
            protocol::Text(fmt::format("Controller {} is not registered.", request.controller_id));
        return outcome;
    }
    protocol::UnregisterControllerRecord record;
    record.controller_id = request.controller_id;
    outcome.records.push_back({record, 0});
    return outcome;
}

Steps ClusterControl::fence_dead(NodeId id, BrokerEpoch epoch) const {
    if (check_broker_epoch(image, id, epoch) != ErrorCode::none) co_return;
    const BrokerRegistration& broker = *image.find_broker(id);
    Slice all;
    if (!broker.fenced) {
        Steps fencing = fence(broker);
        for (std::size_t checked = 0; fencing.advance(all, all.effort + 1);) {
            for (; checked < all.records.size(); ++checked)
                if (elects_uncleanly(image, all.records[checked].record)) co_return;
            co_yield Effort{};
        }
    }
    for (VersionedRecord& record : all.records) co_yield std::move(record);
    sessions.end(id);
}

}  // namespace moldau::controller
