#include <moldau/base/log.h>
#include <moldau/metadata/tiered_topics.h>
#include <moldau/protocol/messages/back_up_records.h>
#include <moldau/protocol/messages/describe_remote_logs.h>
#include <moldau/remote/remote_storage.h>
#include <moldau/runtime/holding.h>

#include "backup/backups.h"
#include "backup/packer.h"
#include "catalogue/remover.h"
#include "catalogue/sweeper.h"
#include "log/tiered_log.h"
#include "metrics.h"

namespace moldau::remote {
namespace {

using runtime::Task;
using tiering::PartitionKey;
using Response = protocol::DescribeRemoteLogsResponse;
using Replicas = std::map<PartitionKey, std::shared_ptr<replication::Partition>>;

/// One cause may concern every partition.
constexpr int max_warnings_a_minute = 10;
constexpr std::string_view delete_delay_key = "moldau.remote.delete.delay.ms";
constexpr std::string_view backup_interval_key = "moldau.remote.backup.interval.ms";
/// A new leader audits its copies within this time, if the shard has no other audits to do.
constexpr runtime::Duration longest_audit_pause = std::chrono::seconds(5);

/// The tiered replicas of one shard. Used on it alone.
class ShardLogs {
 public:
    ShardLogs(runtime::Shard& shard, runtime::Shard& first, node::Node& node, Feed& feed, StoreCheck& store_check,
              ReplicaSurvey& survey, Bucket& bucket, std::size_t cache_bytes)
        : downloads_(
              shard, bucket, cache_bytes,
              {.notify = [this](const PartitionKey& key) { with_log(key, [](TieredLog& log) { log.notify(); }); },
               .warn = [this](const std::string& line) { warn(line); }}),
          tools_{shard,  first,       node,
                 feed,   store_check, survey,
                 bucket, downloads_,  [this](const std::string& line) { warn(line); }},
          tasks_(shard) {}

    runtime::Shard& shard() const { return tools_.shard; }

    void update(const Replicas& replicas, const TierSettings& settings) {
        tools_.settings = settings;
        std::erase_if(logs_, [&replicas](const auto& each) {
            const auto wanted = replicas.find(each.first);
            if (wanted != replicas.end() && wanted->second == each.second->partition()) return false;
            each.second->close();
            return true;
        });
        for (const auto& [key, partition] : replicas) {
            if (&partition->shard() != &shard() || logs_.contains(key)) continue;
            const auto log = logs_[key] = std::make_shared<TieredLog>(tools_, key, partition);
            partition->tiering.set_remote(log);
            runtime::spawn(shard(), log->run(log, tasks_.enter()));
        }
        for (const auto& [key, log] : logs_) log->on_settings();
        if (!logs_.empty() && !std::exchange(is_auditing_, true)) audits_.spawn(audit());
    }

    void take(const PartitionKey& key, const CopiesSnapshot& snapshot) {
        with_log(key, [&snapshot](TieredLog& log) { log.take(snapshot); });
    }

    /// Returns the bytes of the cache.
    std::size_t report(LogReports& reports) const {
        for (const auto& [key, log] : logs_)
            if (log->partition()->is_open()) reports[log->partition()->log().name()] = log->report();
        return downloads_.used_bytes();
    }

    Task<void> stop() {
        for (const auto& [key, log] : std::exchange(logs_, {})) log->close();
        audits_.stop();
        co_await downloads_.close();
        co_await audits_.join();
        co_await tasks_.close();
    }

 private:
    /// Audits one log at a time, so that the requests of readers do not wait for thousands of listings.
    Task<void> audit() {
        while (!logs_.empty() && !audits_.is_stopped()) {
            std::vector<std::shared_ptr<TieredLog>> due;
            for (const auto& [key, log] : logs_)
                if (log->needs_audit()) due.push_back(log);
            for (; !due.empty(); due.pop_back()) {
                if (due.back()->needs_audit()) co_await due.back()->audit();
                co_await runtime::yield(shard());
            }
            co_await audits_.wait(shard().now() + std::min(tools_.settings.task_interval, longest_audit_pause));
        }
        is_auditing_ = false;
    }

    template <class Use>
    void with_log(const PartitionKey& key, Use use) {
        if (const auto found = logs_.find(key); found != logs_.end()) use(*found->second);
    }

    void warn(const std::string& line) {
        if (shard().now() >= next_minute_) {
            next_minute_ = shard().now() + std::chrono::minutes(1);
            warnings_ = 0;
        }
        if (++warnings_ <= max_warnings_a_minute) log::warn("{}", line);
    }

    Downloads downloads_;
    TierTools tools_;
    std::map<PartitionKey, std::shared_ptr<TieredLog>> logs_;
    runtime::TimePoint next_minute_ = runtime::TimePoint::min();
    int warnings_ = 0;
    runtime::Gate tasks_;
    bool is_auditing_ = false;
    background::Scheduler audits_{tools_.shard};
};

class BrokerStorage final : public background::Service, public node::RemotePort {
 public:
    BrokerStorage(const runtime::World& world, node::Node& node, RemoteOptions options)
        : world_(world),
          first_(world.shard(0)),
          node_(node),
          bucket_(world.disk, node.options().id, std::move(options)) {
        node.set_remote(*this);
    }

    void prepare() override {
        feed_.emplace(first_, node_,
                      Feed::Ports{.on_changes =
                                      [this](const std::set<PartitionKey>& keys) {
                                          publish(keys);
                                          on_catalogue();
                                      },
                                  .on_loading =
                                      [this] {
                                          publish_loading();
                                          store_check_->on_loading();
                                          on_catalogue();
                                      }});
        bucket_.set_locked_out(is_locked_out());
        store_check_.emplace(first_, node_, *feed_, bucket_, read_settings().task_interval);
        sweeper_.emplace(first_, *feed_, read_settings().task_interval);
        remover_.emplace(first_, *feed_, *store_check_, bucket_, read_settings().task_interval,
                         number(delete_delay_key));
        survey_.emplace(first_, node_);
        const auto cache_bytes = static_cast<std::size_t>(number("moldau.remote.cache.bytes"));
        for (runtime::Shard* shard : world_.shards)
            shards_.push_back(std::make_unique<ShardLogs>(*shard, first_, node_, *feed_, *store_check_, *survey_,
                                                          bucket_, cache_bytes / world_.partition_shards().size()));
        log::info("tiered storage uses {}", bucket_.options().store.name());
        is_running_ = true;
        on_views();
    }

    void start(runtime::Transport& local) override {
        MOLDAU_ASSERT(feed_.has_value());
        backups_.emplace(first_, node_, *feed_, bucket_, local, runtime::duration_of_ms(number(backup_interval_key)));
    }

    background::StopRule stop_rule() const override {
        return {.follows_leave = true, .hanging_part = "remote storage"};
    }

    Task<void> stop() override {
        if (!std::exchange(is_running_, false)) co_return;
        bucket_.cancel();
        // All parts close at once. Otherwise one that waits for a hung share would keep the later ones running.
        const auto close = [&](Task<void> part) {
            runtime::spawn(first_, runtime::run_holding(std::move(part), closing_parts_.enter()));
        };
        if (backups_) close(backups_->close());
        close(packer_.close());
        co_await updates_.close();
        applied_ = {};
        replicas_.clear();
        close(feed_->close());
        close(store_check_->close());
        close(sweeper_->close());
        close(remover_->close());
        close(survey_->close());
        for (const auto& each : shards_)
            close(runtime::run_on(first_, each->shard(), [&each] { return each->stop(); }));
        co_await closing_parts_.close();
    }

    void on_views() override {
        if (is_outdated() && !std::exchange(is_updating_, true)) runtime::spawn(first_, update(updates_.enter()));
    }

    Task<Response> describe(runtime::Shard& home) override {
        return runtime::run_on(home, first_, [this] { return describe_here(); });
    }

    Task<protocol::BackUpRecordsResponse> back_up(runtime::Shard& home,
                                                  const protocol::BackUpRecordsRequest& request) override {
        return runtime::run_on(home, first_, [this, &request] { return packer_.serve(request); });
    }

    Task<std::string> metrics() override {
        LogReports reports;
        const std::size_t cache_bytes = co_await collect(reports);
        co_return remote_metrics(reports, bucket_.traffic(), cache_bytes, remover_ ? remover_->pending_bytes() : 0,
                                 backups_ ? backups_->failing_for() : runtime::Duration(),
                                 backups_ ? backups_->last_round() : backup::RoundReport(), bucket_.is_locked_out());
    }

 private:
    /// Returns the bytes of the caches.
    Task<std::size_t> collect(LogReports& reports) {
        std::size_t cache_bytes = 0;
        for (const auto& each : shards_)
            cache_bytes += co_await runtime::call_on(first_, each->shard(), [&] { return each->report(reports); });
        co_return cache_bytes;
    }

    Task<Response> describe_here() {
        constexpr std::chrono::milliseconds unit(1);
        LogReports reports;
        co_await collect(reports);
        Response response;
        response.store_problem = protocol::error_text(bucket_.options().store.problem());
        response.is_locked_out = bucket_.is_locked_out();
        if (remover_) response.other_generation = remover_->other_generation();
        if (backups_) {
            response.backup_failing_ms = backups_->failing_for() / unit;
            response.backup_problem = protocol::error_text(backups_->problem());
            response.backup_obstacle = protocol::error_text(backups_->obstacle());
        }
        for (const auto& [name, report] : reports) {
            Response::ReplicaReport& replica = response.replicas.emplace_back();
            replica.topic = name.topic;
            replica.partition_index = name.partition;
            replica.is_leader = report.is_leader;
            replica.remote_bytes = static_cast<std::int64_t>(report.remote_bytes);
            replica.remote_segments = static_cast<std::int64_t>(report.remote_segments);
            replica.backlog_bytes = static_cast<std::int64_t>(report.backlog_bytes);
            replica.local_start = report.local_start;
            replica.copied_end = report.copied_end;
            replica.gap = report.gap;
            replica.failing_ms = report.failing_for / unit;
            replica.problem = protocol::error_text(report.problem);
            replica.may_release = report.may_release;
            replica.has_ended = report.has_ended;
            replica.ending_problem = protocol::error_text(report.ending_problem);
        }
        co_return response;
    }

    std::string setting(std::string_view key) const {
        return node_.config(*node_.view(first_).image).broker_value(key).value_or("");
    }
    bool is_locked_out() const { return metadata::find_lockout(*node_.view(first_).image) != nullptr; }
    std::int64_t number(std::string_view key) const { return metadata::parse_integer(setting(key)); }

    TierSettings read_settings() const {
        return {.task_interval = runtime::duration_of_ms(number("remote.log.manager.task.interval.ms")),
                .search_timeout = runtime::duration_of_ms(number("remote.list.offsets.request.timeout.ms")),
                .starts_at_last_copy = metadata::parse_boolean(setting("follower.fetch.last.tiered.offset.enable"))};
    }

    static constexpr runtime::Chore finding_tiered_topics{"finding tiered topics", std::chrono::microseconds(2)};

    bool is_outdated() const {
        const node::View& view = node_.view(first_);
        return is_running_ &&
               (view.partitions != applied_.partitions || view.image->configs != applied_.image->configs ||
                view.image->topics_by_name != applied_.image->topics_by_name || has_new_topics() ||
                has_state_to_back_up(*view.image) != has_state_to_back_up(*applied_.image));
    }
    bool has_new_topics() const { return feed_->recorded_topics().size() != recorded_topics_; }

    void on_catalogue() {
        remover_->wake();
        // An update must not run inside the feed.
        if (has_new_topics()) first_.post([this] { on_views(); });
    }

    Task<void> update(runtime::Gate::Hold hold) {
        while (hold && is_outdated()) {
            const node::View before =
                std::exchange(applied_, {node_.view(first_).image, node_.view(first_).partitions, {}, {}});
            for (const auto& [name, topic] : before.image->topics_by_name) {
                if (first_.charge(finding_tiered_topics)) co_await runtime::next_slice(first_);
                if (!applied_.image->find_topic(topic->id)) sweeper_->on_deleted(topic->id);
            }
            if (backups_ && metadata::have_settings_changed(*before.image, *applied_.image))
                backups_->on_topics_changed();
            bucket_.traffic().uploads.set_rate(number("remote.log.manager.copy.max.bytes.per.second"));
            bucket_.traffic().downloads.set_rate(number("remote.log.manager.fetch.max.bytes.per.second"));
            bucket_.set_locked_out(is_locked_out());
            remover_->set_delay(number(delete_delay_key));
            recorded_topics_ = feed_->recorded_topics().size();
            const auto [replicas, has_tiered] = co_await list_replicas();
            const TierSettings settings = read_settings();
            for (const auto& each : shards_)
                co_await runtime::call_on(first_, each->shard(), [&] { each->update(replicas, settings); });
            std::erase_if(loaded_, [&](const PartitionKey& key) {
                return !replicas.contains(key) || replicas.at(key) != replicas_.at(key);
            });
            replicas_ = replicas;
            // The id of the catalogue's topic names the folder of the backups.
            const bool writes_backups = number(backup_interval_key) > 0 && has_state_to_back_up(*applied_.image);
            feed_->on_views(has_tiered || writes_backups || backs_up_records(node_, *applied_.image));
            publish_loading();
        }
        is_updating_ = false;
    }

    /// Returns the replicas that may have copies, and whether one of them is tiered.
    Task<std::pair<Replicas, bool>> list_replicas() const {
        Replicas replicas;
        bool has_tiered = false;
        const metadata::Image& image = *applied_.image;
        for (const auto& [name, topic] : image.topics_by_name) {
            if (first_.charge(finding_tiered_topics)) co_await runtime::next_slice(first_);
            const bool is_tiered = metadata::is_tiered(image, name);
            if (!is_tiered && !feed_->recorded_topics().contains(topic->id) &&
                !image.find_config({metadata::ResourceType::topic, name}, "remote.log.delete.on.disable"))
                continue;
            for (const auto& [index, partition] : topic->partitions) {
                if (first_.charge(finding_tiered_topics)) co_await runtime::next_slice(first_);
                const auto* open = applied_.partitions.find(std::pair(topic->id, index));
                if (open == nullptr) continue;
                replicas[{topic->id, index}] = *open;
                has_tiered = has_tiered || is_tiered;
            }
        }
        co_return std::pair(std::move(replicas), has_tiered);
    }

    void publish(const std::set<PartitionKey>& keys) {
        for (const PartitionKey& key : keys) {
            const auto replica = replicas_.find(key);
            if (replica == replicas_.end()) continue;
            ShardLogs& logs = *shards_.at(replica->second->shard().index());
            logs.shard().post([&logs, key, snapshot = feed_->snapshot_of(key)] { logs.take(key, snapshot); });
        }
    }

    /// Publishes the copies of the replicas for which the catalogue has become loaded, or is loading again.
    void publish_loading() {
        std::set<PartitionKey> keys;
        for (const auto& [key, partition] : replicas_)
            if (feed_->is_loaded(key) ? loaded_.insert(key).second : loaded_.erase(key) > 0) keys.insert(key);
        publish(keys);
    }

    const runtime::World world_;
    runtime::Shard& first_;
    node::Node& node_;
    Bucket bucket_;
    Packer packer_{first_, node_, bucket_};
    std::optional<Feed> feed_;
    std::optional<StoreCheck> store_check_;
    std::optional<Sweeper> sweeper_;
    std::optional<Remover> remover_;
    std::optional<ReplicaSurvey> survey_;
    std::optional<Backups> backups_;
    std::vector<std::unique_ptr<ShardLogs>> shards_;
    node::View applied_;               ///< its image and partitions, by the last update()
    Replicas replicas_;                ///< each has a TieredLog
    std::set<PartitionKey> loaded_;    ///< those of them that have got their copies
    std::size_t recorded_topics_ = 0;  ///< of the feed, at the last update()
    bool is_running_ = false;
    bool is_updating_ = false;
    runtime::Gate updates_{first_};
    runtime::Gate closing_parts_{first_};  // not in stop(), whose frame may be destroyed before theirs
};

}  // namespace

std::unique_ptr<background::Service> make_remote_storage(const runtime::World& world, node::Node& node,
                                                         RemoteOptions options) {
    return std::make_unique<BrokerStorage>(world, node, std::move(options));
}

}  // namespace moldau::remote
