#include <array>
#include <deque>

#include <fmt/ranges.h>

#include <moldau/api/balance_port.h>
#include <moldau/background/duty.h>
#include <moldau/background/scheduler.h>
#include <moldau/balance/balancer.h>
#include <moldau/base/log.h>
#include <moldau/client/admin/cluster_layout.h>
#include <moldau/client/admin/disk_moves.h>
#include <moldau/client/admin/move_requests.h>
#include <moldau/client/admin/throttle.h>
#include <moldau/metadata/node_kind.h>
#include <moldau/metrics/text_format.h>
#include <moldau/runtime/all.h>

#include "core/policy.h"

namespace moldau::balance {
namespace {

using client::Outcome;
using runtime::Task;

constexpr runtime::Duration tick = std::chrono::seconds(1);
constexpr runtime::Duration request_timeout = std::chrono::seconds(10);
/// The machine of a fenced broker may be gone.
constexpr runtime::Duration fenced_broker_timeout = std::chrono::seconds(2);
constexpr std::size_t max_remembered_actions = 50;
constexpr std::array state_names{"off", "paused", "waiting", "moving", "blocked", "balanced"};
constexpr std::array cause_names{"lost_broker", "full_disk", "racks", "replicas", "leaders", "traffic"};

Settings read_settings(const metadata::ConfigView& config) {
    const auto flag = [&](std::string_view key) {
        return metadata::parse_boolean(config.broker_value(key).value_or(""));
    };
    const auto number = [&](std::string_view key) {
        return metadata::parse_integer(config.broker_value(key).value_or(""));
    };
    const auto duration = [&](std::string_view key) {
        return std::min<runtime::Duration>(runtime::duration_of_ms(number(key)),
                                           std::chrono::years(1));  // sums must fit
    };
    const std::int64_t lost_ms = number("moldau.balance.lost.broker.ms");
    return {.is_enabled = flag("moldau.balance.enable"),
            .is_paused = flag("moldau.balance.paused"),
            .interval = duration("moldau.balance.interval.ms"),
            .settle_time = duration("moldau.balance.settle.ms"),
            .lost_after = lost_ms < 0 ? runtime::Duration(-1) : runtime::duration_of_ms(lost_ms),
            .bytes_per_second = std::min(number("moldau.balance.bytes.per.second"), std::int64_t{1} << 50),
            .max_moves = static_cast<std::size_t>(number("moldau.balance.max.moves")),
            .disk_percent = number("moldau.balance.disk.percent"),
            .delete_delay = duration("log.segment.delete.delay.ms")};
}

bool can_balance(const metadata::BrokerRegistration& broker) {
    return broker.active() && !metadata::runs_kafka(broker);
}

bool is_offline(const metadata::Image& image, const client::TopicPartition& name) {
    const metadata::Partition* partition = find_partition(image, name);
    return partition != nullptr && partition->leader == no_node;
}

Outcome<> first_failure(const Outcome<client::PartitionRefusals>& refusals) {
    using enum protocol::ErrorCode;
    if (!refusals) return std::unexpected(refusals.error());
    for (const auto& [name, refusal] : *refusals)
        if (refusal.error != election_not_needed && refusal.error != no_reassignment_in_progress &&
            refusal.error != unknown_topic_or_partition)
            return std::unexpected(refusal.failure);
    return {};
}

/// Returns whether the broker has responded.
Task<bool> add_fenced_disks(client::Session& session, NodeId broker, Survey& survey) {
    auto disks = co_await client::fetch_bootstrap_disks(session);
    if (disks) survey.fenced_disks[broker] = std::move(*disks);
    co_return disks.has_value();
}

class BrokerBalancer final : public background::Service, public api::BalancePort {
 public:
    BrokerBalancer(runtime::Shard& shard, node::Node& node) : shard_(shard), node_(node) {}

    void start(runtime::Transport& local) override {
        local_ = &local;
        scheduler_.spawn(run());
    }

    Task<void> stop() override {
        scheduler_.stop();
        if (term_) term_->close();
        co_await scheduler_.join();
    }

    Task<protocol::DescribeBalanceResponse> describe(runtime::Shard& home) override {
        return runtime::call_on(home, shard_, [this] {
            protocol::DescribeBalanceResponse response;
            if (!is_in_charge()) return response;
            response.state = protocol::Text::borrow(state_names.at(std::to_underlying(state_)));
            response.reason = protocol::error_text(reason_);
            for (const auto& [time, text] : actions_) response.actions.push_back({time, protocol::error_text(text)});
            return response;
        });
    }

    Task<std::string> metrics() override {
        std::string out;
        if (!term_) co_return out;
        constexpr std::string_view state = "moldau_balancer_state";
        metrics::write_header(out, state, metrics::Type::gauge, "1 for the state of the balancer.");
        for (std::size_t i = 0; i < state_names.size(); ++i)
            metrics::write_sample(out, state, metrics::label("state", state_names.at(i)),
                                  i == std::to_underlying(state_) ? 1 : 0);
        constexpr std::string_view moves = "moldau_balancer_moves_total";
        metrics::write_header(out, moves, metrics::Type::counter,
                              "Moves that the balancer has started, by their cause.");
        for (std::size_t i = 0; i < cause_names.size(); ++i)
            metrics::write_sample(out, moves, metrics::label("cause", cause_names.at(i)), started_.at(i));
        co_return out;
    }

 private:
    /// The time for which this broker balances.
    struct Term : background::OwnClient {
        using OwnClient::OwnClient;

        void close() {
            session.close();
            for (const auto& probe : probes) probe->close();
        }

        std::vector<std::unique_ptr<client::Session>> probes;  ///< to fenced brokers, during a survey
        Policy policy;
        runtime::TimePoint next_survey_at = runtime::TimePoint::min();
        client::Moves throttled;            ///< the last batch
        std::int64_t bytes_per_second = 0;  ///< of its throttle
        bool may_have_throttles = true;     ///< at first those of a predecessor
    };

    std::shared_ptr<const metadata::Image> image() const { return node_.view(shard_).image; }

    bool is_in_charge() const { return background::has_duty(*image(), node_.options().id, metadata::moldau_feature); }

    Task<void> run() {
        for (std::optional<decltype(metadata::Image::configs)> configs; !scheduler_.is_stopped();) {
            const bool has_changes = std::exchange(configs, image()->configs) != image()->configs;
            const Settings before =
                has_changes ? std::exchange(settings_, read_settings(node_.config(*image()))) : settings_;
            if (!is_in_charge() || (!settings_.is_enabled && !(term_ && term_->may_have_throttles))) {
                term_.reset();
                enter(State::off, "");
            } else if (node_.lacks_lease(shard_)) {
                if (term_) term_->next_survey_at = runtime::TimePoint::min();
                if (settings_.is_enabled) enter(State::waiting, "this broker has no contact with the controller");
            } else {
                co_await take_turn(settings_ != before);
            }
            co_await scheduler_.wait(shard_.now() + std::min(tick, settings_.interval));
        }
    }

    Task<void> take_turn(bool has_new_settings) {
        if (!term_)
            term_ = std::make_unique<Term>(shard_, node_.options(), *local_, "moldau-balancer", request_timeout);
        const bool has_other_brokers = std::exchange(brokers_, image()->brokers) != image()->brokers;
        const bool is_due = has_new_settings || has_other_brokers || shard_.now() >= term_->next_survey_at;
        if (!is_due && state_ != State::moving) co_return;
        std::optional<Survey> survey;
        Outcome<> surveyed;
        if (is_due) {
            surveyed = co_await take_survey(survey.emplace());
            if (!surveyed) survey.reset();
            term_->next_survey_at = shard_.now() + settings_.interval;
        }
        // The plan for 100,000 partitions takes a second.
        const Step step = co_await runtime::run_blocking(
            node_.disk(), shard_,
            [&, image = image(), now = shard_.now()] { return term_->policy.next(*image, survey, settings_, now); });
        if (step.needs_survey && surveyed) term_->next_survey_at = shard_.now();
        if (!step.needs_survey) enter(step.state, step.reason);
        Outcome<> done = surveyed;
        if (!step.needs_survey) done = co_await carry_out(step);
        if (done || scheduler_.is_stopped()) co_return;
        term_->policy.on_failure();
        enter(State::blocked, done.error().message);
    }

    Task<Outcome<>> take_survey(Survey& survey) {
        client::Session& session = term_->session;
        MOLDAU_CO_CHECK(co_await session.refresh(std::vector<std::string>()));
        MOLDAU_CO_TRY(disks, co_await client::fetch_disks(session));
        survey.disks = std::move(disks);
        protocol::DescribeBalanceRequest request;
        request.include_traffic = true;
        for (const auto& [id, broker] : brokers_) {
            if (!can_balance(broker) || !survey.disks.contains(id)) continue;
            MOLDAU_CO_TRY(answer, co_await session.call(request, {.node = id}));
            for (const auto& each : answer->traffic)
                survey.traffic[{each.topic.str(), each.partition_index.value()}] = {id, each.written_bytes,
                                                                                    each.read_bytes};
        }
        if (settings_.is_enabled && !scheduler_.is_stopped()) co_await probe_fenced_brokers(survey);
        co_return Outcome<>();
    }

    /// Metadata does not list fenced brokers, so each needs a session of its own.
    Task<void> probe_fenced_brokers(Survey& survey) {
        std::vector<Task<bool>> calls;
        for (const auto& [id, broker] : brokers_) {
            const metadata::Endpoint* endpoint = broker.find_endpoint(node_.options().inter_broker_listener);
            if (!broker.fenced || endpoint == nullptr) continue;
            const runtime::Endpoint address{endpoint->host, endpoint->port};
            term_->probes.push_back(term_->session.another({{address}, fenced_broker_timeout}));
            calls.push_back(add_fenced_disks(*term_->probes.back(), id, survey));
        }
        co_await runtime::all(shard_, std::move(calls));
        term_->probes.clear();
    }

    Task<Outcome<>> carry_out(const Step& step) {
        client::Session& session = term_->session;
        MOLDAU_CO_CHECK(first_failure(co_await change_moves(session, step.cancelled, client::MoveChange::cancel)));
        for (const auto& [name, move] : step.cancelled)
            note(
                fmt::format("cancels the move of {}, because it is stuck and a broker is lost or full", to_text(name)));
        MOLDAU_CO_CHECK(first_failure(co_await elect_leaders(session, step.elections, client::Election::preferred)));
        if (!step.started.is_empty()) co_return co_await start_moves(step);
        if (!step.is_copying && step.state == State::moving) co_return Outcome<>();
        if (!step.is_copying) co_return co_await remove_throttles();
        // The setting or the traffic may have changed.
        if (std::abs(step.bytes_per_second - term_->bytes_per_second) < settings_.bytes_per_second / 2)
            co_return Outcome<>();
        co_return co_await throttle(term_->throttled, step.bytes_per_second);
    }

    Task<Outcome<>> start_moves(const Step& step) {
        client::Session& session = term_->session;
        const Plan& batch = step.started;
        // This broker's metadata may lack a move that has just begun.
        MOLDAU_CO_TRY(running, co_await client::fetch_running_moves(session));
        if (std::ranges::any_of(running, [this](const auto& each) { return !is_offline(*image(), each.first); }))
            co_return client::failed(client::FailureKind::other, "other moves have begun");
        term_->may_have_throttles = true;
        MOLDAU_CO_CHECK(co_await throttle(batch.moves, step.bytes_per_second));
        MOLDAU_CO_CHECK(
            first_failure(co_await change_moves(session, batch.moves, client::MoveChange::start_with_same_factor)));
        for (const auto& [name, move] : batch.moves)
            note(move.added().empty()
                     ? fmt::format("lets broker {} lead {}, because {}", move.to.front(), to_text(name), batch.reason)
                     : fmt::format("moves {} from brokers {} to {}, because {}", to_text(name),
                                   fmt::join(move.from, ","), fmt::join(move.to, ","), batch.reason));
        for (const client::DiskMove& move : batch.disk_moves) {
            if (!disk_throttle_of(move.broker))
                MOLDAU_CO_CHECK(co_await client::throttle_disk_moves(session, move.broker, settings_.bytes_per_second));
            MOLDAU_CO_CHECK(co_await client::move_to_disk(session, move.broker, {move.name}, move.to));
            note(fmt::format("moves {} to {}, because {}", to_text(move.name), move.to, batch.reason));
        }
        started_.at(std::to_underlying(batch.cause)) += batch.moves.size() + batch.disk_moves.size();
        co_return Outcome<>();
    }

    Task<Outcome<>> throttle(client::Moves moves, std::int64_t bytes_per_second) {
        std::erase_if(moves, [](const auto& each) { return each.second.added().empty(); });
        // The traffic of partitions that have arrived would use up the rate.
        std::vector<std::string> ended = topics_of(term_->throttled);
        for (const std::string& topic : topics_of(moves)) std::erase(ended, topic);
        if (!ended.empty()) MOLDAU_CO_CHECK(co_await client::clear_throttles(term_->session, ended));
        MOLDAU_CO_CHECK(co_await throttle_moves(term_->session, moves, static_cast<std::size_t>(bytes_per_second)));
        term_->throttled = std::move(moves);
        term_->bytes_per_second = bytes_per_second;
        co_return Outcome<>();
    }

    std::optional<std::string> disk_throttle_of(NodeId broker) const {
        const std::string* rate = node_.view(shard_).image->find_config(
            {metadata::ResourceType::broker, fmt::to_string(broker)}, client::disk_move_rate_key);
        return rate != nullptr ? std::optional(*rate) : std::nullopt;
    }

    /// A limit for disks that differs from the balancer's is the operator's own.
    Task<Outcome<>> remove_throttles() {
        if (!term_->may_have_throttles) co_return Outcome<>();
        MOLDAU_CO_CHECK(co_await client::remove_throttles(term_->session, std::exchange(term_->throttled, {})));
        for (const auto& [id, broker] : brokers_)
            if (broker.active() && disk_throttle_of(id) == std::to_string(settings_.bytes_per_second))
                MOLDAU_CO_CHECK(co_await client::throttle_disk_moves(term_->session, id, std::nullopt));
        term_->may_have_throttles = false;
        co_return Outcome<>();
    }

    void enter(State state, const std::string& reason) {
        if (state == state_ && reason == reason_) return;
        state_ = state;
        reason_ = reason;
        const std::string line = fmt::format("balancer: {}{}{}", state_names.at(std::to_underlying(state)),
                                             reason.empty() ? "" : ": ", reason);
        state == State::blocked ? log::warn("{}", line) : log::info("{}", line);
    }

    void note(std::string action) {
        log::info("balancer: {}", action);
        actions_.emplace_back(shard_.clock().wall_time(), std::move(action));
        if (actions_.size() > max_remembered_actions) actions_.pop_front();
    }

    runtime::Shard& shard_;
    node::Node& node_;
    runtime::Transport* local_ = nullptr;
    Settings settings_;
    decltype(metadata::Image::brokers) brokers_;  ///< as of this turn
    std::unique_ptr<Term> term_;
    State state_ = State::off;
    std::string reason_;
    std::deque<std::pair<Timestamp, std::string>> actions_;
    std::array<std::uint64_t, cause_names.size()> started_{};
    background::Scheduler scheduler_{shard_};
};

}  // namespace

std::unique_ptr<background::Service> make_balancer(runtime::Shard& shard, node::Node& node, api::ApiServices& apis) {
    auto balancer = std::make_unique<BrokerBalancer>(shard, node);
    apis.set_balancer(*balancer);
    return balancer;
}

}  // namespace moldau::balance
