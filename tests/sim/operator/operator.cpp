// The steps of the operator. Each tells the ledger beforehand which records it may destroy.

#include <ranges>

#include <fmt/ranges.h>

#include <moldau/base/log.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/admin/delete_records.h>
#include <moldau/client/admin/move_requests.h>
#include <moldau/client/admin/remote_logs.h>
#include <moldau/client/admin/topics.h>

#include "desk.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;
using client::KeyValues;
using client::Outcome;
using runtime::Task;

constexpr std::size_t max_topics = 5;
constexpr const char* tiered_key = "remote.storage.enable";
constexpr const char* backup_key = "moldau.remote.backup.records";
constexpr const char* confirmation_key = "remote.log.delete.on.disable";
/// A broker records the deletion of a topic's segments within this time, also among faults.
constexpr std::int64_t time_for_sweep_ms = 40'000;

/// Returns the outcome of a command that the cluster may reject. It is repeated while its result is open.
template <class T>
Outcome<> unless_rejected(const Outcome<T>& outcome) {
    if (outcome) return {};
    const client::Failure& failure = outcome.error();
    if (failure.retriable || failure.code == client::FailureKind::timed_out ||
        failure.code == client::FailureKind::unreachable)
        return std::unexpected(failure);
    log::info("operator: it is rejected: {}", failure.message);
    return {};
}

class Operator {
 public:
    Operator(Stage& stage, const runtime::World& world) : stage_(stage), ledger_(stage.ledger), desk_(stage, world) {}

    Task<> run() {
        co_await desk_.settle();
        for (const Kind kind : {Kind::tiered, Kind::compacted, draw_kind()}) co_await create(fresh_name(), kind);
        co_await desk_.sleep(random_.duration(2s, 8s));
        for (std::uint64_t steps = random_.between(8, 16); steps > 0; --steps) co_await take_step();
        co_await heal();
        for (std::uint64_t steps = random_.below(3); steps > 0; --steps) co_await take_step();
        co_await outlast_tombstones();
        co_await lose_cluster();
        stage_.is_done = true;
        co_await runtime::sleep_until(desk_.session().shard(), runtime::never);
    }

 private:
    enum class Kind : std::uint8_t { tiered, compacted, plain };
    struct Mistake {
        std::string topic;
        Timestamp time;
    };

    template <class Range>
    auto any_of(const Range& range) {
        return *std::next(std::begin(range), static_cast<std::ptrdiff_t>(random_.below(std::size(range))));
    }
    std::string number(std::uint64_t low, std::uint64_t high) { return std::to_string(random_.between(low, high)); }
    Kind draw_kind() { return any_of(std::array{Kind::tiered, Kind::tiered, Kind::compacted, Kind::plain}); }
    std::string fresh_name() { return fmt::format("topic{}", ++names_); }
    std::int32_t any_partition(const TopicLedger& topic) {
        return static_cast<std::int32_t>(random_.below(topic.partitions.size()));
    }
    SimNode& node_of(NodeId id) const {
        return *stage_.deployment->nodes().at(static_cast<std::size_t>(id.value() - 1));
    }
    std::vector<NodeId> replicas_of(const TopicLedger& topic, std::int32_t index) const {
        return desk_.image()->find_partition(topic.id, PartitionIndex(index))->replicas;
    }

    std::vector<TopicLedger*> existing_topics() {
        std::vector<TopicLedger*> topics;
        for (auto& [id, topic] : ledger_.topics)
            if (topic.exists()) topics.push_back(&topic);
        std::ranges::sort(topics, {}, &TopicLedger::name);
        return topics;
    }

    Task<> take_step() {
        co_await desk_.sleep(random_.duration(1ms, 3s));
        has_fault_ = random_.chance(400);
        if (has_fault_) strike();
        co_await draw_step();
        co_await desk_.check_promises();
    }

    Task<> draw_step() {
        const std::vector<TopicLedger*> topics = existing_topics();
        if (topics.size() < 2) return create(fresh_name(), draw_kind());
        TopicLedger& topic = *any_of(topics);
        if (topics.size() > max_topics) return remove(topic);
        if (const auto mistake = std::exchange(mistake_, std::nullopt); mistake && random_.chance(600))
            return restore(mistake->topic, random_.coin() ? std::optional(mistake->time) : std::nullopt);
        const std::uint64_t draw = random_.below(100);
        if (draw < 9) return remove(topic);
        if (draw < 13) return recreate(topic);
        if (draw < 21) return trim(topic, any_partition(topic), no_offset);
        if (draw < 52) return configure(topic);
        if (draw < 56)
            return change_delay(random_.chance(250) ? 0 : static_cast<std::int64_t>(random_.between(2'000, 40'000)));
        if (draw < 59) return grow(topic);
        if (draw < 66) return move(topic);
        if (draw < 69) return elect_preferred(topic);
        if (draw < 76) return elect_unclean();
        if (draw < 81) return lose_object();
        if (draw < 88) return wait();
        const std::optional<Timestamp> at = stage_.now() - static_cast<std::int64_t>(random_.below(20'000));
        return restore(fmt::format("topic{}", random_.between(1, names_)), random_.coin() ? at : std::nullopt);
    }

    // Faults.

    void strike() {
        const Duration wait = random_.duration(0s, random_.coin() ? 50ms : 1s);
        if (random_.chance(400)) {
            const Duration time = random_.duration(100ms, 12s);
            const unsigned per_mille = random_.coin() ? 1000 : 100;
            stage_.simulation.count("store: outages");
            return desk_.strike(wait, [this, time, per_mille] { stage_.store.fail_for(time, per_mille); });
        }
        const bool is_all = random_.chance(250);
        const SimNode* victim = any_of(stage_.deployment->nodes());
        for (SimNode* node : stage_.deployment->nodes())
            if (is_all || node == victim) kill(*node, wait);
    }

    void kill(SimNode& node, Duration wait) {
        give_up_ended_copies(stage_.now());
        const SimNode::End end = random_.coin() ? SimNode::End::process_killed : SimNode::End::power_lost;
        desk_.strike(wait, [this, &node, end] {
            kills_.emplace_back(&node, stage_.now());
            stage_.faults->kill(node, end);
        });
    }

    Task<> wait() {
        desk_.begin_step("wait");
        const auto delay = std::chrono::milliseconds(std::min<std::int64_t>(ledger_.delay_ms, 20'000));
        const auto pause = random_.coin() ? random_.duration(1s, 12s) : delay + 1s;
        co_await desk_.sleep(pause);
    }

    Task<> lose_object() {
        const bool is_pack = random_.chance(400);
        std::vector<std::string> keys;
        for (const std::string& key : stage_.store.objects() | std::views::keys) {
            const auto name = tiering::parse_object_name(key);
            if (is_pack ? key.ends_with(".pack")
                        : name && ledger_.topics.contains(name->segment.topic_id) &&
                              stage_.store.has_all_objects(name->segment))
                keys.push_back(key);
        }
        if (keys.empty()) co_return;
        const std::string key = any_of(keys);
        desk_.begin_step("lose an object: " + key);
        stage_.store.lose(key);
        const auto name = tiering::parse_object_name(key);
        TopicLedger& topic = name ? ledger_.topics.at(name->segment.topic_id) : *any_of(existing_topics());
        for (auto& [id, each] : ledger_.topics)
            if (is_pack || id == topic.id) each.release(Timestamp(0));
        co_await desk_.sleep(random_.duration(1ms, 4s));
        is_damaged_ = true;
        if (random_.chance(700)) co_await restore(topic.name, std::nullopt);
        is_damaged_ = false;
        if (random_.coin()) {
            stage_.store.put_back();
        } else if (name && topic.exists()) {
            co_await trim(topic, name->segment.partition.value(), stage_.store.segment_ends().at(name->segment));
        }
        stage_.store.forget_lost();
    }

    // Topics.

    Task<> create(std::string name, Kind kind) {
        const std::int16_t replicas = kind == Kind::compacted && random_.coin()
                                          ? std::int16_t{1}
                                          : any_of(std::array<std::int16_t, 4>{1, 2, 2, 3});
        client::NewTopic topic{name, static_cast<std::int32_t>(random_.between(1, 2)), replicas};
        topic.configs = {{"internal.segment.bytes", number(1'500, 6'000)},
                         {"segment.ms", number(1'000, 8'000)},
                         {"min.insync.replicas", replicas == 3 ? "2" : "1"}};
        // A replica that is away for longer misses tombstones: no promise covers that.
        if (topic.replicas == 1) topic.configs.emplace_back("delete.retention.ms", number(2'000, 6'000));
        if (kind == Kind::compacted) topic.configs.emplace_back("cleanup.policy", "compact");
        if (kind == Kind::tiered) topic.configs.emplace_back(tiered_key, "true");
        if (kind == Kind::tiered && random_.chance(800))
            topic.configs.emplace_back("local.retention.ms", number(1, 2'000));
        if (random_.chance(250)) topic.configs.emplace_back("retention.ms", number(4'000, 20'000));
        if (random_.chance(800)) topic.configs.emplace_back(backup_key, random_.chance(800) ? "true" : "false");
        desk_.begin_step(fmt::format("create: {} with {} replicas and {}", name, topic.replicas, topic.configs));
        co_await desk_.insist([&] { return desk_.try_to_create(topic); });
        co_await desk_.settle();
        TopicLedger& entered = desk_.enter(name, stage_.now());
        // An unclean election may lose markers.
        entered.takes_transactions = topic.replicas != 2;
        desk_.take_changes(entered);
    }

    Task<> remove(TopicLedger& topic) {
        desk_.begin_step("delete: " + topic.name);
        mistake_ = {topic.name, stage_.now()};
        co_await desk_.delete_topic(topic.name);
    }

    Task<> recreate(TopicLedger& topic) {
        co_await remove(topic);
        co_await create(topic.name, draw_kind());
    }

    /// `before`: drawn if it is `no_offset`.
    Task<> trim(TopicLedger& topic, std::int32_t index, Offset before) {
        PartitionLedger& partition = topic.partition(index);
        if (before == no_offset) {
            const auto end = static_cast<std::uint64_t>(partition.required_end(stage_.now()).value());
            before = Offset(static_cast<std::int64_t>(random_.chance(300) ? end : random_.between(0, end)));
        }
        desk_.begin_step(fmt::format("trim: {}-{} before {}", topic.name, index, before));
        mistake_ = {topic.name, stage_.now()};
        partition.doom_below(before, stage_.now());
        const client::PartitionOffsets starts{{{topic.name, index}, before}};
        co_await desk_.insist([&] { return try_to_trim(starts); });
        partition.doom_below(before, mistake_->time);
    }

    Task<Outcome<>> try_to_trim(const client::PartitionOffsets& starts) {
        client::Outage outage(desk_.session().shard());
        CLI_CO_CHECK(co_await desk_.session().refresh(std::vector{starts.begin()->first.topic}));
        const auto failures = co_await client::delete_records(desk_.session(), starts, outage);
        co_return failures.empty() ? Outcome<>() : unless_rejected(Outcome<>(std::unexpect, failures.begin()->second));
    }

    Task<> grow(TopicLedger& topic) {
        desk_.begin_step("add a partition: " + topic.name);
        co_await desk_.insist([&] { return try_to_grow(topic); });
        co_await desk_.settle();
        desk_.take_changes(topic);
    }

    Task<Outcome<>> try_to_grow(const TopicLedger& topic) {
        const auto count = static_cast<std::int32_t>(topic.partitions.size() + 1);
        co_return unless_rejected(co_await client::add_partitions(desk_.session(), topic.name, count, false));
    }

    // Settings. An empty value removes one.

    KeyValues draw_settings(const TopicLedger& topic) {
        const bool is_tiered = topic.has(tiered_key, "true");
        switch (random_.below(12)) {
            case 0:
                return {{"retention.ms", number(2'000, 10'000)}};
            case 1:
                return {{"retention.bytes", number(2'000, 20'000)}};
            case 2:
                return {{"retention.ms", "-1"}, {"retention.bytes", "-1"}};
            case 3:
                return {{"cleanup.policy", any_of(std::array{"compact", "delete", "compact,delete"})}};
            case 4:
                if (topic.has("remote.log.copy.disable", "true")) return {{"remote.log.copy.disable", "false"}};
                return {{"remote.log.copy.disable", "true"}, {"local.retention.ms", "-2"}};
            case 5:
                if (topic.has(confirmation_key, "true")) return {{confirmation_key, ""}};
                return {{tiered_key, random_.coin() ? "false" : ""}};
            case 6:
            case 7:
                return {{backup_key, ledger_.backs_up(topic) ? "false" : "true"}};
            default:
                if (is_tiered) return {{tiered_key, "false"}, {confirmation_key, "true"}};
                return {{tiered_key, "true"},
                        {"cleanup.policy", "delete"},
                        {"remote.log.copy.disable", ""},
                        {"local.retention.ms", number(1, 2'000)}};
        }
    }

    Task<> configure(TopicLedger& topic) {
        do {
            co_await change_settings(topic, draw_settings(topic));
        } while (random_.chance(400));
    }

    Task<> change_settings(TopicLedger& topic, KeyValues changes) {
        desk_.begin_step(fmt::format("set {}: {} {}", changes.front().first, topic.name, changes));
        const Timestamp began = stage_.now();
        mistake_ = {topic.name, began};
        topic.age(began);
        topic.wanted = topic.settings;
        for (const auto& [key, value] : changes) (*topic.wanted)[key] = value;
        std::erase_if(*topic.wanted, [](const auto& each) { return each.second.empty(); });
        const bool was_tiered = topic.has(tiered_key, "true");
        const bool was_backed_up = ledger_.backs_up(topic);
        const bool is_confirmed = topic.wanted->contains(confirmation_key);
        const client::ConfigEntity entity{client::ConfigEntity::Kind::topic, topic.name};
        co_await desk_.insist([&] { return try_to_configure(entity, changes); });
        co_await desk_.settle();
        desk_.take_changes(topic);
        const bool has_ended = was_tiered && !topic.has(tiered_key, "true") && is_confirmed;
        if (has_ended || (was_backed_up && !ledger_.backs_up(topic))) topic.release(began);
        if (has_ended) give_up_remote_records(topic, began, has_fault_);
    }

    Task<Outcome<>> try_to_configure(const client::ConfigEntity& entity, const KeyValues& changes) {
        KeyValues added;
        std::vector<std::string> removed;
        for (const auto& [key, value] : changes) {
            if (value.empty()) {
                removed.push_back(key);
            } else {
                added.emplace_back(key, value);
            }
        }
        co_return unless_rejected(co_await client::change_configs(desk_.session(), entity, added, removed, false));
    }

    /// The end of the tiering deletes the records that no replica holds. `is_any`: replicas may lose theirs.
    void give_up_remote_records(TopicLedger& topic, Timestamp since, bool is_any) {
        for (std::int32_t index = 0; index < std::ssize(topic.partitions); ++index) {
            Offset end(0);
            for (const auto& [name, segment_end] : stage_.store.segment_ends())
                if (name.topic_id == topic.id && name.partition.value() == index) end = std::max(end, segment_end);
            const std::string directory = fmt::format("{}/{}-{}/", data_directory, topic.name, index);
            for (const NodeId replica : is_any ? std::vector<NodeId>() : replicas_of(topic, index))
                for (const std::string& path : node_of(replica).disk().files())
                    if (path.starts_with(directory) && path.ends_with(".log"))
                        end = std::min(end, Offset(std::stoll(path.substr(directory.size()))));
            topic.partition(index).doom_below(end, since);
        }
    }

    /// An ending may still wait for the replica that is about to go.
    void give_up_ended_copies(Timestamp since) {
        for (TopicLedger* topic : existing_topics())
            if (topic->was_tiered && !topic->has(tiered_key, "true")) give_up_remote_records(*topic, since, true);
    }

    Task<> change_delay(std::int64_t delay_ms) {
        desk_.begin_step(fmt::format("change the delay: {} ms", delay_ms));
        ledger_.age(stage_.now());
        ledger_.delay_ms = std::min(ledger_.delay_ms, delay_ms);
        ledger_.delay_changed_at = not_yet;
        const client::ConfigEntity brokers{client::ConfigEntity::Kind::broker, ""};
        const KeyValues change{{"moldau.remote.delete.delay.ms", std::to_string(delay_ms)}};
        co_await desk_.insist([&] { return client::change_configs(desk_.session(), brokers, change, {}, false); });
        co_await desk_.settle();
        // A round or a removal that has begun uses the former value.
        co_await desk_.sleep(3s);
        ledger_.age(stage_.now());
        ledger_.delay_ms = delay_ms;
        ledger_.delay_changed_at = stage_.now();
        ledger_.lapsed_before_change = ledger_.lapsed_before;
    }

    // Replicas.

    Task<> move(TopicLedger& topic) {
        // A new replica that is interrupted may miss tombstones.
        if (has_fault_ && topic.settings.contains("delete.retention.ms")) co_return;
        const std::int32_t index = any_partition(topic);
        const std::vector<NodeId> from = replicas_of(topic, index);
        std::vector<NodeId> to = from;
        const std::uint64_t shift = random_.between(1, 2);
        for (NodeId& id : to)
            id = NodeId(static_cast<std::int32_t>((static_cast<std::uint64_t>(id.value()) - 1 + shift) % 3 + 1));
        desk_.begin_step(fmt::format("move: {}-{} to {}", topic.name, index, to));
        give_up_ended_copies(stage_.now());
        const client::Moves moves{{{topic.name, index}, {from, to}}};
        co_await desk_.insist([&] { return try_to_move(moves); });
    }

    Task<Outcome<>> try_to_move(const client::Moves& moves) {
        CLI_CO_TRY(refusals, co_await client::change_moves(desk_.session(), moves, client::MoveChange::start));
        co_return refusals.empty() ? Outcome<>() : std::unexpected(refusals.begin()->second.failure);
    }

    Task<Outcome<>> try_to_elect(client::TopicPartitionSet partitions, client::Election election) {
        CLI_CO_TRY(refusals, co_await client::elect_leaders(desk_.session(), partitions, election));
        for (const auto& [name, refusal] : refusals)
            if (refusal.error != protocol::ErrorCode::election_not_needed) co_return std::unexpected(refusal.failure);
        co_return Outcome<>();
    }

    Task<> elect_preferred(TopicLedger& topic) {
        desk_.begin_step("preferred election: " + topic.name);
        client::TopicPartitionSet partitions;
        for (std::int32_t index = 0; index < std::ssize(topic.partitions); ++index)
            partitions.insert({topic.name, index});
        co_await desk_.insist([&] { return try_to_elect(partitions, client::Election::preferred); });
    }

    /// The follower is away while the leader takes records, and then replaces it.
    Task<> elect_unclean() {
        co_await desk_.settle();
        std::vector<TopicLedger*> topics = existing_topics();
        std::erase_if(topics, [this](const TopicLedger* each) {
            return each->takes_transactions || replicas_of(*each, 0).size() != 2;
        });
        if (topics.empty()) co_return;
        TopicLedger& topic = *any_of(topics);
        const std::vector<NodeId> replicas = replicas_of(topic, 0);
        const auto await_leader = [&](std::function<bool(const metadata::Partition&)> is_reached) {
            return desk_.await([this, &topic, is_reached] {
                const auto image = desk_.image();
                return image && is_reached(*image->find_partition(topic.id, PartitionIndex(0)))
                           ? ""
                           : "the partition has not changed";
            });
        };
        desk_.begin_step(fmt::format("unclean election: {}-0 on {}", topic.name, replicas));
        const Timestamp began = stage_.now();
        SimNode& winner = node_of(replicas[0]);
        SimNode& loser = node_of(replicas[1]);
        stage_.faults->hold(winner);
        kill(winner, {});
        co_await await_leader([](const metadata::Partition& each) { return each.isr.size() == 1; });
        co_await desk_.sleep(random_.duration(1s, 8s));
        stage_.faults->hold(loser);
        kill(loser, {});
        desk_.strike(1ms, [this, &winner] { stage_.faults->release(winner); });
        co_await await_leader([](const metadata::Partition& each) { return each.leader == no_node; });
        PartitionLedger& partition = topic.partitions.front();
        partition.unclean_elections.push_back(stage_.now());
        for (auto& [serial, entry] : partition.entries) {
            if (entry.stored_at < began || (entry.timestamp < began && !entry.is_certain())) continue;
            entry.replaced_at = std::min(entry.replaced_at, stage_.now());
            entry.doomed_at = std::min(entry.doomed_at, stage_.now());
        }
        mistake_ = {topic.name, stage_.now()};
        const client::TopicPartitionSet partitions{{topic.name, 0}};
        co_await desk_.insist([&] { return try_to_elect(partitions, client::Election::unclean); });
        co_await desk_.sleep(random_.duration(1ms, 3s));
        desk_.strike({}, [this, &loser] { stage_.faults->release(loser); });
    }

    // Restores.

    backup::RestoreOptions draw_flags() {
        backup::RestoreOptions options;
        if (random_.chance(is_damaged_ ? 400 : 100)) options.gap_rule = backup::GapRule::begin_after_last;
        options.accepts_loss = random_.chance(150);
        if (random_.coin()) options.settings = {{"retention.ms", "-1"}, {"retention.bytes", "-1"}};
        return options;
    }

    Task<> restore(std::string name, std::optional<Timestamp> at) {
        backup::RestoreOptions options = draw_flags();
        options.topics.push_back({name, [name](const std::string& topic) { return topic == name; }});
        options.at = at;
        if (random_.chance(ledger_.find(name) != nullptr ? 900 : 200)) options.new_name = fresh_name();
        desk_.begin_step(fmt::format("restore: {} as '{}' at {}", name, options.new_name, at.value_or(no_timestamp)));
        co_await restore_and_check(stage_, desk_, random_, std::move(options));
    }

    // The end.

    Task<> heal() {
        const auto delay_ms = static_cast<std::int64_t>(random_.coin() ? 0 : random_.between(1'000, 5'000));
        co_await change_delay(delay_ms);
        desk_.begin_step("heal");
        stage_.are_writers_stopped = true;
        const Timestamp began = stage_.now();
        co_await desk_.insist([&] { return check_store_is_tidy(began); });
        co_await desk_.check_promises();
        stage_.are_writers_stopped = false;
    }

    /// Returns true if each broker was down or has restarted soon after `time`.
    bool is_forgotten(Timestamp time) const {
        return std::ranges::all_of(stage_.deployment->nodes(), [&](const SimNode* node) {
            return std::ranges::any_of(kills_, [&](const auto& kill) {
                return kill.first == node && std::abs(kill.second - time) < time_for_sweep_ms;
            });
        });
    }

    Task<Outcome<>> check_store_is_tidy(Timestamp since) {
        const auto untidy = [](std::string text) {
            return client::failed(client::FailureKind::other, std::move(text));
        };
        CLI_CO_CHECK(co_await desk_.session().refresh(std::nullopt));
        const client::RemoteOverview overview = co_await client::fetch_remote_logs(desk_.session());
        if (!overview.backup_problem.empty()) co_return untidy(overview.backup_problem);
        std::set<TopicId> excused;
        for (const auto& [id, time] : desk_.deletions())
            if (is_forgotten(time)) excused.insert(id);
        for (const auto& [name, replica] : overview.replicas) {
            if (replica.gap != no_offset) co_return untidy(to_text(name) + " has a gap");
            if (replica.failing_ms > 0) co_return untidy(to_text(name) + ": " + replica.problem);
            if (!replica.ending_problem.empty()) excused.insert(ledger_.find(name.topic)->id);
        }
        if (stage_.store.backups().empty() || !stage_.store.backups().rbegin()->second.content.is_complete())
            co_return untidy("the newest backup is incomplete");
        // An unchanged backup is not written again, so the newest one must be right for any later time.
        WrittenBackup newest = stage_.store.backups().rbegin()->second;
        newest.began = since;
        newest.time = stage_.now();
        ledger_.age(stage_.now());
        Ledger copy = ledger_;
        if (std::string wrong = check_backup(copy, newest); !wrong.empty()) co_return untidy(std::move(wrong));
        if (const std::string key = find_needless_object(ledger_, stage_.store, excused); !key.empty())
            co_return untidy("nobody needs " + key);
        co_return Outcome<>();
    }

    /// The store is down for so long that the cleaner removes tombstones which no backup has.
    Task<> outlast_tombstones() {
        const auto forgets_soon = [this](const TopicLedger* topic) {
            return topic->has("cleanup.policy", "compact") && topic->settings.contains("delete.retention.ms") &&
                   ledger_.backs_up(*topic);
        };
        if (std::ranges::none_of(existing_topics(), forgets_soon)) co_return;
        desk_.begin_step("wait for the store");
        const Duration time = random_.duration(8s, 20s);
        stage_.simulation.count("store: outages longer than tombstones");
        stage_.store.fail_for(time, 1000);
        co_await desk_.sleep(time + 3s);
    }

    Task<> lose_cluster() {
        co_await desk_.sleep(random_.duration(1ms, 5s));
        co_await desk_.check_promises();
        desk_.begin_step("lose the cluster");
        backup::RestoreOptions options = draw_flags();
        if (random_.coin()) options.backup = stage_.store.backups().begin()->first.owner.to_string();
        stage_.are_writers_stopped = true;
        desk_.strike({}, [this] {
            ledger_.age(stage_.now());
            for (TopicLedger* topic : existing_topics()) topic->deleted_at = stage_.now();
            stage_.replace_cluster();
        });
        co_await desk_.settle();
        desk_.connect();
        co_await restore_and_check(stage_, desk_, random_, std::move(options));
    }

    Stage& stage_;
    Ledger& ledger_;
    Desk desk_;
    SimRandom random_ = stage_.simulation.split("operator");
    std::uint64_t names_ = 0;
    bool has_fault_ = false;   ///< in this step
    bool is_damaged_ = false;  ///< the store has lost an object in this step
    std::optional<Mistake> mistake_;
    std::vector<std::pair<const SimNode*, Timestamp>> kills_;
};

}  // namespace

Task<> operate(Stage& stage, runtime::World world) {
    Operator person(stage, world);
    co_await person.run();
}

}  // namespace moldau::sim
