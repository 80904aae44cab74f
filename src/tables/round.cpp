#include "round.h"

#include <moldau/background/duty.h>
#include <moldau/base/log.h>
#include <moldau/client/offsets.h>
#include <moldau/client/single_partition.h>

#include "reading.h"
#include "take_over.h"

namespace moldau::tables {

using client::Outcome;
using runtime::Task;

namespace {

constexpr runtime::Duration request_timeout = std::chrono::seconds(10);
/// Of a round, from its first records on.
constexpr runtime::Duration longest_reading = std::chrono::minutes(1);
constexpr runtime::Duration longest_reading_beside_others = std::chrono::seconds(5);

lake::TableShape shape_of(const metadata::TableOptions& options) {
    return {options.key_mode != "bytes", options.has_lower_case_names, options.partition_transform,
            options.partition_column, options.properties};
}

bool needs_operator(const Error& error) {
    return error.code == Errc::unsupported || error.code == Errc::invalid || error.code == Errc::denied;
}

}  // namespace

class Round {
 public:
    Round(Rounds& rounds, RoundOrder order)
        : rounds_(rounds),
          shard_(rounds.shard_),
          order_(std::move(order)),
          table_(order_.table),
          client_(shard_, rounds.node_, rounds.local_, "moldau-table", request_timeout) {}

    Task<RoundResult> run() {
        client::GroupClient groups(client_.session, [](const std::string&) {});
        client::TableReport& report = result_.report;
        const auto former = co_await client::fetch_table_report(groups, table_);
        if (former) {
            report = *former;
            report.has_tried_resuming = table_.resumes;
            // The evidence of a divergence may be deleted later, so the pause lasts.
            if (!report.has_diverged) set_state(co_await advance());
            // Partition 0 holds the report.
            report.offsets.try_emplace(0, 0);
            report.writer = order_.broker;
            report.time = shard_.clock().wall_time();
            const Outcome<> stored = co_await client::store_table_report(groups, table_, report);
            if (!stored && report.reason.empty()) set_state(cluster_error(stored.error()));
        } else {
            set_state(cluster_error(former.error()));
        }
        result_.pending = std::move(order_.pending);
        result_.schema_wait = std::move(order_.schema_wait);
        client_.session.close();
        co_return std::move(result_);
    }

    void stop() {
        client_.session.close();
        if (consumer_ != nullptr) consumer_->stop();
    }

 private:
    template <class Call>
    auto on_worker(Call call) {
        return runtime::run_on_worker(rounds_.options_.workers, shard_, std::move(call));
    }

    Task<Result<>> advance() {
        if (order_.obstacle) co_return std::unexpected(*order_.obstacle);
        if (order_.pending.writer) {
            work_ = std::move(order_.pending);
            if (Result<> committed = co_await commit(); !committed) co_return committed;
        }
        if (table_.resumes)
            if (Result<> taken = co_await take_over(client_.session, table_, rounds_.options_, consumer_); !taken)
                co_return taken;
        if (Result<> opened = co_await on_worker([this] { return open_table(); }); !opened) co_return opened;
        // The report has the offsets as loaded, not as committed: a faulty catalog may accept two commits and keep the
        // other one.
        client::TableReport& report = result_.report;
        report.uuid = work_.writer->uuid();
        report.location = work_.writer->location();
        report.offsets = work_.progress.offsets;
        report.bad_records = work_.progress.bad_records;
        report.last_bad_records = work_.progress.last_bad_records;
        report.inexact_records = work_.progress.inexact_records;
        report.skipped_offsets = work_.progress.skipped_offsets;
        report.last_gap = work_.progress.last_gap;
        // Until its first row a table has no columns of records.
        report.lacks_partition_column =
            work_.writer->lacks_partition_column() &&
            std::ranges::any_of(report.offsets, [](const auto& each) { return each.second > Offset(0); });
        if (order_.only_reports) co_return Result<>();
        const Result<> copied = co_await copy();
        // The rows before a failure are committed too.
        Result<> committed;
        if (!rounds_.is_stopped_) committed = co_await commit();
        co_return copied ? committed : copied;
    }

    /// Retention has gone on for the table of the last report, so no other one may take its place unnoticed.
    Result<> open_table() {
        const Options& options = rounds_.options_;
        MOLDAU_ASSERT(options.catalog != nullptr);
        const client::TableReport& former = result_.report;
        const bool must_exist = !former.uuid.empty();
        lake::Surroundings surroundings = options.surroundings;
        surroundings.is_stopped = [&is_stopped = rounds_.is_stopped_] { return is_stopped.load(); };
        auto opened = lake::TableWriter::open(*options.catalog, table_.name, table_.topic_id.to_string(),
                                              std::move(surroundings), must_exist, shape_of(table_.options));
        if (must_exist && (opened ? (*opened)->uuid() != former.uuid : opened.error().code == Errc::not_found))
            return fail(Errc::unsupported,
                        fmt::format("{} no longer has the table that was at {}. Bring it back, or correct the settings "
                                    "of broker {}. To begin again with the records that the topic still has, run "
                                    "'moldau group delete {}{}'",
                                    options.catalog->name(), former.location, order_.broker,
                                    metadata::table_group_prefix, table_.topic));
        if (!opened) return std::unexpected(std::move(opened).error());
        work_.writer = std::move(*opened);
        work_.progress = work_.writer->progress();
        return {};
    }

    /// A diverged log has other records than the table before its offsets, and a new table will need them.
    void hold_all_records() {
        result_.report.has_diverged = true;
        for (auto& [index, offset] : result_.report.offsets) offset = Offset(0);
    }

    /// Also on a worker.
    bool has_time() const {
        const runtime::Duration limit = *order_.should_yield ? longest_reading_beside_others : longest_reading;
        return !rounds_.is_stopped_ && (!reading_since_ || shard_.now() - *reading_since_ < limit);
    }

    Task<Result<>> copy() {
        const auto indexes = co_await client::find_partition_indexes(client_.session, table_.topic, std::nullopt);
        if (!indexes) co_return cluster_error(indexes.error());
        if (client_.session.topic(table_.topic)->id != table_.topic_id)
            co_return fail(Errc::io, "the topic was created again");
        client::Outage outage(shard_);
        const auto starts = co_await client::list_offsets(client_.session, table_.topic, *indexes,
                                                          client::earliest_offset, false, outage);
        if (!starts) co_return cluster_error(starts.error());
        const auto ends =
            co_await client::list_offsets(client_.session, table_.topic, *indexes, client::latest_offset, true, outage);
        if (!ends) co_return cluster_error(ends.error());

        lake::Progress& progress = work_.progress;
        if (progress.offsets.empty()) progress.offsets = *starts;
        Offsets positions;
        for (const auto& [index, start] : *starts) {
            const Offset next = progress.offsets.try_emplace(index, 0).first->second;
            if (next > ends->at(index)) {
                hold_all_records();
                co_return divergence_of(index, next);
            }
            skip_deleted(progress, index, start);
            // The last copied batch is read again, to see whether the log still has it.
            if (std::max(next, start) < ends->at(index)) positions[index] = std::max(next - 1, start);
        }
        if (positions.empty()) co_return Result<>();

        const auto session = client_.session.another();
        if (const auto known = co_await session->refresh(std::vector{table_.topic}); !known)
            co_return cluster_error(known.error());
        if (session->topic(table_.topic) == nullptr || session->topic(table_.topic)->id != table_.topic_id)
            co_return fail(Errc::io, "the topic was created again");
        client::Consumer consumer(
            *session, {.topic = table_.topic, .read_committed = true, .max_bytes = max_fetch_bytes}, positions, *ends);
        SchemaWait& wait = order_.schema_wait;
        if (wait.since && shard_.now() - *wait.since >= table_.schema_wait) wait = {.waited_for = std::move(wait.ends)};
        consumer_ = &consumer;
        const Result<> read = co_await read_all();
        if (!read && read.error().code == Errc::would_block && !wait.since)
            wait = {shard_.now(), *ends, std::move(wait.waited_for)};
        consumer_ = nullptr;
        co_await consumer.finish();
        result_.has_more = std::ranges::any_of(
            *ends, [&progress](const auto& end) { return progress.offsets.at(end.first) < end.second; });
        co_return read;
    }

    /// The round's ends are fixed by now, so none of its records has a later schema.
    Task<Result<NewestSchemas>> find_newest_schemas() {
        NewestSchemas newest;
        for (const bool is_key : {false, true}) {
            if (!table_.options.uses_latest_schema || (is_key ? table_.options.key_mode : table_.mode) != "schema")
                continue;
            std::vector<registry::VersionOfSubject>& versions = is_key ? newest.key : newest.value;
            std::vector<registry::VersionOfSubject> deleted;
            for (const std::string& topic : {table_.topic, table_.former_topic}) {
                if (topic.empty() || rounds_.is_stopped_) continue;
                const std::string subject = topic + (is_key ? "-key" : "-value");
                auto found = co_await rounds_.schemas().find_versions(table_.context, subject);
                if (!found) co_return fail(Errc::io, "the schemas cannot be read: " + found.error().message);
                for (registry::VersionOfSubject& each : *found)
                    (each.is_deleted ? deleted : versions).push_back(std::move(each));
            }
            if (rounds_.is_stopped_) co_return fail(Errc::closed, "the broker stops");
            if (!versions.empty()) std::ranges::move(deleted, std::back_inserter(versions));
        }
        co_return newest;
    }

    Task<Result<>> read_all() {
        const Result<NewestSchemas> newest = co_await find_newest_schemas();
        if (!newest) co_return std::unexpected(newest.error());
        Converter converter(table_, *work_.writer, work_.progress, order_.schema_wait.waited_for, *newest,
                            [this] { return has_time(); });
        std::string notice = "no records arrive; see 'moldau cluster health'";
        consumer_->on_notice([&notice](const std::string& line) { notice = line; });
        Result<> read;
        bool is_silent = false;
        while (read && !converter.is_out_of_time() && has_time()) {
            const auto timer = shard_.timers().add(shard_.now() + longest_silence, [&] {
                is_silent = true;
                consumer_->stop();
            });
            const auto fetched = co_await consumer_->next();
            shard_.timers().cancel(timer);
            if (!fetched) read = cluster_error(fetched.error());
            if (!fetched || !*fetched) break;
            reading_since_ = reading_since_.value_or(shard_.now());
            read = co_await convert(converter, **fetched);
        }
        if (converter.has_diverged()) hold_all_records();
        if (!converter.last_bad_record().empty()) result_.report.last_bad_record = converter.last_bad_record();
        consumer_->on_notice([](const std::string&) {});
        co_return read&& is_silent ? fail(Errc::timed_out, notice) : read;
    }

    Task<Result<>> convert(Converter& converter, const client::Fetched& fetched) {
        registry::Listing listing;
        for (std::span<const client::FetchedPartition> rest = fetched.partitions; !rest.empty();) {
            const auto unknown = co_await on_worker([&]() -> Result<std::vector<schema::SchemaId>> {
                for (; !rest.empty(); rest = rest.subspan(1))
                    if (auto ids = converter.add(rest.front(), listing); !ids || !ids->empty()) return ids;
                return {};
            });
            if (!unknown) co_return std::unexpected(unknown.error());
            if (unknown->empty()) break;
            if (rounds_.is_stopped_) co_return fail(Errc::closed, "the broker stops");
            // A schema that was just registered must not make a bad row, so the look-up needs proof.
            auto found = co_await rounds_.schemas().find_first(table_.context, *unknown);
            if (!found) co_return fail(Errc::io, "the schemas cannot be read: " + found.error().message);
            listing = std::move(*found);
        }
        co_return Result<>();
    }

    Task<Result<>> commit() {
        const lake::Progress before = work_.writer->progress();
        const Result<lake::Commit> done = co_await on_worker([this] { return work_.writer->commit(work_.progress); });
        if (!done) {
            // Each table of a catalog that is down would hold its metadata. Without it the files are uploaded again.
            const lake::MemoryBudget& memory = *rounds_.options_.surroundings.memory;
            if (memory.used_bytes() < memory.limit_bytes() / 2) order_.pending = std::move(work_);
            co_return std::unexpected(done.error());
        }
        if (done->upkeep_failure)
            log::warn("table {}: its old snapshots stay for now: {}", table_.name, done->upkeep_failure->message);
        result_.written_bytes += work_.writer->written_bytes();
        if (done->outcome != lake::Commit::Outcome::committed) {
            result_.has_more = true;
            co_return Result<>();
        }
        result_.has_committed = work_.progress != before;
        for (const auto& [index, next] : work_.progress.offsets)
            result_.copied_offsets += next - (before.offsets.contains(index) ? before.offsets.at(index) : Offset(0));
        if (work_.progress.skipped_offsets > before.skipped_offsets)
            log::warn("table {}: lacks the {} of topic {}, which were deleted before it read them", table_.name,
                      work_.progress.last_gap, table_.topic);
        co_return Result<>();
    }

    void set_state(const Result<>& outcome) {
        namespace state = client::table_state;
        result_.report.state = outcome                           ? state::running
                               : needs_operator(outcome.error()) ? state::paused
                                                                 : state::failing;
        result_.report.reason = outcome ? "" : outcome.error().message;
    }

    Rounds& rounds_;
    runtime::Shard& shard_;
    RoundOrder order_;
    const metadata::Table& table_;
    PendingCommit work_;
    background::OwnClient client_;
    client::Consumer* consumer_ = nullptr;  ///< while it reads
    std::optional<runtime::TimePoint> reading_since_;
    RoundResult result_;
};

Rounds::Rounds(runtime::Shard& shard, const node::NodeOptions& node, runtime::Transport& local, const Options& options)
    : shard_(shard), options_(options), node_(node), local_(local) {}

Task<RoundResult> Rounds::run(RoundOrder order) {
    if (is_stopped_) co_return RoundResult();
    Round round(*this, std::move(order));
    running_.push_back(&round);
    RoundResult result = co_await round.run();
    std::erase(running_, &round);
    co_return result;
}

Task<void> Rounds::stop() {
    is_stopped_ = true;
    for (Round* round : std::vector(running_)) round->stop();
    if (schemas_) co_await schemas_->stop();
}

registry::Directory& Rounds::schemas() {
    MOLDAU_ASSERT(!is_stopped_);
    if (!schemas_)
        schemas_ =
            registry::make_directory(shard_, local_, {background::own_endpoint(node_), node_.broker_credentials});
    return *schemas_;
}

}  // namespace moldau::tables
