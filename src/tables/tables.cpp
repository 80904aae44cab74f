// Decides which tables this broker writes, and when each has its next round.

#include <moldau/background/scheduler.h>
#include <moldau/base/log.h>
#include <moldau/metrics/text_format.h>
#include <moldau/runtime/backoff.h>
#include <moldau/tables/tables.h>

#include "guard.h"
#include "holds.h"
#include "round.h"

namespace moldau::tables {
namespace {

namespace table_state = client::table_state;

/// Of looking at the metadata.
constexpr runtime::Duration tick = std::chrono::seconds(1);
constexpr runtime::Duration shortest_pause = std::chrono::seconds(1);
constexpr runtime::Duration longest_retry_pause = std::chrono::seconds(30);
constexpr runtime::Duration longest_round = std::chrono::minutes(10);
/// A round stops reading within 5 s after another table has become due. If it lasts longer, it waits for its storage.
constexpr runtime::Duration longest_yielding = std::chrono::seconds(7);
/// The deletion that has closed a topic counts as abandoned after this time. If it is not, the controller refuses it.
constexpr runtime::Duration longest_closure = std::chrono::seconds(20);
constexpr runtime::Duration reopening_timeout = std::chrono::seconds(3);

/// A table that this broker writes.
struct Written {
    metadata::Table table;
    runtime::TimePoint round_at;
    runtime::TimePoint report_at = runtime::never;  ///< of a round that only reports the last commit
    runtime::Backoff retries{shortest_pause, longest_retry_pause};
    bool is_running = false;
    runtime::TimePoint began_at{};                     ///< of the last round
    runtime::TimePoint yields_since = runtime::never;  ///< while it runs and another table waits
    std::string flush_request{};                       ///< the last value of the setting
    bool wants_flush = false;
    std::string closure{};  ///< likewise the last value
    runtime::TimePoint reopen_at = runtime::never;
    SchemaWait schema_wait{};
    PendingCommit pending{};
    std::shared_ptr<std::atomic<bool>> should_yield = std::make_shared<std::atomic<bool>>();
    client::TableReport report{};
    std::int64_t copied_offsets = 0;
    std::uint64_t written_bytes = 0;

    runtime::TimePoint due_at() const {
        if (is_running) return runtime::never;
        return std::min({round_at, report_at, wants_flush ? began_at : runtime::never});
    }
};

class BrokerTables final : public background::Service {
 public:
    BrokerTables(runtime::Shard& shard, node::Node& node, api::ApiServices& apis, Options options)
        : shard_(shard), node_(node), options_(std::move(options)), guard_(shard, node) {
        apis.set_tables(guard_);
    }

    void start(runtime::Transport& local) override {
        local_ = &local;
        guard_.start(local);
        scheduler_.spawn(run());
    }

    background::StopRule stop_rule() const override { return {.hanging_part = "the tables"}; }

    runtime::Task<void> stop() override {
        scheduler_.stop();
        if (options_.catalog != nullptr) options_.catalog->cancel();
        co_await guard_.stop();
        if (thread_ != nullptr) co_await runtime::run_on(shard_, *thread_, [this] { return rounds().stop(); });
        if (holds_) co_await holds_->stop();
        co_await scheduler_.join();
        if (thread_ != nullptr) co_await runtime::call_on(shard_, *thread_, [this] { rounds_.reset(); });
    }

    runtime::Task<std::string> metrics() override {
        std::string out;
        if (written_.empty()) co_return out;
        constexpr std::string_view state = "moldau_table_state";
        metrics::write_header(out, state, metrics::Type::gauge, "1 for the state of a table that this broker writes.");
        for (const auto& [topic, each] : written_)
            metrics::write_sample(
                out, state, metrics::label("topic", topic) + "," + metrics::label("state", each->report.state), 1);
        const auto add = [&](std::string_view name, std::string_view help, std::int64_t (*value_of)(const Written&)) {
            metrics::write_header(out, name, name.ends_with("_total") ? metrics::Type::counter : metrics::Type::gauge,
                                  help);
            for (const auto& [topic, each] : written_)
                metrics::write_sample(out, name, metrics::label("topic", topic), value_of(*each));
        };
        add("moldau_table_copied_offsets_total", "Offsets by which this broker has advanced the table.",
            [](const Written& each) { return each.copied_offsets; });
        add("moldau_table_written_bytes_total", "Bytes of the data files that this broker has written.",
            [](const Written& each) { return static_cast<std::int64_t>(each.written_bytes); });
        add("moldau_table_bad_records", "Rows of the table that have an error instead of values.",
            [](const Written& each) { return each.report.bad_records; });
        add("moldau_table_inexact_records", "Rows of the table whose columns lack a part of their record.",
            [](const Written& each) { return each.report.inexact_records; });
        add("moldau_table_skipped_offsets", "Offsets that were deleted before the table read them.",
            [](const Written& each) { return each.report.skipped_offsets; });
        co_return out;
    }

 private:
    const metadata::Image& image() const { return *node_.view(shard_).image; }

    /// Requires: on `thread_`.
    Rounds& rounds() {
        if (!rounds_) rounds_ = std::make_unique<Rounds>(*thread_, node_.options(), *local_, options_);
        return *rounds_;
    }

    runtime::Task<void> run() {
        while (!scheduler_.is_stopped()) {
            if (configs_ != image().configs || brokers_ != image().brokers || topics_ != image().topics_by_name)
                follow_metadata();
            report_stalls();
            end_abandoned_closures();
            co_await scheduler_.wait(std::min(start_due_rounds(), shard_.now() + tick));
        }
    }

    void follow_metadata() {
        configs_ = image().configs;
        brokers_ = image().brokers;
        topics_ = image().topics_by_name;
        std::vector<metadata::Table> tables = metadata::list_tables(image());
        std::map<std::string, std::shared_ptr<Written>> written;
        for (const metadata::Table& table : tables) {
            if (metadata::table_writer_of(image(), table.topic_id) != node_.options().id) continue;
            const auto former = written_.find(table.topic);
            const bool is_same = former != written_.end() && former->second->table == table;
            written[table.topic] = is_same ? former->second : std::make_shared<Written>(table, shard_.now());
            follow_requests(*written[table.topic]);
        }
        for (const auto& [topic, former] : written_)
            if (!written.contains(topic) || written.at(topic) != former) *former->should_yield = true;
        written_ = std::move(written);
        if (!holds_ && !tables.empty()) holds_.emplace(shard_, node_, *local_);
        if (holds_) holds_->follow(std::move(tables));
    }

    void follow_requests(Written& written) const {
        const std::string_view closure = metadata::closure_of(image(), written.table.topic);
        if (std::exchange(written.closure, closure) != closure)
            written.reopen_at = closure.empty() ? runtime::never : shard_.now() + longest_closure;
        const std::string* request =
            image().find_config({metadata::ResourceType::topic, written.table.topic}, metadata::table_flush_key);
        if (request == nullptr || *request == written.flush_request) return;
        written.flush_request = *request;
        written.wants_flush = true;
    }

    void end_abandoned_closures() {
        for (const auto& [topic, each] : written_) {
            if (each->reopen_at > shard_.now()) continue;
            each->reopen_at = shard_.now() + reopening_timeout;
            scheduler_.spawn(reopen(topic));
        }
    }

    runtime::Task<void> reopen(std::string topic) {
        std::vector<std::string> topics{topic};
        const auto failures = co_await api::set_closure(node_, shard_, std::move(topics), "", reopening_timeout);
        log::warn("the deletion of topic {} was not finished; {}", topic,
                  failures.empty() ? "it takes writes again" : "it takes no writes: " + failures.begin()->second);
    }

    void report_stalls() {
        for (const auto& [topic, each] : written_) {
            if (!each->is_running || shard_.now() - each->began_at < longest_round) continue;
            if (std::exchange(each->report.state, table_state::stalled) == table_state::stalled) continue;
            log::warn("table {} of topic {} is stalled: a call to its catalog or storage hangs", each->table.name,
                      topic);
        }
    }

    /// Returns whether another round may begin. Otherwise asks those in progress to end.
    bool make_room() {
        const auto hanging = static_cast<std::size_t>(std::ranges::count_if(
            running_, [this](const auto& each) { return each->yields_since <= shard_.now() - longest_yielding; }));
        if (running_.size() < options_.max_rounds + std::min<std::size_t>(hanging, max_hanging_rounds)) return true;
        for (const std::shared_ptr<Written>& each : running_) {
            *each->should_yield = true;
            each->yields_since = std::min(each->yields_since, shard_.now());
        }
        return false;
    }

    /// Returns when the next one is due.
    runtime::TimePoint start_due_rounds() {
        while (!written_.empty() && !node_.lacks_lease(shard_)) {
            const std::shared_ptr<Written> next =
                std::ranges::min_element(written_, {}, [](const auto& each) { return each.second->due_at(); })->second;
            if (next->due_at() > shard_.now()) return next->due_at();
            if (!make_room()) break;
            next->is_running = true;
            next->began_at = shard_.now();
            *next->should_yield = false;
            next->yields_since = runtime::never;
            running_.push_back(next);
            scheduler_.spawn(run_round(next));
        }
        return runtime::never;
    }

    std::optional<Error> find_obstacle() const {
        if (Result<> checked = metadata::check_table_catalogs(image()); !checked) return std::move(checked).error();
        if (options_.catalog != nullptr) return std::nullopt;
        return Error{Errc::io, "no broker with a catalog is running; start one"};
    }

    runtime::Task<void> run_round(std::shared_ptr<Written> written) {
        if (scheduler_.is_stopped()) co_return;
        if (thread_ == nullptr) thread_ = &options_.start_thread();
        const bool only_reports = !std::exchange(written->wants_flush, false) && written->began_at < written->round_at;
        RoundOrder order{written->table,
                         node_.options().id,
                         only_reports,
                         find_obstacle(),
                         std::move(written->pending),
                         written->should_yield,
                         std::move(written->schema_wait)};
        RoundResult result = co_await runtime::run_on(shard_, *thread_, [&] { return rounds().run(std::move(order)); });
        std::erase(running_, written);
        written->is_running = false;
        if (scheduler_.is_stopped()) co_return;
        if (!only_reports) written->round_at = written->began_at + written->table.interval;
        take_result(*written, std::move(result));
        scheduler_.wake();
    }

    void take_result(Written& written, RoundResult result) {
        const client::TableReport& report = result.report;
        const bool has_failed = report.state != table_state::running;
        if (has_failed && report.reason != written.report.reason) {
            log::warn("table {} of topic {} is {}: {}", written.table.name, written.table.topic, report.state,
                      report.reason);
        } else if (!has_failed && report.state != written.report.state) {
            log::info("this broker writes table {} of topic {}", written.table.name, written.table.topic);
        }
        const runtime::TimePoint soon =
            shard_.now() + std::min<runtime::Duration>(written.table.interval, shortest_pause);
        if (has_failed) {
            written.round_at = shard_.now() + written.retries.next();
        } else if (result.has_more) {
            written.round_at = soon;
        }
        if (!has_failed) written.retries.reset();
        written.report_at = result.has_committed && !has_failed ? soon : runtime::never;
        written.copied_offsets += result.copied_offsets;
        written.written_bytes += result.written_bytes;
        written.pending = std::move(result.pending);
        written.schema_wait = std::move(result.schema_wait);
        written.report = std::move(result.report);
    }

    runtime::Shard& shard_;
    node::Node& node_;
    const Options options_;
    Guard guard_;
    runtime::Transport* local_ = nullptr;
    decltype(metadata::Image::configs) configs_;               ///< as last followed
    decltype(metadata::Image::brokers) brokers_;               ///< likewise
    decltype(metadata::Image::topics_by_name) topics_;         ///< likewise
    std::map<std::string, std::shared_ptr<Written>> written_;  ///< by topic
    std::vector<std::shared_ptr<Written>> running_;            ///< also those that this broker no longer writes
    std::optional<Holds> holds_;                               ///< from the first table on
    runtime::Shard* thread_ = nullptr;
    std::unique_ptr<Rounds> rounds_;  ///< belongs to `thread_`
    background::Scheduler scheduler_{shard_};
};

}  // namespace

std::unique_ptr<background::Service> make_tables(runtime::Shard& shard, node::Node& node, api::ApiServices& apis,
                                                 Options options) {
    return std::make_unique<BrokerTables>(shard, node, apis, std::move(options));
}

}  // namespace moldau::tables
