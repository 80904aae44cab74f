#include <array>
#include <utility>

#include <moldau/base/text.h>
#include <moldau/coordinator/group_machine.h>

#include "classic/classic_protocol.h"
#include "consumer/settings.h"
#include "group_invariants.h"
#include "machine_state.h"
#include "offsets.h"
#include "utf16.h"

namespace moldau::coordinator {
namespace {

using protocol::ErrorCode;

/// A search for expired offsets writes no more in one turn; it goes on in the next.
constexpr std::size_t max_records_a_turn = 1000;
constexpr std::size_t max_timers_a_turn = 100;
/// States that managed groups have besides those of classic ones.
constexpr std::array<std::string_view, 3> managed_group_states = {"Assigning", "Reconciling", "NotReady"};

}  // namespace

GroupMachine::GroupMachine(const GroupOptions& options) : state_(std::make_unique<State>(State{.options = options})) {
    state_->options.consumer.assignors = consumer::served_assignors(options.consumer.assignors);
}
GroupMachine::~GroupMachine() = default;

void GroupMachine::check_invariants() const {
    check_group_invariants(state_->groups, state_->timers, state_->groups_of_transaction);
}

// Administration

void GroupMachine::handle(Ticket ticket, const ListGroups& request, const Caller&, const Context&, GroupOutput& out) {
    ListedGroups listed;
    for (const auto& [id, group] : state_->groups) {
        const GroupKind& kind = group.kind();
        if (request.types && !request.types->contains(kind.type())) continue;
        const std::string_view state = kind.state_name();
        if (request.states && !request.states->contains(state)) continue;
        auto& entry = listed.emplace_back();
        entry.group_id = protocol::Text(id);
        entry.protocol_type = protocol::Text(std::string(kind.listed_protocol_type()));
        entry.group_state = protocol::Text(std::string(state));
        entry.group_type = protocol::Text(std::string(name_of(kind.type())));
    }
    out.answer(ticket, std::move(listed));
}

void GroupMachine::handle(Ticket ticket, const DeleteGroup& request, const Caller& caller, const Context& context,
                          GroupOutput& out) {
    DeletedGroup response;
    response.group_id = protocol::Text(request.group_id);
    const Group* group = state_->find(request.group_id);
    if (group == nullptr) {
        response.error_code = ErrorCode::group_id_not_found;
    } else if (!group->kind().is_empty()) {
        response.error_code = ErrorCode::non_empty_group;
    } else {
        Turn turn = state_->turn(context, out);
        out.is_atomic = false;  // the group goes last: who is told that it could not be done asks again
        offsets::remove_all(turn, *group);
        out.note("group {} is deleted with its committed offsets, {} in all: client '{}' at {} asked for it", group->id,
                 out.records.size(), caller.client_id, caller.host);
        group->kind().remove(turn, *group);
    }
    out.answer(ticket, std::move(response));
}

// What the log says

Result<> GroupMachine::replay(const LogEntry& entry, const protocol::RecordView& record) {
    if (!record.key) return fail(Errc::corrupt, "a record without key");
    MOLDAU_TRY(key, read_key(*record.key));
    if (key.type == GroupType::classic) return state_->replay_classic_group(entry, key, record.value);
    if (key.type) return state_->replay_managed_group(entry, key, record.value);
    if (key.kind != GroupRecordKey::Kind::offset_commit) return {};
    if (!record.value) {
        if (Group* group = state_->find(key.group)) offsets::forget(*group, key.topic, key.partition);
        return {};
    }
    const auto& [at, written_at, transaction] = entry;
    MOLDAU_TRY(offset, read_offset_commit(*record.value));
    offset.recorded_at = at;
    Group& group = state_->find_or_add(key.group);
    OffsetsByTopic& offsets = transaction == no_producer_id ? group.offsets : group.pending[transaction];
    replace_offset(offsets[key.topic.str()][key.partition], std::move(offset));
    if (transaction != no_producer_id) state_->groups_of_transaction[transaction].insert(group.id);
    return {};
}

Result<> GroupMachine::State::replay_classic_group(const LogEntry& entry, const GroupRecordKey& key,
                                                   const std::optional<ByteView>& value) {
    if (value) {
        MOLDAU_TRY(stored, read_group_metadata(*value));
        stored.replaces_consumers = key.group == ended_consumers && entry.offset == ended_consumers_at + 1;
        find_or_add(key.group).stored = std::move(stored);
    } else if (Group* group = find(key.group)) {
        Context none;
        GroupOutput nobody;
        Turn turn = this->turn(none, nobody);
        classic::forget_round(turn, *group);
        // Offsets have tombstones of their own: a group of Apache Kafka that becomes one of another kind keeps them.
        group->stored.reset();
        group->classic = ClassicGroup();
        if (!group->has_offsets() && !group->managed) groups.erase(group->id);
    }
    return {};
}

void GroupMachine::end_transaction(ProducerId producer, bool commit) {
    const auto ended = state_->groups_of_transaction.extract(producer);
    if (ended.empty()) return;
    for (const std::string& id : ended.mapped())
        if (Group* group = state_->find(id)) offsets::end_transaction(*group, producer, commit);
}

Result<> GroupMachine::State::replay_managed_group(const LogEntry& entry, const GroupRecordKey& key,
                                                   const std::optional<ByteView>& value) {
    if (value) {
        Group& group = find_or_add(key.group);
        // Compaction may have removed the tombstone of an earlier group with this id.
        if (group.kind().type() != key.type) group.managed = make_managed_group(*key.type);
        if (key.is_group_epoch()) group.managed->epoch_raised_at = entry.written_at;
        return group.managed->replay(key, *value, entry.written_at);
    }
    if (key.kind == GroupRecordKey::Kind::consumer_epoch) {
        ended_consumers = key.group.str();
        ended_consumers_at = entry.offset;
    }
    Group* group = find(key.group);
    if (group == nullptr || group->kind().type() != key.type) return {};
    if (!key.is_group_epoch()) {
        group->managed->replay_tombstone(key);
        return {};
    }
    group->managed.reset();
    // It may have become a classic group, whose record comes next.
    if (!group->stored && !group->has_offsets() && !group->classic.is_joined()) groups.erase(group->id);
    return {};
}

void GroupMachine::on_loaded(const Context& context, GroupOutput& out) {
    Turn turn = state_->turn(context, out);
    // What was committed to a group whose own record is gone needs no group.
    std::erase_if(state_->groups, [](const auto& entry) {
        const Group& group = entry.second;
        return !group.stored && !group.managed && !group.has_offsets();
    });
    for (auto& [id, group] : state_->groups) {
        group.classic = group.stored ? ClassicGroup(*group.stored) : ClassicGroup();
        if (!group.stored) group.classic.set_state_since(context.wall_time);
        group.kind().on_loaded(turn, group);
    }
    turn.set_timer({TimerKey::Kind::retention, {}, {}}, state_->options.retention_check_interval_ms);
}

void GroupMachine::on_append_failed(std::span<const Record> records, const Context& context, GroupOutput& out) {
    Turn turn = state_->turn(context, out);
    for (const Record& record : records) {
        const auto key = read_key(record.key);
        if (!key) continue;
        Group* group = state_->find(key->group);
        if (group == nullptr) continue;
        if (group->managed) {
            classic::dissolve(turn, *group);  // it did not become a classic one
            group->classic = ClassicGroup();
            group->managed->on_write_failed(turn, *group, *key);
            continue;
        }
        const bool was_created_by_it = !group->stored && !group->has_offsets() && group->classic.generation() == 0;
        if (was_created_by_it) {
            classic::dissolve(turn, *group);
            state_->groups.erase(group->id);
        } else if (key->kind == GroupRecordKey::Kind::group_metadata && record.value) {
            classic::on_write_failed(turn, *group);
        }
    }
}

// Time

std::int64_t GroupMachine::next_deadline_ms() const {
    return state_->timers.next_ms();
}

void GroupMachine::tick(const Context& context, GroupOutput& out) {
    Turn turn = state_->turn(context, out);
    out.waits = false;
    // What is set meanwhile waits for the next tick, whatever its time; and so do the others once something is to be
    // written: groups have nothing to do with each other, and what cannot be written shall hold up none but its own.
    for (const TimerKey& key : state_->timers.due(context.now_ms, max_timers_a_turn)) {
        if (!out.records.empty()) return;
        if (!state_->timers.take(key, context.now_ms)) continue;
        if (key.kind == TimerKey::Kind::retention) {
            state_->expire_offsets(turn);
        } else if (Group* group = state_->find(key.group)) {
            group->kind().on_timer(turn, *group, key);
        }
    }
}

void GroupMachine::State::expire_offsets(Turn& turn) {
    const TimerKey key{TimerKey::Kind::retention, {}, {}};
    turn.out.is_atomic = false;
    for (auto at = groups.lower_bound(next_to_expire); at != groups.end(); ++at) {
        auto& [id, group] = *at;
        group.kind().departures.forget_old(turn.context.wall_time);
        if (turn.out.records.size() >= max_records_a_turn) {
            next_to_expire = id;
            return turn.set_timer(key, 0);
        }
        offsets::expire(turn, group);
    }
    next_to_expire.clear();
    turn.set_timer(key, options.retention_check_interval_ms);
}

ListGroups ListGroups::matching(std::span<const protocol::Text> states, std::span<const protocol::Text> types) {
    ListGroups result;
    if (!states.empty()) result.states.emplace();
    for (const protocol::Text& wanted : states) {
        const std::string_view state = trimmed(wanted, " ");  // of states alone Apache Kafka takes spaces off
        for (const GroupState known : all_group_states)
            if (is_same_word(state, name_of(known))) result.states->insert(name_of(known));
        for (const std::string_view known : managed_group_states)
            if (is_same_word(state, known)) result.states->insert(known);
        // Apache Kafka's filter knows the state by this name.
        if (is_same_word(state, "not_ready")) result.states->insert("NotReady");
    }
    if (!types.empty()) result.types.emplace();
    for (const protocol::Text& wanted : types)
        for (const GroupType known : all_group_types)
            if (is_same_word(wanted, name_of(known))) result.types->insert(known);
    return result;
}

PartitionIndex partition_of(std::string_view group_id, std::int32_t partitions) {
    std::uint32_t hash = 0;
    for_each_utf16_unit(group_id, [&](std::uint32_t unit) { hash = 31 * hash + unit; });
    constexpr std::uint32_t smallest = 1U << 31;  // as a signed number; it has no absolute value
    if (hash == smallest) hash = 0;
    if (hash > smallest) hash = 0U - hash;
    return PartitionIndex(static_cast<std::int32_t>(hash) % partitions);
}

}  // namespace moldau::coordinator
