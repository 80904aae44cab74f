// The schemas of a restore. A record names its schema by an id, so each must return under its own. As in a mirror,
// a topic needs the schemas of its subjects, and all others whose ids its records carry.

#include <algorithm>

#include <moldau/client/retry.h>
#include <moldau/client/schemas_topic.h>
#include <moldau/registry/transfer.h>

#include "restore/steps.h"

namespace moldau::backup {

using client::Outcome;
using client::Session;
using registry::describe_collision;
using registry::MergedId;
using runtime::Task;

namespace {

bool opens_with_records(const RestoredTopic& topic) {
    return topic.step != RestoredTopic::Step::keep && topic.has_records();
}

bool carries(const RestoredTopic& topic, const MergedId& id) {
    return topic.schema_ids &&
           (topic.schema_ids->contains(std::to_string(id.id)) || topic.schema_ids->contains(id.guid));
}

/// Returns null unless the topic is about to open, and needs an id that is taken.
const MergedId* find_collision(const RestoredTopic& topic, const std::vector<MergedId>& ids) {
    const auto found = std::ranges::find_if(ids, [&topic](const MergedId& id) {
        return id.fate == MergedId::Fate::taken && (registry::may_carry(topic.source, id) || carries(topic, id));
    });
    return found != ids.end() && opens_with_records(topic) ? &*found : nullptr;
}

/// Sets the topic's `schema_ids` to those of `ids` that its records carry. Waits for the store.
Result<> read_schema_ids(const Store& store, TopicId owner, const registry::IdTexts& ids, RestoredTopic& topic) {
    registry::IdTexts& carried = topic.schema_ids.emplace();
    const auto add = [&](ByteView batches) {
        for (const auto& [id, offset] : registry::find_carried_ids(batches, ids)) carried.insert(id);
    };
    for (const auto& [index, partition] : topic.partitions) {
        std::vector<tiering::Manifest> segments = partition.segments;
        if (partition.tail) segments.push_back(*partition.tail);
        for (const tiering::Manifest& segment : segments) {
            for (std::uint64_t position = 0; position < segment.log_bytes;) {
                MOLDAU_TRY(batches, read_batches(store, segment, position));
                add(batches);
                position += batches.size();
            }
        }
        for (const Extent& extent : partition.extents) {
            // The execution meets a damaged extent too, and then makes a new plan.
            const Result<Bytes> batches = read_extent(store, owner, extent);
            if (!batches && !is_of_one_object(batches.error())) return std::unexpected(batches.error());
            if (batches) add(*batches);
        }
    }
    return {};
}

/// Reads the records of the plan's topics, unless their subjects have already decided against them.
Task<Outcome<>> find_schema_ids(const RestoreContext& context, const std::vector<MergedId>& all, RestorePlan& plan) {
    registry::IdTexts ids;
    for (const MergedId& id : all) ids.insert({std::to_string(id.id), id.guid});
    for (auto& [name, topic] : plan.topics) {
        if (topic.schema_ids || !opens_with_records(topic) || find_collision(topic, all) != nullptr) continue;
        context.notice(fmt::format("reading the records of topic '{}' to find their schemas", name));
        const auto read = [&] { return read_schema_ids(context.store, plan.name.owner, ids, topic); };
        MOLDAU_CO_CHECK(co_await with_store(context, read));
    }
    co_return Outcome<>();
}

Task<Outcome<registry::Merge>> merge_with_present(const RestoreContext& context, const RestoreOptions& options,
                                                  RestorePlan& plan, registry::Position position) {
    const std::string name(client::schemas_topic);
    const bool is_same_registry =
        position.exists() && plan.backup.topics.contains(name) && plan.backup.topics.at(name).id == position.topic;
    std::vector<registry::TopicRecord> present;
    if (position.exists()) {
        const std::unique_ptr<Session> reading = context.session.another();
        MOLDAU_CO_TRY(records, co_await registry::read_records(*reading, position));
        present = std::move(records);
    }
    // The backup's own registry has gone on since, and its other subjects may have been deleted on purpose.
    const bool wants_all = !is_same_registry || options.topics.empty() || options.names_schemas();
    std::set<std::string, std::less<>> sources;
    for (const auto& [new_name, restored] : plan.topics) sources.insert(restored.source);
    std::set<std::string, std::less<>> of_carried_ids;
    const auto wants = [&](std::string_view subject) {
        const std::optional<std::string_view> sole = registry::sole_topic_of(subject);
        return wants_all || !sole || sources.contains(*sole) || of_carried_ids.contains(subject);
    };
    const auto is_left_out = [&wants](const MergedId& id) {
        return id.fate == MergedId::Fate::taken ||
               (id.fate == MergedId::Fate::added && std::ranges::none_of(id.subjects, wants));
    };
    registry::Merge all = registry::merge_schemas(present, plan.backup.schemas,
                                                  {[](std::string_view) { return true; }, !is_same_registry});
    if (std::ranges::any_of(all.ids, is_left_out)) MOLDAU_CO_CHECK(co_await find_schema_ids(context, all.ids, plan));
    if (wants_all) co_return all;
    for (const auto& [new_name, restored] : plan.topics)
        for (const MergedId& id : all.ids)
            if (carries(restored, id) && is_left_out(id)) of_carried_ids.insert(id.subjects.front());
    co_return registry::merge_schemas(present, plan.backup.schemas, {wants});
}

Task<Outcome<std::vector<MergedId>>> compare_schemas(const RestoreContext& context, const RestoreOptions& options,
                                                     RestorePlan& plan) {
    MOLDAU_CO_TRY(position, co_await registry::find_position(context.session));
    MOLDAU_CO_TRY(merge, co_await merge_with_present(context, options, plan, position));
    co_return std::move(merge.ids);
}

Task<Outcome<std::optional<client::WaitReason>>> add_missing_schemas(const RestoreContext& context,
                                                                     const RestoreOptions& options, RestorePlan& plan) {
    MOLDAU_CO_TRY(position, co_await registry::find_position(context.session));
    MOLDAU_CO_TRY(merge, co_await merge_with_present(context, options, plan, position));
    MOLDAU_CO_CHECK(co_await registry::append_records(context.session, position, std::move(merge.records)));
    co_return std::optional<client::WaitReason>();
}

/// Under another name no client reads the records by accident.
bool accepts_collisions(const RestoreOptions& options) {
    return options.accepts_loss && !options.new_name.empty();
}

}  // namespace

Task<Outcome<>> plan_schemas(const RestoreContext& context, const RestoreOptions& options, RestorePlan& plan) {
    if (plan.backup.schemas.empty()) co_return Outcome<>();
    MOLDAU_CO_TRY(ids, co_await compare_schemas(context, options, plan));
    plan.schemas = std::move(ids);
    std::set<const MergedId*> named;
    std::erase_if(plan.topics, [&](const auto& each) {
        const MergedId* id = find_collision(each.second, plan.schemas);
        if (id == nullptr) return false;
        named.insert(id);
        if (accepts_collisions(options)) {
            plan.notes.push_back(fmt::format("the records of topic '{}' may decode as something else: {}", each.first,
                                             describe_collision(*id)));
            return false;
        }
        plan.problems.push_back(fmt::format(
            "topic '{}' is left out, because its records would decode as something else: {}. Restore into a cluster "
            "without schemas. '--topics {} --as NEW_NAME --accept-loss' restores the records anyway",
            each.first, describe_collision(*id), each.second.source));
        return true;
    });
    const bool is_asked_for = options.topics.empty() || options.names_schemas();
    for (const MergedId& id : plan.schemas)
        if (id.fate == MergedId::Fate::taken && !named.contains(&id))
            (is_asked_for ? plan.problems : plan.notes)
                .push_back("a schema is left out, because " + describe_collision(id));
    co_return Outcome<>();
}

Task<Outcome<>> restore_schemas(const RestoreContext& context, const RestoreOptions& options, RestorePlan& plan) {
    if (plan.backup.schemas.empty()) co_return Outcome<>();
    Session& session = context.session;
    co_return co_await client::retry_until(session, session.deadline(),
                                           [&] { return add_missing_schemas(context, options, plan); });
}

Task<Outcome<>> check_schemas(const RestoreContext& context, const RestoreOptions& options, RestorePlan& plan) {
    if (plan.backup.schemas.empty() || accepts_collisions(options)) co_return Outcome<>();
    MOLDAU_CO_TRY(ids, co_await compare_schemas(context, options, plan));
    for (const auto& [name, topic] : plan.topics)
        if (const MergedId* id = find_collision(topic, ids))
            co_return client::failed(
                client::FailureKind::other,
                fmt::format(
                    "topic '{}' stays closed to clients: meanwhile {}. Stop the clients, and repeat the command", name,
                    describe_collision(*id)));
    co_return Outcome<>();
}

}  // namespace moldau::backup
