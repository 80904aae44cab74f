#include "history/recorder.h"

#include <moldau/client/offsets.h>
#include <moldau/metrics/shard_metrics.h>
#include <moldau/runtime/backoff.h>

#include "api/group_survey.h"

namespace moldau::console {
namespace {

/// The interval doubles from the first to the usual one, so that a new node soon has something to show.
constexpr runtime::Duration first_sample_interval = std::chrono::seconds(1);
constexpr runtime::Duration usual_sample_interval = std::chrono::seconds(3600 / History::max_samples);
constexpr runtime::Duration sample_timeout = std::chrono::seconds(5);
/// Unwatched, the recorder rests so many times as long as a sample has kept its thread busy. The brokers work for it
/// too.
constexpr int rest_per_work = 400;
constexpr runtime::Duration watch_time = std::chrono::minutes(2);

/// Returns the growth of each topic in a second. It is unknown if a partition lacks a figure, or has shrunk.
template <class Figures>
History::Values growth_rates(const client::TopicPartitionSet& partitions, const Figures& before, const Figures& now,
                             double seconds) {
    History::Values rates;
    for (const client::TopicPartition& name : partitions) {
        std::optional<double>& rate = rates.try_emplace(name.topic, 0).first->second;
        const auto first = value_at(before, name);
        const auto last = value_at(now, name);
        if (rate && first && last && *last >= *first) {
            *rate += static_cast<double>(*last - *first) / seconds;
        } else {
            rate.reset();
        }
    }
    return rates;
}

}  // namespace

Recorder::Recorder(runtime::Shard& shard, runtime::Transport& transport, registry::Brokers brokers)
    : shard_(shard),
      connector_(shard, transport, std::move(brokers.credentials)),
      session_(shard, connector_, {{brokers.bootstrap}, sample_timeout}) {
    connector_.set_client_id("moldau-console-history");
}

void Recorder::start() {
    runtime::spawn(shard_, run(running_.enter()));
}

runtime::Task<void> Recorder::stop() {
    is_stopping_ = true;
    changed_.notify_all();
    session_.close();
    co_await running_.close();
}

runtime::Task<void> Recorder::run([[maybe_unused]] runtime::Gate::Hold hold) {
    runtime::TimePoint rest_end{};
    for (runtime::Backoff intervals(first_sample_interval, usual_sample_interval); !is_stopping_;) {
        const runtime::TimePoint usual = shard_.now() + intervals.next();
        const auto due = [&] { return shard_.now() < watched_until_ ? usual : std::max(usual, rest_end); };
        while (!is_stopping_ && shard_.now() < due()) co_await changed_.wait(due());
        const runtime::Duration busy_before = shard_.metrics().busy.total();
        if (!is_stopping_) co_await sample_logs();
        if (!is_stopping_) co_await sample_lags();
        co_await runtime::next_slice(shard_);  // a turn is counted at its end
        const runtime::Duration rest = (shard_.metrics().busy.total() - busy_before) * rest_per_work;
        rest_end = shard_.now() + (rest > usual_sample_interval ? rest : runtime::Duration());
    }
}

void Recorder::on_request() {
    if (std::exchange(watched_until_, shard_.now() + watch_time) <= shard_.now()) changed_.notify_all();
}

runtime::Task<void> Recorder::sample_logs() {
    std::optional<Logs> before = std::exchange(last_logs_, std::nullopt);
    client::Outcome<client::TopicPartitionSet> partitions = co_await fetch_partitions(session_, std::nullopt);
    const Timestamp time = shard_.clock().wall_time();
    if (!partitions) {
        histories_.records.add(time, std::nullopt);
        histories_.bytes.add(time, std::nullopt);
        co_return;
    }
    Logs now{shard_.now(), std::move(*partitions), {}, {}};
    now.ends = co_await read_offsets(session_, now.partitions, client::latest_offset);
    if (auto written = co_await read_written_bytes(session_, now.partitions)) now.written = std::move(*written);
    if (before) {
        for (const auto& [name, leader] : now.written.leaders)
            if (value_at(before->written.leaders, name) != leader) before->written.counts.erase(name);
        client::TopicPartitionSet created;
        std::ranges::set_difference(now.partitions, before->partitions, std::inserter(created, created.end()));
        for (const client::TopicPartition& name : created) before->written.counts[name] = 0;
        before->ends.merge(co_await read_offsets(session_, std::move(created), client::earliest_offset));
        const double seconds = std::chrono::duration<double>(now.read_at - before->read_at).count();
        histories_.records.add(time, growth_rates(now.partitions, before->ends, now.ends, seconds));
        histories_.bytes.add(time, growth_rates(now.partitions, before->written.counts, now.written.counts, seconds));
    }
    last_logs_ = std::move(now);
}

runtime::Task<void> Recorder::sample_lags() {
    const client::Outcome<GroupSummaries> groups = co_await survey_groups(session_);
    std::optional<History::Values> lags;
    if (groups) {
        lags.emplace();
        for (const auto& [id, group] : *groups)
            for (const auto& [topic, lag] : group.lags)
                lags->emplace(lag_series_of(id, topic), group.is_lag_partial ? std::nullopt : lag);
    }
    histories_.lags.add(shard_.clock().wall_time(), lags);
}

}  // namespace moldau::console
