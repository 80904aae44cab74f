// An operator who runs drills, failovers, switches and failbacks in any order, makes mistakes, and follows the advice
// of failed commands. It is also the only writer, so it can check both clusters after each command that succeeds.

#include <moldau/base/log.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/admin/mirror_comparison.h>
#include <moldau/client/admin/topics.h>
#include <moldau/client/group_client.h>
#include <moldau/client/offsets.h>
#include <moldau/client/single_partition.h>
#include <moldau/declared/broker_requests.h>
#include <moldau/declared/declaration_reader.h>
#include <moldau/declared/present_state.h>
#include <moldau/protocol/batch_builder.h>
#include <moldau/protocol/messages/consumer_group_heartbeat.h>
#include <moldau/protocol/messages/delete_records.h>
#include <moldau/runtime/endpoint_text.h>

#include "clients.h"
#include "drill_ledger.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;
using client::Outcome;
using client::TopicPartition;
using runtime::Task;

constexpr const char* drill_mirror = "other";
constexpr const char* plain_topic = "events";
constexpr const char* compacted_topic = "table";
constexpr std::int32_t drill_partitions = 2;
/// Longer than the faults keep a replica away.
constexpr std::chrono::milliseconds tombstone_life = 60s;

std::unexpected<client::Failure> not_yet(std::string reason) {
    return client::failed(client::FailureKind::other, std::move(reason));
}

Task<Outcome<>> create_drill_topic(client::Session& session, std::string name) {
    client::NewTopic topic{std::move(name), drill_partitions, 3};
    topic.configs = {{"segment.ms", "1000"}, {"min.cleanable.dirty.ratio", "0.01"}, {"retention.ms", "-1"}};
    if (topic.name == compacted_topic) {
        topic.configs.emplace_back("cleanup.policy", "compact");
        topic.configs.emplace_back("delete.retention.ms", std::to_string(tombstone_life.count()));
    }
    CLI_CO_TRY(results, co_await client::create_topics(session, std::vector{topic}, {.timeout = 3s}));
    const client::TopicResult& result = results.at(0);
    if (result.is_done() || result.error == protocol::ErrorCode::topic_already_exists) co_return Outcome<>();
    co_return std::unexpected(result.failure());
}

Task<Outcome<>> delete_plain_topic(client::Session& session) {
    CLI_CO_TRY(results, co_await client::delete_topics(session, std::vector<std::string>{plain_topic}, 3s));
    const client::TopicResult& result = results.at(0);
    if (result.is_done() || result.error == protocol::ErrorCode::unknown_topic_or_partition) co_return Outcome<>();
    co_return std::unexpected(result.failure());
}

Task<Outcome<Offset>> produce_keyed(client::Session& session, TopicPartition name, KeyedRecord record) {
    protocol::BatchBuilder builder({});
    builder.append({session.shard().clock().wall_time(), bytes_of(record.key),
                    record.value ? std::optional(bytes_of(*record.value)) : std::nullopt});
    const Bytes batch = builder.finish();
    co_return co_await client::produce_batch(session, std::move(name), batch);
}

Task<> trim_once(client::Session& session, TopicPartition name, std::int64_t before) {
    protocol::DeleteRecordsRequest request;
    request.timeout_ms = 2000;
    request.topics.emplace_back().name = name.topic;
    request.topics.back().partitions.push_back({PartitionIndex(name.partition), Offset(before)});
    static_cast<void>(co_await session.refresh(std::vector{name.topic}));
    static_cast<void>(co_await session.call(request, {.node = session.leader_of(name.topic, name.partition)}));
}

Task<Outcome<KeyedRecords>> read_keyed(client::Session& session, TopicPartition name) {
    client::Outage outage(session.shard());
    CLI_CO_TRY(starts, co_await client::list_offsets(session, {name}, client::earliest_offset, false, outage));
    CLI_CO_TRY(ends, co_await client::list_offsets(session, {name}, client::latest_offset, false, outage));
    KeyedRecords seen;
    const auto add = [&seen](Offset offset, Timestamp, const protocol::RecordView& record) {
        seen[offset.value()] = {std::string(text_of(record.key.value_or(ByteView()))),
                                record.value ? std::optional(std::string(text_of(*record.value))) : std::nullopt};
        return true;
    };
    for (Offset next = starts.at(name); next < ends.at(name);) {
        CLI_CO_TRY(page, co_await client::fetch_once(session, {name, next, 1 << 20, false, 0}));
        const ByteView records = page.partitions.empty() ? ByteView() : page.partitions.front().records;
        if (client::end_of_batches(records, next) <= next) co_return not_yet(to_text(name) + " cannot be read");
        MOLDAU_ASSERT(client::RecordsReader().read(records, next, {}, add).has_value());
        next = client::end_of_batches(records, next);
    }
    co_return seen;
}

/// A static member that stops stays in its group until its session ends.
Task<> join_and_vanish(client::Session& session) {
    protocol::ConsumerGroupHeartbeatRequest request;
    request.group_id = protocol::Text::borrow(mirrored_group);
    request.member_id = "member";
    request.instance_id = "instance";
    request.rebalance_timeout_ms = 10'000;
    request.subscribed_topic_names.emplace().push_back(protocol::Text::borrow(plain_topic));
    request.topic_partitions.emplace();
    client::Coordinators coordinators(session, client::CoordinatorKind::group, [](const std::string&) {});
    if (const Outcome<NodeId> node = co_await coordinators.find(mirrored_group))
        static_cast<void>(co_await session.call(request, {.node = *node}));
}

/// `moldau apply --prune` with a file that lacks one topic, and gives the other a short retention.
Task<Outcome<>> apply_careless_file(client::Session& session) {
    declared::DeclarationReader reader;
    MOLDAU_ASSERT(
        reader.read("file", "topics:\n  - name: events\n    config:\n      retention.ms: 1\n", {}).has_value());
    CLI_CO_TRY(declaration, reader.finish());
    CLI_CO_TRY(present, co_await declared::fetch_declared_sections(session, declaration.state));
    declared::DifferenceReport report(true);
    const declared::BrokerChanges changes = declared::find_broker_changes(declaration, present, report);
    CLI_CO_CHECK(co_await declared::execute_changes(session, changes));
    co_return Outcome<>();
}

class DrillOperator {
 public:
    DrillOperator(MirrorWorld& mirror, const runtime::World& world)
        : mirror_(mirror), shard_(world.shard(0)), sites_(mirror, world), random_(mirror.simulation.split("drills")) {}

    Task<> run() {
        co_await set_up();
        while (!mirror_.are_faults_over) co_await act();
        co_await switch_roles();
        mirror_.is_done = true;
        co_await runtime::sleep_until(shard_, runtime::never);
    }

 private:
    unsigned copy() const { return 1 - mirror_.source; }
    client::Session& source_site() { return sites_[mirror_.source]; }
    client::Session& copy_site() { return sites_[copy()]; }
    TopicPartition draw_partition(const char* topic) { return {topic, random_.coin() ? 0 : 1}; }

    client::MirrorOperation at(unsigned site) {
        const Duration wait = random_.chance(200) ? random_.duration(0s, 500ms) : 20s;
        return {.session = sites_[site],
                .mirror = drill_mirror,
                .topics = {plain_topic, compacted_topic},
                .deadline = shard_.now() + wait,
                .is_for_all = true};
    }

    void note(const std::string& step) {
        mirror_.operator_state = step;
        log::info("operator: {}; the source is site {}", step, mirror_.source);
        mirror_.simulation.count("drills: " + step);
        ++mirror_.operations;
    }

    Task<> insist(std::string command, std::function<Task<Outcome<>>()> attempt) {
        note(command);
        for (Outcome<> outcome = co_await attempt(); !outcome; outcome = co_await attempt()) {
            mirror_.operator_state = command + ": " + outcome.error().message;
            log::info("operator: {}", mirror_.operator_state);
            co_await rest(shard_, random_, 1s);
        }
    }

    Task<Outcome<>> obey(Task<Outcome<>> command) {
        const Outcome<> outcome = co_await std::move(command);
        if (outcome || !outcome.error().message.contains("'moldau mirror restore'")) co_return outcome;
        note("restore as advised");
        CLI_CO_CHECK(co_await client::restore_copies(at(copy())));
        co_return outcome;
    }

    Task<> set_up() {
        for (const char* topic : {plain_topic, compacted_topic}) co_await create(topic);
        for (const unsigned site : {1U, 0U}) {
            std::string servers;
            for (const runtime::Endpoint& broker : mirror_.brokers.at(1 - site))
                servers += (servers.empty() ? "" : ",") + to_text(broker);
            const client::MirrorChanges settings{{"bootstrap.servers", servers}, {"topics.include", ".*"}};
            co_await insist("create a mirror",
                            [&] { return client::change_mirror(sites_[site], drill_mirror, settings, false); });
        }
        co_await insist("await the copy", [this] { return client::resume_copies(at(copy())); });
    }

    Task<> create(const char* topic) {
        co_await insist("create a topic", [&] { return create_drill_topic(source_site(), topic); });
        for (std::int32_t index = 0; index < drill_partitions; ++index)
            ledgers_[{topic, index}] = {.is_compacted = std::string_view(topic) == compacted_topic};
    }

    Task<> act() {
        co_await work();
        switch (random_.below(10)) {
            case 0:
            case 1:
                co_return co_await switch_roles();
            case 2:
            case 3:
                co_return co_await fail_over_and_attach();
            case 4:
            case 5:
            case 6:
                co_return co_await drill();
            case 7:
                co_return co_await pause();
            case 8:
                co_return co_await recreate_at_source();
            default:
                co_await await_agreement();
                note("apply");
                static_cast<void>(co_await apply_careless_file(copy_site()));
        }
    }

    // The clients.

    /// Keys repeat, and a key is given up once the fate of one of its records is unknown.
    KeyedRecord draw_record(const DrillLedger& ledger) {
        std::string key = fmt::format("k{}", random_.below(5));
        while (ledger.doubtful_keys.contains(key)) key += "+";
        return {key, random_.chance(300) ? std::nullopt : std::optional(std::to_string(++mirror_.next_value))};
    }

    Task<> work() {
        for (std::uint64_t count = random_.between(1, 12); count > 0; --count) {
            const TopicPartition name = draw_partition(random_.coin() ? plain_topic : compacted_topic);
            co_await write(name, draw_record(ledgers_.at(name)));
            co_await rest(shard_, random_, 400ms);
        }
        const TopicPartition name = draw_partition(plain_topic);
        DrillLedger& ledger = ledgers_.at(name);
        if (random_.chance(200)) {
            note("trim");
            ledger.trimmed_before = std::max(ledger.trimmed_before, draw_offset(ledger));
            co_await trim_once(source_site(), name, ledger.trimmed_before);
        }
        if (ledger.end() > 0 && random_.coin()) {
            ledger.group_offset = std::max(ledger.group_offset.value_or(0), draw_offset(ledger));
            co_await insist("commit", [&] { return commit(source_site(), name, *ledger.group_offset); });
        }
    }

    std::int64_t draw_offset(const DrillLedger& ledger) {
        return static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(ledger.end()) + 1));
    }

    Task<> write(TopicPartition name, KeyedRecord record) {
        const Outcome<Offset> offset = co_await produce_keyed(source_site(), name, record);
        if (offset) {
            ledgers_.at(name).acknowledged[offset->value()] = std::move(record);
        } else {
            ledgers_.at(name).doubtful_keys.insert(record.key);
        }
    }

    /// A restore must remove these records.
    Task<> write_astray(client::Session& session) {
        for (std::uint64_t count = random_.below(10); count > 0; --count) {
            const TopicPartition name = draw_partition(random_.coin() ? plain_topic : compacted_topic);
            static_cast<void>(co_await produce_keyed(session, name, draw_record(ledgers_.at(name))));
            co_await rest(shard_, random_, 600ms);
        }
    }

    static Task<Outcome<>> commit(client::Session& session, TopicPartition name, std::int64_t offset) {
        client::GroupClient groups(session, [](const std::string&) {});
        groups.set_patience({});
        const client::PartitionOffsets offsets{{std::move(name), Offset(offset)}};
        CLI_CO_TRY(errors, co_await groups.commit(mirrored_group, {}, offsets));
        for (const auto& [partition, error] : errors)
            if (error != protocol::ErrorCode::none) co_return std::unexpected(client::failure_of(error, "the commit"));
        co_return Outcome<>();
    }

    Task<> outlast_or_work(bool outlasts) { return outlasts ? outlast_tombstones() : work(); }

    /// The source deletes keys, and then removes their tombstones.
    Task<> outlast_tombstones() {
        note("long absence");
        co_await work();
        for (const runtime::TimePoint end = shard_.now() + tombstone_life + 20s; shard_.now() < end;) {
            for (std::int32_t index = 0; index < drill_partitions; ++index)
                co_await write({compacted_topic, index}, {fmt::format("f{}", ++mirror_.next_value), "filler"});
            co_await rest(shard_, random_, 8s);
        }
    }

    // The procedures.

    Task<> pause() {
        co_await insist("pause", [this] { return client::pause_copies(at(copy())); });
        co_await outlast_or_work(random_.coin());
        co_await insist("resume", [this] { return client::resume_copies(at(copy())); });
    }

    Task<> switch_roles() {
        co_await insist("switch", [this] { return obey(client::switch_roles(at(copy()), at(mirror_.source))); });
        mirror_.source = copy();
        co_await check("switch");
    }

    Task<> fail_over_and_attach() {
        co_await await_agreement();
        co_await insist("failover", [this] { return client::fail_over(at(copy())); });
        mirror_.source = copy();
        co_await write_astray(copy_site());
        co_await outlast_or_work(random_.chance(300));
        co_await attach_and_restore();
    }

    Task<> drill() {
        co_await insist("failover in a drill", [this] { return client::fail_over(at(copy())); });
        for (std::uint64_t count = random_.below(4); count > 0; --count) co_await err_in_drill();
        co_await outlast_or_work(random_.chance(150));
        co_await attach_and_restore();
    }

    Task<> err_in_drill() {
        const TopicPartition name = draw_partition(plain_topic);
        const DrillLedger& ledger = ledgers_.at(name);
        switch (random_.below(5)) {
            case 0:
                note("trim in a drill");
                co_await trim_once(copy_site(), name, draw_offset(ledger));
                break;
            case 1:
                if (random_.coin()) {
                    co_await set_for_a_while(plain_topic, "cleanup.policy", "compact", "delete");
                } else {
                    co_await set_for_a_while(compacted_topic, "cleanup.policy", "delete", "compact");
                }
                break;
            case 2:
                co_await set_for_a_while(plain_topic, "retention.ms", "1", "-1");
                break;
            case 3:
                note("static member in a drill");
                // The mirror leaves a group alone that the source does not know.
                if (ledger.group_offset) static_cast<void>(co_await commit(copy_site(), name, ledger.end()));
                co_await join_and_vanish(copy_site());
                break;
            default:
                note("switch in a drill");
                if (co_await client::switch_roles(at(copy()), at(mirror_.source)))
                    mirror_.model.broken("a switch succeeds in a drill");
        }
        co_await write_astray(copy_site());
    }

    Task<> set_for_a_while(const char* topic, std::string key, std::string wrong, std::string right) {
        const auto set = [&](const std::string& value) {
            return client::change_configs(copy_site(), {client::ConfigEntity::Kind::topic, topic}, {{key, value}}, {},
                                          false);
        };
        co_await insist(key + " in a drill", [&] { return set(wrong); });
        co_await write_astray(copy_site());
        co_await rest(shard_, random_, 5s);
        if (random_.coin()) co_await insist("undo a setting", [&] { return set(right); });
    }

    Task<> recreate_at_source() {
        co_await await_agreement();
        co_await insist("delete a topic", [this] { return delete_plain_topic(source_site()); });
        co_await create(plain_topic);
        co_await work();
        if (co_await client::switch_roles(at(copy()), at(mirror_.source)))
            mirror_.model.broken("a switch succeeds although the source has created a topic again");
        co_await insist("delete its old copy", [this] { return delete_plain_topic(copy_site()); });
        co_await insist("verify", [this] { return verify_new_copy(); });
        co_await check("verify");
    }

    /// A source's last broker may still list the old topic. Its copy stops, and the manual advises to delete it.
    Task<Outcome<>> verify_new_copy() {
        const Outcome<> outcome = co_await obey(verify());
        if (!outcome && outcome.error().message.contains("created it again"))
            CLI_CO_CHECK(co_await delete_plain_topic(copy_site()));
        co_return outcome;
    }

    static Task<Outcome<>> accept_tails(const client::DivergedTails& /*tails*/) { co_return Outcome<>(); }

    /// Mostly by `rejoin`, also after a run that has got only as far as attaching, and again after its success.
    Task<> attach_and_restore() {
        if (random_.chance(750)) {
            if (random_.chance(250)) co_await insist("attach", [this] { return client::attach_topics(at(copy())); });
            for (std::uint64_t count = random_.between(1, 2); count > 0; --count) {
                co_await insist("rejoin", [this] { return client::rejoin_topics(at(copy()), accept_tails); });
                co_await check("rejoin");
            }
            co_return;
        }
        co_await insist("attach", [this] { return client::attach_topics(at(copy())); });
        co_await rest(shard_, random_, 5s);
        co_await insist("restore", [this] { return client::restore_copies(at(copy())); });
        co_await check("restore");
    }

    Task<> await_agreement() {
        co_await insist("verify", [this] { return obey(verify()); });
        co_await check("verify");
    }

    Task<Outcome<>> verify() {
        const client::MirrorOperation operation = at(copy());
        CLI_CO_CHECK(co_await client::resume_copies(operation));
        const auto scope = random_.coin() ? client::RecordScope::all : client::RecordScope::doubtful;
        CLI_CO_TRY(comparison, co_await client::compare_with_source(operation, scope));
        std::string text;
        for (const client::MirrorDifference& each : comparison.differences) text += each.to_text() + "\n";
        co_return text.empty() ? Outcome<>() : not_yet(text);
    }

    // The independent check.

    Task<> check(std::string command) {
        for (const unsigned site : {mirror_.source, copy()})
            co_await insist("check", [&] { return check_site(site, command); });
    }

    Task<Outcome<>> check_site(unsigned site, std::string command) {
        // These commands do not wait for records that a copy has yet to fetch.
        const bool may_lag = site == copy() && command != "verify";
        for (const auto& [name, ledger] : ledgers_) {
            client::Outage outage(shard_);
            CLI_CO_TRY(ends, co_await client::list_offsets(sites_[site], {name}, client::latest_offset, false, outage));
            if (may_lag && ends.at(name) < Offset(ledger.end())) co_return not_yet(to_text(name) + " is behind");
            CLI_CO_TRY(seen, co_await read_keyed(sites_[site], name));
            std::string broken = ledger.judge(seen);
            if (broken.empty() && ledger.group_offset) {
                client::GroupClient groups(sites_[site], [](const std::string&) {});
                CLI_CO_TRY(offsets, co_await groups.committed(mirrored_group));
                broken = judge_group(ledger, offsets.contains(name) ? offsets.at(name) : no_offset, may_lag);
            }
            if (!broken.empty())
                mirror_.model.broken(
                    fmt::format("after {}, in {} of site {}, {}", command, to_text(name), site, broken));
        }
        co_return Outcome<>();
    }

    /// A mirror raises an offset to the log start.
    static std::string judge_group(const DrillLedger& ledger, Offset offset, bool may_lag) {
        const Offset wanted(ledger.group_offset.value_or(0));
        if (offset <= std::max(wanted, Offset(ledger.trimmed_before)) && (may_lag || offset >= wanted)) return {};
        return fmt::format("the group is at {} instead of {}", offset, wanted);
    }

    MirrorWorld& mirror_;
    runtime::Shard& shard_;
    Sites sites_;
    SimRandom random_;
    std::map<TopicPartition, DrillLedger> ledgers_;
};

}  // namespace

Task<> run_drills(MirrorWorld& mirror, runtime::World world) {
    DrillOperator drill_operator(mirror, world);
    co_await drill_operator.run();
}

}  // namespace moldau::sim
