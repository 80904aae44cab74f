#include <algorithm>
#include <iterator>

#include <moldau/base/assert.h>
#include <moldau/controller/controller.h>

#include "broker_sessions.h"
#include "cluster_control.h"
#include "config_control.h"
#include "leadership.h"
#include "topic_control.h"

namespace moldau::controller {
namespace {

constexpr std::int16_t metadata_version_with_transactions = 13;  // 3.6-IV1

bool finalizes_eligible_leaders(const Records& records) {
    return std::ranges::any_of(records, [](const VersionedRecord& each) {
        const auto* feature = std::get_if<protocol::FeatureLevelRecord>(&each.record);
        return feature != nullptr && feature->name == metadata::elr_version_feature && feature->feature_level > 0;
    });
}

}  // namespace

Controller::Controller(ControllerOptions options, metadata::ImageBuilder state, std::int64_t now_ms)
    : options_(std::move(options)), builder_(std::move(state)) {
    const metadata::Image& stable = builder_.stable_image();
    const metadata::ConfigView settings(stable, options_.node, options_.file);
    sessions_ = std::make_unique<BrokerSessions>(settings.broker().session_timeout_ms, stable, now_ms);
    builder_.ignore_delta();
}

Controller::~Controller() = default;
Controller::Controller(Controller&&) noexcept = default;
Controller& Controller::operator=(Controller&&) noexcept = default;

metadata::ConfigView Controller::config() const {
    return {builder_.image(), options_.node, options_.file};
}

Records Controller::activate() const {
    Records records;
    if (builder_.in_transaction()) {
        protocol::AbortTransactionRecord abort;
        abort.reason = protocol::Text("controller failover");
        records.push_back({std::move(abort), 0});
    }
    if (builder_.stable_image().metadata_version() != 0) return records;
    const auto& version = std::get<protocol::FeatureLevelRecord>(options_.bootstrap.front().record);
    MOLDAU_ASSERT(version.name == metadata::metadata_version_feature);
    const bool in_transaction = version.feature_level >= metadata_version_with_transactions;
    if (in_transaction) {
        protocol::BeginTransactionRecord begin;
        begin.name = protocol::Text("Bootstrap records");
        records.push_back({std::move(begin), 0});
    }
    std::ranges::copy(options_.bootstrap, std::back_inserter(records));
    if (finalizes_eligible_leaders(options_.bootstrap)) records.push_back(min_in_sync_of_cluster(config()));
    if (in_transaction) records.push_back({protocol::EndTransactionRecord{}, 0});
    return records;
}

Records Controller::no_op() const {
    return {{protocol::NoOpRecord{}, 0}};
}

Result<> Controller::replay(const protocol::MetadataRecord& record, Offset offset) {
    MOLDAU_CHECK(builder_.replay(record));
    builder_.take_delta();  // the controller looks at the whole image
    if (const auto* registered = std::get_if<protocol::RegisterBrokerRecord>(&record)) {
        sessions_->of(registered->broker_id).registration_offset = offset;
    } else if (const auto* change = std::get_if<protocol::BrokerRegistrationChangeRecord>(&record)) {
        // Its lease begins again only once it knows which partitions it has lost.
        if (change->fenced > 0) sessions_->of(change->broker_id).registration_offset = offset;
    } else if (const auto* unregistered = std::get_if<protocol::UnregisterBrokerRecord>(&record)) {
        sessions_->forget(unregistered->broker_id);
    }
    return {};
}

Steps Controller::decide(const protocol::CreateTopicsRequest& request, protocol::CreateTopicsResponse& response,
                         Context context) {
    const Frozen state(*this);
    // Named, because GCC 16 miscompiles `defaults` in a temporary: its initializer makes a span of another member.
    const TopicControl topics{state.image, state.config, context};
    co_yield topics.create(request, response);
}

Steps Controller::decide(const protocol::DeleteTopicsRequest& request, protocol::DeleteTopicsResponse& response,
                         Context context) {
    const Frozen state(*this);
    const TopicControl topics{state.image, state.config, context};
    co_yield topics.remove(request, response);
}

Outcome<protocol::CreatePartitionsResponse> Controller::handle(const protocol::CreatePartitionsRequest& request,
                                                               const Context& context) {
    return TopicControl{image(), config(), context}.add_partitions(request);
}

Steps Controller::decide(const protocol::BrokerRegistrationRequest& request,
                         protocol::BrokerRegistrationResponse& response, Context context, bool previous_is_dead) {
    const Frozen state(*this);
    co_yield ClusterControl{state.image, state.config, *sessions_, context}.register_broker(
        request, options_.cluster_id, previous_is_dead, response);
}

Steps Controller::decide(const protocol::BrokerHeartbeatRequest& request, protocol::BrokerHeartbeatResponse& response,
                         Context context) {
    const Frozen state(*this);
    co_yield ClusterControl{state.image, state.config, *sessions_, context}.heartbeat(request, response);
}

Steps Controller::decide(const protocol::UnregisterBrokerRequest& request, protocol::UnregisterBrokerResponse& response,
                         Context context) {
    const Frozen state(*this);
    co_yield ClusterControl{state.image, state.config, *sessions_, context}.unregister_broker(request, response);
}

Outcome<protocol::ControllerRegistrationResponse> Controller::handle(
    const protocol::ControllerRegistrationRequest& request, const Context& context) {
    return ClusterControl{image(), config(), *sessions_, context}.register_controller(request);
}

Outcome<protocol::UnregisterControllerResponse> Controller::handle(const protocol::UnregisterControllerRequest& request,
                                                                   const Context& context) {
    return ClusterControl{image(), config(), *sessions_, context}.unregister_controller(request);
}

void Controller::touch(NodeId broker, BrokerEpoch epoch, std::int64_t now_ms) {
    if (check_broker_epoch(image(), broker, epoch) == protocol::ErrorCode::none) sessions_->renew(broker, now_ms);
}

std::optional<std::int64_t> Controller::next_session_deadline_ms() const {
    const auto next = sessions_->next_to_end(image());
    if (!next) return std::nullopt;
    return next->second;
}

bool Controller::is_routine(const protocol::BrokerHeartbeatRequest& request, const Context& context) const {
    return ClusterControl{image(), config(), *sessions_, context}.is_routine(request);
}

std::optional<NodeId> Controller::find_stale_broker(std::int64_t now_ms) const {
    const auto next = sessions_->next_to_end(image());
    return next && next->second <= now_ms ? std::optional(next->first) : std::nullopt;
}

Steps Controller::fence_one_stale_broker(Context context) {
    const Frozen state(*this);
    if (const std::optional<NodeId> stale = find_stale_broker(context.now_ms))
        co_yield ClusterControl{state.image, state.config, *sessions_, context}.fence(*state.image.find_broker(*stale));
}

Steps Controller::withdraw_stale_brokers(Context context) {
    const Frozen state(*this);
    co_yield ClusterControl{state.image, state.config, *sessions_, context}.withdraw_stale();
}

Steps Controller::fence_dead_broker(NodeId broker, BrokerEpoch epoch, Context context) {
    const Frozen state(*this);
    co_yield ClusterControl{state.image, state.config, *sessions_, context}.fence_dead(broker, epoch);
}

void Controller::set_moved_brokers(std::set<NodeId> brokers) {
    sessions_->set_moved_brokers(std::move(brokers));
}

Records Controller::balance_leaders(const Context& context, Scan& scan, const std::set<NodeId>& waiting) {
    return controller::balance_leaders(image(), config(), scan, [&](NodeId broker) {
        return !waiting.contains(broker) && sessions_->is_fresh(broker, context.now_ms);
    });
}

Records Controller::elect_missing_leaders(Scan& scan) {
    return controller::elect_missing_leaders(image(), config(), scan);
}

}  // namespace moldau::controller
