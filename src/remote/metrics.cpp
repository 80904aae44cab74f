#include "metrics.h"

#include <algorithm>

#include <moldau/metrics/text_format.h>

namespace moldau::remote {
namespace {

struct TopicTotals {
    std::uint64_t remote_bytes = 0;
    std::uint64_t remote_segments = 0;
    std::uint64_t backlog_bytes = 0;
    std::uint64_t gaps = 0;
    double failing_seconds = 0;
};

std::map<std::string, TopicTotals> totals_by_topic(const LogReports& logs) {
    std::map<std::string, TopicTotals> topics;
    for (const auto& [name, log] : logs) {
        TopicTotals& totals = topics[name.topic];
        totals.gaps += log.gap == no_offset ? 0 : 1;
        totals.failing_seconds =
            std::max(totals.failing_seconds, std::chrono::duration<double>(log.failing_for).count());
        if (!log.is_leader) continue;
        totals.remote_bytes += log.remote_bytes;
        totals.remote_segments += log.remote_segments;
        totals.backlog_bytes += log.backlog_bytes;
    }
    return topics;
}

}  // namespace

std::string backup_failure_metric(runtime::Duration failing_for) {
    constexpr std::string_view name = "moldau_remote_backup_failing_seconds";
    std::string out;
    metrics::write_header(out, name, metrics::Type::gauge,
                          "Time for which this broker has failed to write a complete backup.");
    metrics::write_sample(out, name, "", static_cast<std::uint64_t>(failing_for / std::chrono::seconds(1)));
    return out;
}

std::string remote_metrics(const LogReports& logs, const BucketTraffic& traffic, std::size_t cache_bytes,
                           std::uint64_t deleted_bytes, runtime::Duration backup_failing_for,
                           const backup::RoundReport& backup, bool is_locked_out) {
    using enum metrics::Type;
    std::string out;
    const std::map<std::string, TopicTotals> topics = totals_by_topic(logs);
    const auto by_topic = [&](std::string_view name, std::string_view help, auto field) {
        metrics::write_header(out, name, gauge, help);
        for (const auto& [topic, totals] : topics)
            metrics::write_sample(out, name, metrics::label("topic", topic), totals.*field);
    };
    by_topic("moldau_remote_size_bytes", "Bytes in remote storage, of the partitions that this broker leads.",
             &TopicTotals::remote_bytes);
    by_topic("moldau_remote_segments", "Segments in remote storage, of the partitions that this broker leads.",
             &TopicTotals::remote_segments);
    by_topic("moldau_remote_backlog_bytes", "Bytes of closed segments that this broker has yet to copy.",
             &TopicTotals::backlog_bytes);
    by_topic("moldau_remote_failing_seconds",
             "Longest time for which a replica has failed to copy, release, delete or read tiered segments.",
             &TopicTotals::failing_seconds);
    by_topic("moldau_remote_gaps", "Replicas with offsets that are neither local nor in the store.",
             &TopicTotals::gaps);

    const auto single = [&](std::string_view name, metrics::Type type, std::string_view help, std::uint64_t value) {
        metrics::write_header(out, name, type, help);
        metrics::write_sample(out, name, "", value);
    };
    single("moldau_remote_uploaded_bytes_total", counter, "Bytes written to remote storage.", traffic.uploaded_bytes);
    single("moldau_remote_downloaded_bytes_total", counter, "Bytes of records and indexes read from remote storage.",
           traffic.downloaded_bytes);
    single("moldau_remote_cache_bytes", gauge, "Memory that holds downloaded records and indexes.", cache_bytes);
    single("moldau_remote_pending_removal_bytes", gauge,
           "Bytes of deleted segments that this broker has yet to remove from remote storage.", deleted_bytes);
    single(
        "moldau_remote_locked_out", gauge,
        "1 if the cluster changes nothing in remote storage, because another copy of its disks has written a backup.",
        is_locked_out ? 1U : 0U);
    out += backup_failure_metric(backup_failing_for);
    single("moldau_remote_backup_lagging_partitions", gauge,
           "Partitions whose newest records this broker's last backup lacks.", backup.lagging_partitions);
    single("moldau_remote_backup_omitted_entries", gauge,
           "Groups and schemas that are too large for this broker's last backup.",
           static_cast<std::uint64_t>(backup.left_out_count));
    single("moldau_remote_backup_size_bytes", gauge,
           "Size of the objects (packs) that hold the records of this broker's last backup.", backup.pack_bytes);

    constexpr std::string_view failures = "moldau_remote_failures_total";
    constexpr std::array<std::string_view, 4> operations{"upload", "download", "removal", "backup"};
    metrics::write_header(out, failures, counter, "Operations on remote storage that have failed after their retries.");
    for (std::size_t i = 0; i < operations.size(); ++i)
        metrics::write_sample(out, failures, metrics::label("operation", operations.at(i)),
                              traffic.failures.at(i).load());
    return out;
}

}  // namespace moldau::remote
