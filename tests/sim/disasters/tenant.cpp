#include "tenant.h"

#include <algorithm>
#include <ranges>
#include <set>

#include <moldau/backup/forgetting.h>
#include <moldau/base/log.h>
#include <moldau/client/admin/configs.h>
#include <moldau/client/group_client.h>
#include <moldau/client/offsets.h>
#include <moldau/client/schemas_topic.h>
#include <moldau/client/single_partition.h>
#include <moldau/metadata/tiered_topics.h>
#include <moldau/protocol/batch_builder.h>

namespace moldau::sim {

using namespace std::chrono_literals;
using client::Outcome;
using runtime::Task;

namespace {

constexpr const char* reading_group = "readers";
/// Its offset rises with each wait for a backup, and so tells the backups of two histories apart.
constexpr const char* marking_group = "marks";

std::string schema_value(const std::string& subject, std::int32_t id) {
    return fmt::format(R"({{"subject":"{0}","version":1,"id":{1},"schema":"{{\"type\":\"fixed\",\"name\":\"{2}\",)"
                       R"(\"size\":1}}","deleted":false}})",
                       subject, id, subject.substr(0, subject.find('-')));
}

Task<> run_restore(Grounds& grounds, Site& site, runtime::World world, backup::RestoreOptions options,
                   RestoreRun& run) {
    client::NetConnector connector(world.shard(0), world.transport);
    client::Session session(world.shard(0), connector, {site.deployment.client_endpoints(), 5s});
    const std::shared_ptr<StoreAccess> objects = grounds.store.connect(grounds.restorer.incarnation());
    const backup::Store store{objects.get(), ""};
    const backup::RestoreContext context{session, world.disk, store, [](const std::string&) {}};
    Outcome<backup::RestorePlan> plan = co_await backup::plan_restore(context, options);
    Outcome<> outcome = plan ? Outcome<>() : std::unexpected(plan.error());
    if (plan) run.plan = std::move(*plan);
    backup::RestoreProgress progress;
    if (run.plan && run.plan->losses.empty())
        outcome = co_await backup::execute_restore(context, options, *run.plan, progress);
    run.outcome = std::move(outcome);
    co_await runtime::sleep_until(world.shard(0), runtime::never);
}

Outcome<> result_of(const Outcome<std::vector<client::TopicResult>>& results, protocol::ErrorCode harmless) {
    if (!results) return std::unexpected(results.error());
    const client::TopicResult& result = results->at(0);
    return result.is_done() || result.error == harmless ? Outcome<>() : std::unexpected(result.failure());
}

}  // namespace

std::string RestoreRun::failure() const {
    if (!outcome) return "it is interrupted";
    if (!outcome->has_value() || !plan) return outcome->error().message;
    if (!plan->losses.empty()) return plan->losses.front();
    return plan->problems.empty() ? "" : plan->problems.front();
}

Tenant::Tenant(Grounds& grounds, Site& site, const runtime::World& world, SimRandom& random)
    : grounds_(grounds), site_(site), shard_(world.shard(0)), random_(random), connector_(shard_, world.transport) {
    reconnect();
}

void Tenant::reconnect() {
    session_ = std::make_unique<client::Session>(shard_, connector_,
                                                 client::SessionOptions{site_.deployment.client_endpoints(), 5s});
}

TopicId Tenant::owner() const {
    const auto image = site_.image();
    const metadata::TopicPtr topic = image ? image->find_topic(std::string(metadata::remote_metadata_topic)) : nullptr;
    return topic ? backup::owner_of(topic->id, metadata::backup_generation(*image)) : TopicId();
}

bool Tenant::is_locked_out() const {
    const auto image = site_.image();
    return image && metadata::find_lockout(*image) != nullptr;
}

Task<> Tenant::begin_generation() {
    const TopicId former = owner();
    const client::ConfigEntity cluster{client::ConfigEntity::Kind::broker, ""};
    const client::KeyValues request{{std::string(metadata::clone_key), "false"}};
    // A broker that has just found the later backup may set the mark once more.
    while (owner() == former || is_locked_out()) {
        if (is_locked_out()) static_cast<void>(co_await client::change_configs(*session_, cluster, request, {}, false));
        for (int round = 0; round < 100 && is_locked_out(); ++round) co_await sleep(100ms);
        co_await settle();
    }
    grounds_.simulation.count("store: generations");
}

void Tenant::forget(TopicId other) {
    const std::shared_ptr<StoreAccess> objects = grounds_.store.connect(grounds_.restorer.incarnation());
    const backup::Store store{objects.get(), ""};
    const auto image = site_.image();
    std::set<TopicId> topics;
    for (const auto& [name, topic] : image->topics_by_name) topics.insert(topic->id);
    const Result<backup::Forgetting> plan = backup::plan_forgetting(store, other, owner(), topics);
    grounds_.expect(plan && backup::forget(store, *plan), "a generation cannot be forgotten");
    grounds_.simulation.count("store: forgotten generations");
}

Task<> Tenant::sleep(Duration time) {
    co_await runtime::sleep_until(shard_, shard_.now() + time);
}

Task<> Tenant::act(std::function<void()> action) {
    const auto is_done = std::make_shared<bool>(false);
    grounds_.simulation.schedule_after({}, EventKind::world, {}, [is_done, action = std::move(action)] {
        action();
        *is_done = true;
    });
    while (!*is_done) co_await sleep(1ms);
}

// The controller responds before the brokers have applied a change.
Task<> Tenant::settle() {
    do {
        co_await sleep(100ms);
    } while (!site_.deployment.find_problem().empty());
}

Task<> Tenant::insist(std::function<Task<Outcome<>>()> attempt) {
    for (Outcome<> outcome = co_await attempt(); !outcome; outcome = co_await attempt()) {
        log::debug("operator: {}", outcome.error().message);
        co_await sleep(250ms);
    }
}

Task<> Tenant::produce(std::string topic, std::string key, std::optional<std::string> value) {
    protocol::BatchBuilder builder({});
    builder.append({grounds_.now(), bytes_of(key), value ? std::optional(bytes_of(*value)) : std::nullopt});
    const Bytes batch = builder.finish();
    const client::TopicPartition name{std::move(topic), 0};
    ++grounds_.operations;
    while (!co_await client::produce_batch(*session_, name, batch)) co_await sleep(250ms);
}

Task<> Tenant::commit(std::string group, std::string topic, Offset offset) {
    client::GroupClient groups(*session_, [](const std::string&) {});
    const client::TopicPartition name{std::move(topic), 0};
    const client::PartitionOffsets offsets{{name, offset}};
    const client::OffsetMetadata texts{{name, fmt::format("at {}", offset)}};
    const auto has_failed = [](const auto& each) { return each.second != protocol::ErrorCode::none; };
    while (true) {
        static_cast<void>(co_await session_->refresh(std::vector{name.topic}));
        const auto errors = co_await groups.commit(group, {}, offsets, texts);
        if (errors && std::ranges::none_of(*errors, has_failed)) co_return;
        co_await sleep(250ms);
    }
}

Task<> Tenant::create(std::string topic, std::int32_t schema_id) {
    client::NewTopic wanted{topic, 1, static_cast<std::int16_t>(random_.between(2, 3))};
    wanted.configs = {{"internal.segment.bytes", "1500"},
                      {"segment.ms", std::to_string(random_.between(1'000, 8'000))}};
    if (random_.coin()) {
        wanted.configs.emplace_back("remote.storage.enable", "true");
        wanted.configs.emplace_back("local.retention.ms", std::to_string(random_.between(1, 2'000)));
    }
    const std::vector topics{wanted};
    while (!result_of(co_await client::create_topics(*session_, topics, {.timeout = 3s}),
                      protocol::ErrorCode::topic_already_exists))
        co_await sleep(250ms);
    holdings[topic] = {.schema_id = schema_id, .subject = topic + "-value"};
    co_await set_schema(topic + "-value", schema_id);
    co_await write(topic);
}

Task<> Tenant::set_schema(std::string subject, std::optional<std::int32_t> id) {
    co_await insist([this] { return client::create_schemas_topic(*session_); });
    co_await settle();
    const auto value = id ? std::optional(schema_value(subject, *id)) : std::nullopt;
    co_await produce(std::string(client::schemas_topic),
                     fmt::format(R"({{"keytype":"SCHEMA","subject":"{}","version":1,"magic":1}})", subject), value);
}

// A retry may repeat a record, so the topic itself says what it has got.
Task<> Tenant::write(std::string topic) {
    std::string prefix(1, '\0');
    for (const int shift : {24, 16, 8, 0}) prefix += static_cast<char>(holdings.at(topic).schema_id >> shift);
    for (std::uint64_t count = random_.between(1, 25); count > 0; --count) {
        const std::string padding(random_.below(200), '.');
        co_await produce(topic, "k", fmt::format("{}<{}>{}", prefix, grounds_.operations, padding));
    }
    Holding& holding = holdings.at(topic);
    std::vector<std::string> values = co_await read(topic);
    grounds_.expect(values.size() > holding.values.size() &&
                        std::ranges::equal(values | std::views::take(holding.values.size()), holding.values),
                    topic + " has lost records");
    holding.values = std::move(values);
    holding.committed = Offset(static_cast<std::int64_t>(random_.between(0, holding.values.size())));
    co_await commit(reading_group, topic, holding.committed);
}

Task<> Tenant::remove(std::string topic) {
    const std::vector topics{topic};
    while (!result_of(co_await client::delete_topics(*session_, topics, 3s),
                      protocol::ErrorCode::unknown_topic_or_partition))
        co_await sleep(250ms);
    holdings.erase(topic);
    co_await settle();
}

const WrittenBackup* Tenant::newest_backup() const {
    const auto& backups = grounds_.store.backups();
    const auto newest = std::ranges::find_if(backups | std::views::reverse, [&, own = owner()](const auto& each) {
        return each.first.owner == own && grounds_.store.objects().contains(each.first.key());
    });
    return newest == backups.rend() ? nullptr : &newest->second;
}

bool Tenant::is_backed_up(Offset mark) const {
    const WrittenBackup* newest = newest_backup();
    if (newest == nullptr || !newest->content.is_complete()) return false;
    const backup::Backup& backup = newest->content;
    if (!backup.groups.contains(marking_group)) return false;
    const auto& marks = backup.groups.at(marking_group).offsets;
    const std::string& first = holdings.begin()->first;
    if (!marks.contains(first) || marks.at(first).at(0) != mark) return false;
    return std::ranges::all_of(holdings, [&backup](const auto& each) {
        const auto topic = backup.topics.find(each.first);
        return topic != backup.topics.end() && topic->second.partitions.contains(0) &&
               topic->second.partitions.at(0).end().value() == std::ssize(each.second.values);
    });
}

// A round reads the groups one after the other, so only the backup with the second mark surely has all of them.
Task<> Tenant::await_backup() {
    for (int round = 0; round < 2; ++round) {
        const Offset mark(static_cast<std::int64_t>(++grounds_.operations));
        co_await commit(marking_group, holdings.begin()->first, mark);
        while (!is_backed_up(mark)) co_await sleep(100ms);
    }
}

Task<RestoreRun> Tenant::restore(backup::RestoreOptions options, std::optional<Duration> limit) {
    options.wait = 30s;
    run_ = {};
    co_await act([&] {
        grounds_.restorer.start([&](const runtime::World& world) {
            runtime::spawn(world.shard(0), run_restore(grounds_, site_, world, options, run_));
            return nullptr;
        });
    });
    const TimePoint deadline = limit ? shard_.now() + *limit : runtime::never;
    while (!run_.outcome && shard_.now() < deadline) co_await sleep(5ms);
    co_await act([this] { grounds_.restorer.stop(); });
    log::info("operator: the restore of {} ends: {}", run_.plan ? run_.plan->name.text() : "nothing", run_.failure());
    grounds_.simulation.count(!run_.outcome            ? "restore: interrupted"
                              : run_.failure().empty() ? "restore: done"
                                                       : "restore: not done");
    co_await settle();
    co_return std::move(run_);
}

Task<Outcome<>> Tenant::try_to_read(std::string topic, std::vector<client::KeyedRecord>& records) {
    records.clear();
    CLI_CO_CHECK(co_await session_->refresh(std::vector{topic}));
    const client::TopicPartition name{std::move(topic), 0};
    const client::TopicPartitionSet names{name};
    client::Outage outage(shard_);
    CLI_CO_TRY(ends, co_await client::list_offsets(*session_, names, client::latest_offset, false, outage));
    CLI_CO_TRY(starts, co_await client::list_offsets(*session_, names, client::earliest_offset, false, outage));
    const auto add = [&records](Offset, Timestamp, const protocol::RecordView& record) {
        records.push_back({std::string(text_of(record.key.value_or(ByteView()))),
                           record.value ? std::optional(std::string(text_of(*record.value))) : std::nullopt});
        return true;
    };
    for (Offset next = starts.at(name); next < ends.at(name);) {
        CLI_CO_TRY(page, co_await client::fetch_from_any_tier(*session_, {name, next, 1 << 20, false, 0}));
        const ByteView bytes = page.partitions.empty() ? ByteView() : page.partitions.front().records;
        if (client::end_of_batches(bytes, next) <= next || !client::RecordsReader().read(bytes, next, {}, add))
            co_return client::failed(client::FailureKind::other, to_text(name) + " cannot be read");
        next = client::end_of_batches(bytes, next);
    }
    co_return Outcome<>();
}

Task<std::vector<std::string>> Tenant::read(std::string topic) {
    std::vector<client::KeyedRecord> records;
    co_await insist([&] { return try_to_read(topic, records); });
    std::vector<std::string> values;
    values.reserve(records.size());
    for (const client::KeyedRecord& record : records) values.push_back(record.value.value_or(""));
    co_return values;
}

Task<Outcome<>> Tenant::try_to_verify_group(std::string topic, Offset expected) {
    client::GroupClient groups(*session_, [](const std::string&) {});
    client::OffsetMetadata texts;
    CLI_CO_TRY(offsets, co_await groups.committed(reading_group, &texts));
    const client::TopicPartition name{std::move(topic), 0};
    const Offset found = offsets.contains(name) ? offsets.at(name) : no_offset;
    grounds_.expect(
        found == expected && texts[name] == fmt::format("at {}", expected),
        fmt::format("the group is at {} ({:?}) in {}, instead of {}", found, texts[name], name.topic, expected));
    co_return Outcome<>();
}

Task<> Tenant::verify(std::string topic, Holding expected) {
    const std::vector<std::string> values = co_await read(topic);
    const auto [differing, unused] = std::ranges::mismatch(values, expected.values);
    grounds_.expect(values == expected.values,
                    fmt::format("{} has {} records instead of {}, and differs at offset {}", topic, values.size(),
                                expected.values.size(), differing - values.begin()));
    grounds_.simulation.count("restore: records compared", values.size());
    if (expected.committed != no_offset)
        co_await insist([&] { return try_to_verify_group(topic, expected.committed); });
    std::vector<client::KeyedRecord> records;
    co_await insist([&] { return try_to_read(std::string(client::schemas_topic), records); });
    std::map<std::string, std::string> latest;
    for (const client::KeyedRecord& record : records) latest[record.key] = record.value.value_or("");
    const std::string name = fmt::format(R"(\"name\":\"{}\")", expected.subject.substr(0, expected.subject.find('-')));
    bool has_schema = false;
    for (const std::string& value : latest | std::views::values) {
        if (!value.contains(fmt::format(R"("id":{},)", expected.schema_id))) continue;
        has_schema = true;
        grounds_.expect(value.contains(name), fmt::format("the records of {} decode by {}", topic, value));
    }
    grounds_.expect(has_schema, fmt::format("the schema {} of {} is missing", expected.schema_id, topic));
}

Task<> Tenant::verify_all() {
    for (const auto& [topic, holding] : holdings) co_await verify(topic, holding);
}

}  // namespace moldau::sim
