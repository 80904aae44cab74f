#include "broker_lifecycle.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

namespace moldau::node {
namespace {

/// Time to read the finalised features from the log, from the first rejection because of them.
constexpr runtime::Duration feature_timeout = std::chrono::seconds(30);
/// Added to twice the session time, because a new controller restarts the session of the last process run.
constexpr runtime::Duration duplicate_allowance = std::chrono::seconds(10);
constexpr runtime::Duration catch_up_time = std::chrono::seconds(1);
/// Retention may make room in a moment.
constexpr runtime::Duration full_disk_delay = std::chrono::seconds(5);
/// A disk that was full a moment ago may soon be full again.
constexpr runtime::Duration free_disk_delay = std::chrono::seconds(30);

/// Whether others can lead all partitions that `broker` leads.
bool is_replaceable(const metadata::Image& image, NodeId broker) {
    // Disks of the same size are full at the same time. Then one broker steps aside, and the others serve readers.
    const bool all_serve = std::ranges::all_of(image.brokers, [](const auto& each) { return each.second.active(); });
    if (!all_serve) return false;
    const auto marks = metadata::PartitionMarks::candidate(broker);
    for (const auto& [id, topic] : image.topics_by_id.matching(marks))
        for (const auto& [index, partition] : topic->partitions.matching(marks))
            if (partition.leader == broker && partition.isr.size() == 1) return false;
    return true;
}

}  // namespace

Result<BrokerLifecycle::Registration> BrokerLifecycle::on_registration(
    const Result<protocol::BrokerRegistrationResponse>& response, bool knows_features, runtime::TimePoint now) {
    using protocol::ErrorCode;
    if (!response) {
        if (is_shortage(response.error())) return std::unexpected(response.error());
        // There may be no controller, and then no session ends.
        duplicate_since_.reset();
        unsupported_since_.reset();
        return Registration::awaits_controller;
    }
    if (response->error_code == ErrorCode::none) {
        epoch_ = response->broker_epoch;
        return Registration::done;
    }
    if (response->error_code == ErrorCode::unsupported_version) {
        if (!unsupported_since_ || !knows_features) unsupported_since_ = now;
        if (now - *unsupported_since_ < feature_timeout) return Registration::awaits_features;
    }
    if (response->error_code != ErrorCode::duplicate_broker_registration)
        return fail(Errc::invalid,
                    fmt::format("the controller refuses to register node {}: {}", id_, response->error_code));
    unsupported_since_.reset();
    if (!duplicate_since_) duplicate_since_ = now;
    if ((now - *duplicate_since_ - duplicate_allowance) / 2 < session_time_) return Registration::awaits_session;
    return fail(Errc::exists,
                fmt::format("node.id {} belongs to a broker that is running: give this node another one", id_));
}

void BrokerLifecycle::begin_serving(runtime::TimePoint now) {
    want_fence_ = false;
    heard_at_ = now;
}

bool BrokerLifecycle::begin_shutdown() {
    return epoch_ != no_broker_epoch && !std::exchange(want_shut_down_, true);
}

protocol::BrokerHeartbeatRequest BrokerLifecycle::heartbeat(Offset published_end) const {
    protocol::BrokerHeartbeatRequest request;
    request.broker_id = id_;
    request.broker_epoch = epoch_;
    request.current_metadata_offset = published_end - 1;
    request.want_fence = want_fence_ || has_stepped_aside_;
    request.want_shut_down = want_shut_down_;
    return request;
}

void BrokerLifecycle::on_heartbeat_response(runtime::TimePoint sent, runtime::TimePoint now, bool is_fenced) {
    if (!is_fenced) {
        // Apache Kafka's controller unfences a broker that has not read its fencing yet.
        if (is_fenced_ || sent - heard_at_.load() >= lease_time())
            catches_up_until_ = runtime::after(now, catch_up_time);
        heard_at_ = sent;
    }
    is_fenced_ = is_fenced;
}

// A replica on a full disk takes no records, and all producers would wait for it.
bool BrokerLifecycle::on_disk_space(bool is_full, const metadata::Image& image, runtime::TimePoint now) {
    if (is_full == has_stepped_aside_ || (is_full && !is_replaceable(image, id_))) {
        space_differs_since_.reset();
        return false;
    }
    if (!space_differs_since_) space_differs_since_ = now;
    if (now - *space_differs_since_ < (is_full ? full_disk_delay : free_disk_delay)) return false;
    space_differs_since_.reset();
    has_stepped_aside_ = is_full;
    return true;
}

bool BrokerLifecycle::may_be_fenced(runtime::TimePoint now) const {
    return is_fenced_ || now - heard_at_.load() >= lease_time() || now < catches_up_until_.load();
}

}  // namespace moldau::node
