#include <moldau/background/duty.h>
#include <moldau/base/log.h>
#include <moldau/metadata/enforced_settings.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/mirror/mirrors.h>

#include "fetch/copier.h"
#include "metrics.h"
#include "source_watch.h"
#include "sync/check.h"
#include "sync/preview.h"
#include "sync/synchronizer.h"

namespace moldau::mirror {
namespace {

using metadata::MirrorState;
using protocol::ErrorCode;
using protocol::MirrorAction;
using runtime::Task;
using Response = protocol::DescribeMirrorsResponse;
using Definitions = std::map<std::string, metadata::MirrorSettings>;

/// A report stays small although one cause may concern every group.
constexpr std::size_t max_reported_problems = 1000;

bool fetches(MirrorState state) {
    return state == MirrorState::mirroring || state == MirrorState::restoring;
}

ErrorCode error_code_of(client::FailureKind kind) {
    if (kind == client::FailureKind::invalid) return ErrorCode::invalid_config;
    if (kind == client::FailureKind::denied) return ErrorCode::sasl_authentication_failed;
    return ErrorCode::broker_not_available;
}

/// The mirrors of one shard. Used on it alone.
class ShardMirrors {
 public:
    ShardMirrors(const runtime::World& world, runtime::Shard& shard, node::Node& node, const MirrorOptions& options,
                 const KnownBrokers& known)
        : sessions(world, shard, node, options, known), tasks(shard), node_(node) {}

    void update(const Definitions& mirrors, const TrafficByMirror& traffic,
                const std::map<std::string, metadata::MirrorTopic>& topics, const node::View& view,
                runtime::Transport& local) {
        // For the mirrors whose ids may mean other schemas here: the topics that need no schemas.
        std::map<std::string, Patterns> without_schemas;
        for (const auto& [name, settings] : mirrors)
            if (view.image->find_topic(metadata::registry_topic) && !copies_registry_topic(*view.image, name))
                without_schemas[name] = Patterns::compile(settings.schemas_exclude, "").value_or(Patterns());
        std::map<std::string, std::map<client::TopicPartition, Copier::Wanted>> wanted;
        for (const auto& [name, mirror] : topics) {
            if (!fetches(mirror.state) || !mirrors.contains(mirror.mirror)) continue;
            const metadata::TopicPtr topic = view.image->find_topic(std::string_view(name));
            const auto exempt = without_schemas.find(mirror.mirror);
            const CopyGuards guards{metadata::is_protected(*view.image, name),
                                    exempt != without_schemas.end() && !exempt->second.match(name)};
            for (const auto& [index, partition] : topic->partitions) {
                if (partition.leader != node_.options().id) continue;
                const auto* open = view.partitions.find(std::pair(topic->id, index));
                if (open != nullptr && &(*open)->shard() == &sessions.shard())
                    wanted[mirror.mirror].try_emplace({name, index.value()}, *open, partition.leader_epoch, mirror,
                                                      guards);
            }
        }
        std::erase_if(copiers_, [&wanted](const auto& each) {
            if (wanted.contains(each.first)) return false;
            each.second->close();
            return true;
        });
        for (auto& [name, partitions] : wanted) {
            std::shared_ptr<Copier>& copier = copiers_[name];
            if (!copier) copier = std::make_shared<Copier>(name, node_, sessions, local, tasks, traffic.at(name));
            copier->update(mirrors.at(name), std::move(partitions));
        }
    }

    /// Adds the partitions of this shard that this broker leads.
    void report(const node::View& view, Response::TopicReport& topic) const {
        const auto copier = copiers_.find(topic.mirror.str());
        const bool is_fetched = fetches(metadata::parse_mirror_state(topic.state).value_or(MirrorState::none));
        for (std::int32_t index = 0; std::cmp_less(index, topic.leader_epochs.size()); ++index) {
            const auto* open = view.partitions.find(std::pair(topic.topic_id, PartitionIndex(index)));
            if (open == nullptr || &(*open)->shard() != &sessions.shard()) continue;
            const auto position = (*open)->copying.mirror_position();
            if (!position) continue;
            Response::PartitionReport& partition = topic.partitions.emplace_back();
            partition.leader_epoch = position->leader_epoch;
            partition.log_start = position->log_start;
            partition.follower_start = position->follower_start;
            partition.log_end = position->log_end;
            partition.high_watermark = position->high_watermark;
            partition.replicated_end = position->replicated_end;
            partition.own_start = position->own_start;
            partition.open_transactions = position->open_transactions;
            partition.partition_index = PartitionIndex(index);
            partition.stable_end = (*open)->log().last_stable_offset(position->high_watermark);
            partition.size_bytes = static_cast<std::int64_t>((*open)->log().size_bytes());
            partition.phase = static_cast<std::int8_t>(is_fetched ? MirrorPhase::waiting : MirrorPhase::idle);
            Copy* copy = copier == copiers_.end() ? nullptr : copier->second->find({topic.name.str(), index});
            if (copy == nullptr || copy->partition != *open || copy->epoch != position->leader_epoch) continue;
            copy->lag.on_committed(position->high_watermark);
            partition.phase = static_cast<std::int8_t>(copy->phase);
            partition.source_end = copy->lag.source_end();
            partition.common_end = copy->common_end;
            partition.lag_ms = copy->lag.at(sessions.shard().now()) / std::chrono::milliseconds(1);
            partition.has_caught_up = copy->lag.has_caught_up();
            partition.problem = protocol::error_text(copy->problem);
        }
    }

    Task<void> stop() {
        for (const auto& [name, copier] : std::exchange(copiers_, {})) copier->close();
        sessions.close();
        co_await tasks.close();
    }

    Sessions sessions;
    runtime::Gate tasks;

 private:
    node::Node& node_;
    std::map<std::string, std::shared_ptr<Copier>> copiers_;
};

class BrokerMirrors final : public background::Service, public node::MirrorPort {
 public:
    BrokerMirrors(const runtime::World& world, node::Node& node, MirrorOptions options)
        : first_(world.shard(0)), node_(node), options_(std::move(options)), updates_(first_) {
        for (runtime::Shard* shard : world.shards)
            shards_.push_back(std::make_unique<ShardMirrors>(world, *shard, node, options_, known_brokers_));
        watch_.emplace(node, world.disk, shards_.front()->sessions, known_brokers_);
        node.set_mirrors(*this);
    }

    void start(runtime::Transport& local) override {
        local_ = &local;
        on_views();
    }

    Task<void> stop() override {
        local_ = nullptr;
        co_await updates_.close();
        applied_ = {};
        for (const auto& [name, synchronizer] : std::exchange(synchronizers_, {})) synchronizer->close();
        for (const auto& each : shards_)
            co_await runtime::run_on(first_, each->sessions.shard(), [&each] { return each->stop(); });
        co_await watch_->join();
    }

    void on_views() override {
        if (is_outdated() && !std::exchange(is_updating_, true)) runtime::spawn(first_, update(updates_.enter()));
    }

    Task<Response> describe(runtime::Shard& home, const protocol::DescribeMirrorsRequest& request) override {
        return runtime::run_on(home, first_, [this, &request] { return serve(request); });
    }

    Task<std::string> metrics() override {
        if (traffic_.empty()) co_return std::string();
        const Response response = co_await report();
        co_return mirror_metrics(response, traffic_);
    }

 private:
    bool is_outdated() const {
        const node::View& view = node_.view(first_);
        if (local_ == nullptr || (traffic_.empty() && !metadata::has_mirrors(*view.image))) return false;
        return view.image != applied_.image || view.partitions != applied_.partitions;
    }

    Task<void> update(runtime::Gate::Hold hold) {
        while (hold && is_outdated()) {
            runtime::Transport& local = *local_;
            applied_ = {node_.view(first_).image, node_.view(first_).partitions, {}, {}};
            const Definitions mirrors = metadata::mirrors_of(*applied_.image);
            const auto topics = metadata::mirror_topics_of(*applied_.image);
            co_await watch_->update(mirrors);
            update_traffic(mirrors);
            update_synchronizers(mirrors);
            for (const auto& each : shards_)
                co_await runtime::call_on(first_, each->sessions.shard(),
                                          [&] { each->update(mirrors, traffic_, topics, applied_, local); });
        }
        if (traffic_.empty()) applied_ = {};
        is_updating_ = false;
    }

    void update_traffic(const Definitions& mirrors) {
        std::erase_if(traffic_, [&mirrors](const auto& each) { return !mirrors.contains(each.first); });
        for (const auto& [name, settings] : mirrors) {
            std::shared_ptr<MirrorTraffic>& traffic = traffic_[name];
            if (!traffic) traffic = std::make_shared<MirrorTraffic>();
            traffic->throttle.set_rate(settings.throttle_bytes);
        }
    }

    void update_synchronizers(const Definitions& mirrors) {
        const bool is_chosen = background::has_duty(*applied_.image, node_.options().id);
        std::erase_if(synchronizers_, [&](const auto& each) {
            if (is_chosen && mirrors.contains(each.first)) return false;
            each.second->close();
            return true;
        });
        if (!is_chosen) return;
        ShardMirrors& own = *shards_.front();
        for (const auto& [name, settings] : mirrors) {
            const auto [entry, is_new] = synchronizers_.try_emplace(name);
            if (is_new)
                entry->second =
                    std::make_shared<Synchronizer>(name, node_, own.sessions, *local_, options_.round_interval);
            entry->second->update(settings);
            if (!is_new) continue;
            log::info("mirror {}: this broker synchronises its topics and groups", name);
            runtime::spawn(first_, entry->second->run(entry->second, own.tasks.enter()));
        }
    }

    Task<Outcome<>> preview(const protocol::DescribeMirrorsRequest& request, Response& response) {
        if (local_ == nullptr)
            co_return client::failed(client::FailureKind::unreachable, "the broker is starting or stopping");
        Sessions& sessions = shards_.front()->sessions;
        const SessionPtr local = sessions.local(*local_);
        const std::shared_ptr<const metadata::Image> image = node_.view(first_).image;
        const PreviewSite here{*local, node_.config(*image)};
        co_return co_await check_source(sessions, image, request, response, &here);
    }

    Task<Response> serve(const protocol::DescribeMirrorsRequest& request) {
        Response response;
        Sessions& sessions = shards_.front()->sessions;
        Outcome<> outcome = client::failed(client::FailureKind::invalid, "the action is unknown");
        switch (static_cast<MirrorAction>(request.action)) {
            case MirrorAction::report:
                co_return co_await report();
            case MirrorAction::synchronize:
            case MirrorAction::define:
            case MirrorAction::compare_records:
                outcome = co_await serve_on_duty(request, response);
                break;
            case MirrorAction::check:
                outcome = co_await check_source(sessions, node_.view(first_).image, request, response);
                break;
            case MirrorAction::preview:
                outcome = co_await preview(request, response);
                break;
            case MirrorAction::source_ends:
                outcome = co_await list_source_ends(sessions, node_.view(first_).image, request.mirror.str(), response);
                break;
            default:
                break;
        }
        if (outcome) co_return response;
        response = {};
        response.error_code = error_code_of(outcome.error().code);
        response.error_message = protocol::error_text(outcome.error().message);
        co_return response;
    }

    std::shared_ptr<Synchronizer> find_synchronizer(const std::string& mirror) const {
        const auto found = synchronizers_.find(mirror);
        return found == synchronizers_.end() ? nullptr : found->second;
    }

    /// Serves the actions that need the mirror's synchronizer. Other brokers respond with NOT_COORDINATOR.
    Task<Outcome<>> serve_on_duty(const protocol::DescribeMirrorsRequest& request, Response& response) {
        const std::string mirror = request.mirror.str();
        const std::shared_ptr<Synchronizer> synchronizer = find_synchronizer(mirror);
        response.error_code = ErrorCode::not_coordinator;
        if (!synchronizer) co_return Outcome<>();
        const auto action = static_cast<MirrorAction>(request.action);
        std::vector<std::string> topics;
        topics.reserve(request.topics.size());
        for (const protocol::Text& name : request.topics) topics.push_back(name.str());
        Response::MirrorReport report;
        std::vector<client::RoundProblem> problems;
        if (action == MirrorAction::compare_records) {
            MOLDAU_CO_TRY(progress, co_await synchronizer->compare_records(std::move(topics), request.comparison));
            response.comparison = progress.comparison;
            response.compared_offsets = progress.compared_offsets;
            problems = std::move(progress.differences);
        } else if (action == MirrorAction::synchronize && !topics.empty()) {
            const runtime::Gate::Hold hold = shards_.front()->tasks.enter();
            if (!hold) co_return Outcome<>();
            std::set<std::string> names(topics.begin(), topics.end());
            problems = co_await synchronizer->copy_schemas(std::move(names));
            report.taken_schema_ids = synchronizer->taken_schema_ids();
        } else {
            const bool is_complete = co_await synchronizer->complete_round(action == MirrorAction::define);
            if (!is_complete) co_return Outcome<>();
            report = report_of(mirror, *node_.view(first_).image, synchronizer.get());
        }
        for (const auto& [kind, subject, message] : problems)
            report.problems.push_back({kind, subject, protocol::error_text(message)});
        response.mirrors.push_back(std::move(report));
        response.error_code = ErrorCode::none;
        co_return Outcome<>();
    }

    static Response::MirrorReport report_of(const std::string& name, const metadata::Image& image,
                                            const Synchronizer* synchronizer) {
        Response::MirrorReport report;
        report.name = name;
        for (const auto& [key, value] : metadata::stored_mirror_settings(image, name))
            report.settings.push_back({key, value});
        if (synchronizer == nullptr) return report;
        report.round_age_ms = synchronizer->age() / std::chrono::milliseconds(1);
        report.compares_logs = true;  // the commands of 0.6 require it
        std::size_t of_groups = 0;
        for (const auto& [kind, subject, message] : synchronizer->problems())
            if (kind != client::round_problems::offsets || ++of_groups <= max_reported_problems)
                report.problems.push_back({kind, subject, protocol::error_text(message)});
        report.active_groups.assign(synchronizer->active_groups().begin(), synchronizer->active_groups().end());
        return report;
    }

    Task<Response> report() {
        const node::View view{node_.view(first_).image, node_.view(first_).partitions, {}, {}};
        Response response;
        response.metadata_offset = view.image->provenance.last_offset;
        for (const auto& [name, settings] : metadata::mirrors_of(*view.image))
            response.mirrors.push_back(report_of(name, *view.image, find_synchronizer(name).get()));
        for (const auto& [name, mirror] : metadata::mirror_topics_of(*view.image)) {
            const metadata::TopicPtr topic = view.image->find_topic(std::string_view(name));
            Response::TopicReport& entry = response.topics.emplace_back();
            entry.name = name;
            entry.topic_id = topic->id;
            entry.mirror = mirror.mirror;
            entry.state = protocol::Text::borrow(name_of(mirror.state));
            entry.source_id = mirror.source_id.value_or(TopicId());
            entry.was_writable = mirror.first_own_epoch.has_value();
            for (const auto& [index, partition] : topic->partitions)
                entry.leader_epochs.push_back(partition.leader_epoch);
        }
        if (response.topics.empty()) co_return response;
        for (const auto& each : shards_)
            co_await runtime::call_on(first_, each->sessions.shard(), [&] {
                for (Response::TopicReport& topic : response.topics) each->report(view, topic);
            });
        co_return response;
    }

    runtime::Shard& first_;
    node::Node& node_;
    const MirrorOptions options_;
    KnownBrokers known_brokers_;
    std::vector<std::unique_ptr<ShardMirrors>> shards_;
    std::optional<SourceWatch> watch_;
    runtime::Transport* local_ = nullptr;  ///< set between start() and stop()
    node::View applied_;                   ///< its image and partitions, by the last update()
    TrafficByMirror traffic_;              ///< of all mirrors
    std::map<std::string, std::shared_ptr<Synchronizer>> synchronizers_;
    bool is_updating_ = false;
    runtime::Gate updates_;
};

}  // namespace

std::unique_ptr<background::Service> make_mirrors(const runtime::World& world, node::Node& node,
                                                  MirrorOptions options) {
    return std::make_unique<BrokerMirrors>(world, node, std::move(options));
}

}  // namespace moldau::mirror
