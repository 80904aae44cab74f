#include <moldau/base/plural.h>
#include <moldau/base/utf8.h>
#include <moldau/client/admin/lag_causes.h>
#include <moldau/client/admin/transaction_client.h>
#include <moldau/client/time_span.h>
#include <moldau/protocol/messages/describe_lag.h>

namespace moldau::client {

using runtime::Task;

namespace {

using FoundCause = protocol::DescribeLagResponse::LagCause;
using TransactionOwners = std::map<ProducerId, TransactionInfo>;

std::string evidence_of(const FoundCause& cause) {
    std::string text;
    if (cause.rhythm_ms >= 1000) text = fmt::format(" It used to commit every {}.", time_span_text(cause.rhythm_ms));
    return text + (cause.is_silent ? " It has stopped fetching." : "");
}

/// Returns the message and the remedy for a cause that concerns a topic and no member; `nullopt` for other causes.
std::optional<std::pair<std::string, std::string>> sentences_of_topic(const FoundCause& cause,
                                                                      const std::string& place) {
    const std::string_view topic = cause.topic.view();
    if (cause.kind == "missed")
        return std::pair(
            fmt::format("The group has missed up to {} of topic {}: retention or a trim has deleted them before the "
                        "group committed them, starting at {}.",
                        counted(cause.missed_offsets, "record"), topic, place),
            "With auto.offset.reset=latest, a consumer also skips the records that still exist. To read them, stop the "
            "group and run 'moldau group reset-offsets' with --to-earliest. Only a backup has the deleted ones.");
    if (cause.kind == "beyond-end")
        return std::pair(fmt::format("The group has committed {}, but the log ends at {}. A consumer that starts now "
                                     "resets its offset according to auto.offset.reset. If the log grows to the "
                                     "committed offset before a consumer starts, the group skips the records up to it.",
                                     place, cause.log_end),
                         "Stop the group, and choose its offset with 'moldau group reset-offsets'.");
    if (cause.kind == "no-reader")
        return std::pair(
            fmt::format("No member reads topic {}, and the record at {} has waited for {}.", topic, place,
                        time_span_text(cause.duration_ms)),
            fmt::format("Start its consumer. If the group no longer needs the topic, run 'moldau group delete-offsets "
                        "GROUP --topic {}'.",
                        topic));
    return std::nullopt;
}

/// Returns the message and the remedy.
std::pair<std::string, std::string> sentences_of(const FoundCause& cause, const TransactionOwners& owners) {
    std::string_view host = cause.host.view();
    if (host.starts_with('/')) host.remove_prefix(1);
    const std::string client = host.empty() ? "that assigns its own partitions"
                                            : fmt::format("'{}' at {}", as_utf8(cause.client_id.view()), host);
    const std::string place =
        fmt::format("offset {} of {}-{}{}", cause.offset, cause.topic.view(), cause.partition_index,
                    cause.partition_count > 1 ? fmt::format(" (one of {} partitions)", cause.partition_count) : "");
    const std::string time = time_span_text(cause.duration_ms);
    if (auto sentences = sentences_of_topic(cause, place)) return std::move(*sentences);
    if (cause.kind == "unknown")
        return {
            fmt::format("The group has stayed at {} for {}. It is unknown whether that is normal, because the group "
                        "has not committed often enough yet.{}",
                        place, time, cause.is_silent ? " Its member has stopped fetching." : ""),
            "Check again after its next commits. If there are none, read the consumer's log."};
    if (cause.kind == "stuck")
        return {fmt::format("The member {} has been stuck at {} for {}.{}", client, place, time, evidence_of(cause)),
                fmt::format("Read the consumer's log, because it may be failing on that record. 'moldau consume {} "
                            "--partition {} --offset {} --max-count 1' prints the record.",
                            cause.topic.view(), cause.partition_index, cause.offset)};
    if (cause.kind == "no-commit")
        return {fmt::format("The member {} has read from {} for {}, and has committed nothing.", client, place, time),
                "That is normal if the consumer stores its offsets outside Kafka. Otherwise read the consumer's log."};
    if (cause.kind == "no-member")
        return {fmt::format("The group has no member, and the record at {} has waited for {}.", place, time),
                "Start a consumer. If the group's consumer assigns its partitions itself, check that it is running. "
                "'moldau group delete' removes a group that is no longer needed."};
    if (cause.kind == "quota")
        return {fmt::format("A quota throttles the member {}, and the record at {} has waited for {}.", client, place,
                            time),
                "'moldau quota list' shows the quotas, and 'moldau quota set' raises one."};
    if (cause.kind == "retention")
        return {fmt::format("Retention will delete {} {}, before the group reaches it.", place,
                            cause.duration_ms > 0 ? "in about " + time : "at its next check"),
                fmt::format("Raise retention.ms or retention.bytes with 'moldau topic alter {}', or add consumers.",
                            cause.topic.view())};
    if (cause.kind == "rebalances" && cause.departures > 0)
        return {fmt::format("Members have caused {} within {}. The last one was caused by the member {} ({}).",
                            counted(cause.departures, "rebalance"), time, client, as_utf8(cause.reason.view())),
                "Read that member's log. If it is slow, raise max.poll.interval.ms or lower max.poll.records."};
    if (cause.kind == "rebalances")
        return {fmt::format("A rebalance has waited {} for the member {}.", time, client),
                "That member does not poll. Read its log, or restart it."};
    if (cause.kind == "transaction") {
        const auto owner = owners.find(cause.producer_id);
        const std::string whose = owner != owners.end() ? fmt::format(" of '{}'", owner->second.id)
                                  : cause.producer_id != no_producer_id
                                      ? fmt::format(" of producer {}", cause.producer_id)
                                      : "";
        return {fmt::format("An open transaction{} has held the group at {} for {}.", whose, place, time),
                "Its producer must end it. 'moldau txn force-terminate' aborts it, and 'moldau txn find-hanging' finds "
                "one that "
                "no coordinator knows."};
    }
    return {fmt::format("The broker reports the cause '{}' at {}, which this version of moldau does not know.",
                        cause.kind.view(), place),
            "Run this command with the same version of moldau as the broker."};
}

Task<std::map<std::string, LagReport>> request_lag_reports(Session& session, NodeId coordinator,
                                                           std::vector<std::string> groups, bool names_transactions) {
    std::map<std::string, LagReport> reports;
    if (!session.offers(protocol::DescribeLagRequest::api_key)) co_return reports;
    protocol::DescribeLagRequest request;
    for (const std::string& group : groups) request.group_ids.push_back(protocol::Text::borrow(group));
    const auto answer = co_await session.call(request, {.node = coordinator});
    if (!answer) co_return reports;
    for (const auto& group : answer->message.groups) {
        std::vector<ProducerId> producers;
        for (const FoundCause& cause : group.causes)
            if (names_transactions && cause.producer_id != no_producer_id) producers.push_back(cause.producer_id);
        TransactionOwners owners;
        if (!producers.empty()) {
            TransactionClient transactions(session, [](const std::string&) {});
            if (auto found = co_await transactions.find(std::move(producers))) owners = std::move(*found);
        }
        LagReport& report = reports[group.group_id.str()];
        for (const auto& each : group.partitions) {
            const TopicPartition partition{each.topic.str(), each.partition_index.value()};
            if (each.lag_ms >= 0) report.lag_ms[partition] = each.lag_ms;
            if (!each.is_committed) report.uncommitted[partition] = each.records;
        }
        for (const FoundCause& cause : group.causes) {
            auto [message, remedy] = sentences_of(cause, owners);
            report.causes.push_back({cause.kind.str(),
                                     std::move(message),
                                     std::move(remedy),
                                     {cause.topic.str(), cause.partition_index.value()},
                                     cause.offset});
        }
    }
    co_return reports;
}

}  // namespace

Task<LagReport> fetch_lag_report(Session& session, const GroupInfo& group) {
    if (group.type == "share") co_return LagReport();
    auto reports = co_await request_lag_reports(session, group.coordinator, std::vector{group.id}, true);
    co_return std::move(reports[group.id]);
}

Task<std::map<std::string, LagReport>> fetch_lag_reports(Session& session, NodeId coordinator,
                                                         std::vector<std::string> groups) {
    return request_lag_reports(session, coordinator, std::move(groups), false);
}

}  // namespace moldau::client
