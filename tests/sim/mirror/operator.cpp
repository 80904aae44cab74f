// The operator of two mirrored clusters. It repeats each command until it succeeds, often after too short a wait.

#include <moldau/base/log.h>
#include <moldau/client/admin/mirror_operations.h>
#include <moldau/client/admin/topics.h>
#include <moldau/client/group_client.h>
#include <moldau/client/offsets.h>
#include <moldau/protocol/messages/create_topics.h>
#include <moldau/protocol/messages/delete_records.h>
#include <moldau/runtime/endpoint_text.h>

#include "clients.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;
using client::Outcome;
using metadata::MirrorState;
using runtime::Task;

/// Each site has a mirror of the other.
constexpr const char* mirror_name = "other";

class MirrorOperator {
 public:
    MirrorOperator(MirrorWorld& mirror, const runtime::World& world)
        : mirror_(mirror),
          shard_(world.shard(0)),
          sites_(mirror, world),
          random_(mirror.simulation.split("mirror operator")) {}

    Task<> run(const bool& may_promote) {
        co_await set_up();
        while (!mirror_.are_faults_over) {
            co_await rest(shard_, random_, 4s);
            co_await act();
        }
        mirror_.are_writers_stopped = true;
        co_await stop_reader();
        while (mirror_.busy_writers > 0) co_await rest(shard_, random_, 200ms);
        co_await insist("catching up", [this] { return check_caught_up(); });
        mirror_.has_converged = true;
        while (!may_promote) co_await rest(shard_, random_, 200ms);
        // NOLINTNEXTLINE(*-capturing-lambda-coroutines): the lambda outlives the awaited call.
        co_await insist("promote", [this]() -> Task<Outcome<>> {
            const auto promoted = co_await client::promote_copies(at(copy()));
            const Outcome<> outcome = promoted ? Outcome<>() : std::unexpected(promoted.error());
            co_return co_await obey(outcome);
        });
        for (const unsigned site : {0U, 1U})
            co_await insist("the last reading", [this, site] { return read_site(site); });
        mirror_.is_done = true;
        co_await runtime::sleep_until(shard_, runtime::never);
    }

 private:
    unsigned copy() const { return 1 - mirror_.source; }

    client::MirrorOperation at(unsigned site) {
        const Duration wait = random_.chance(300) ? random_.duration(0s, 500ms) : 20s;
        return {
            sites_[site], mirror_name, {mirrored_topic_name}, shard_.now() + wait, [this](const std::string& reason) {
                mirror_.operator_state = command_ + ": " + reason;
            }};
    }

    Task<> insist(std::string command, std::function<Task<Outcome<>>()> attempt) {
        mirror_.operator_state = command_ = std::move(command);
        log::info("operator: {}; the source is site {}", command_, mirror_.source);
        for (Outcome<> outcome = co_await attempt(); !outcome; outcome = co_await attempt()) {
            mirror_.operator_state = command_ + ": " + outcome.error().message;
            log::debug("operator: {}", mirror_.operator_state);
            co_await rest(shard_, random_, 500ms);
        }
        log::info("operator: {} is done", command_);
        mirror_.simulation.count("mirror: " + command_);
    }

    void set_copy_read_only(bool is_read_only) {
        mirror_.is_copy_read_only = is_read_only;
        ++mirror_.changes;
    }

    /// From now on the copy may take writes.
    void begin_tenure(bool may_lose_tail) {
        set_copy_read_only(false);
        mirror_.tenures.at(copy()) = mirror_.history.tenures.size();
        mirror_.history.tenures.push_back({copy(), may_lose_tail});
    }

    Task<> stop_reader() {
        mirror_.is_reader_stopped = true;
        while (mirror_.is_reading) co_await rest(shard_, random_, 100ms);
    }

    Task<Outcome<>> create_topic(std::int32_t partitions) {
        protocol::CreateTopicsRequest request;
        auto& topic = request.topics.emplace_back();
        topic.name = protocol::Text::borrow(mirrored_topic_name);
        topic.num_partitions = partitions;
        topic.replication_factor = 3;
        CLI_CO_TRY(answer, co_await sites_[0].call(request));
        const protocol::ErrorCode error = answer->topics.at(0).error_code;
        if (error == protocol::ErrorCode::none || error == protocol::ErrorCode::topic_already_exists)
            co_return Outcome<>();
        co_return std::unexpected(client::failure_of(error, "the topic"));
    }

    Task<> set_up() {
        const auto partitions = static_cast<std::int32_t>(random_.between(1, 3));
        co_await insist("create the topic", [&] { return create_topic(partitions); });
        mirror_.partitions = partitions;
        co_await rest(shard_, random_, 3s);
        if (random_.coin()) co_await trim();
        for (const unsigned site : {1U, 0U}) {
            std::string servers;
            for (const runtime::Endpoint& broker : mirror_.brokers.at(1 - site))
                servers += (servers.empty() ? "" : ",") + to_text(broker);
            client::MirrorChanges settings{{"bootstrap.servers", servers},
                                           {"topics.include", ".*"},
                                           {"connections", std::to_string(random_.between(1, 2))}};
            if (random_.chance(200)) settings["throttle.bytes"] = std::to_string(random_.between(20'000, 100'000));
            co_await insist("create a mirror",
                            [&] { return client::change_mirror(sites_[site], mirror_name, settings, false); });
        }
        co_await insist("await the copy", [this] { return client::resume_copies(at(copy())); });
        set_copy_read_only(true);
    }

    Task<> act() {
        switch (random_.below(10)) {
            case 0:
            case 1:
            case 2:
                return switch_roles();
            case 3:
            case 4:
            case 5:
                return fail_over_and_back();
            case 6:
                return drill();
            case 7:
                return pause_for_a_while();
            case 8:
                return trim();
            default:
                return grow();
        }
    }

    Task<> switch_roles() {
        begin_tenure(false);
        bool has_switched = true;
        if (random_.chance(400)) {
            client::MirrorOperation hurried = at(copy());
            hurried.deadline = shard_.now() + random_.duration(0s, 300ms);
            client::MirrorOperation back = at(mirror_.source);
            back.deadline = hurried.deadline;
            static_cast<void>(co_await client::switch_roles(hurried, back));
            co_await insist("cancel a switch",
                            [this] { return client::cancel_switch(at(copy()), at(mirror_.source)); });
            co_await insist("look after the cancellation", [&] { return is_promoted(has_switched); });
        }
        if (has_switched) {
            co_await insist("switch", [this] { return try_to_switch(); });
            mirror_.source = copy();
        }
        set_copy_read_only(true);
    }

    Task<Outcome<>> try_to_switch() {
        Outcome<> switched = co_await client::switch_roles(at(copy()), at(mirror_.source));
        co_return co_await obey(std::move(switched));
    }

    /// A new leader of the source may not know of the last trim, and then has older records than the copy.
    Task<Outcome<>> obey(Outcome<> outcome) {
        if (outcome || !outcome.error().message.contains("'moldau mirror restore' copies")) co_return outcome;
        mirror_.simulation.count("mirror: restore as advised");
        CLI_CO_CHECK(co_await client::restore_copies(at(copy())));
        co_return outcome;
    }

    Task<Outcome<>> is_promoted(bool& result) {
        CLI_CO_TRY(overview, co_await client::fetch_mirrors(sites_[copy()]));
        result = overview.topics[mirrored_topic_name].state == MirrorState::promoted;
        // Only the controller knows for sure.
        if (result) co_return co_await client::fail_over(at(copy()));
        co_return co_await client::resume_copies(at(copy()));
    }

    Task<> fail_over_and_back() {
        mirror_.history.tenures.at(mirror_.tenures.at(mirror_.source)).may_lose_tail = true;
        begin_tenure(false);
        co_await insist("failover", [this] { return client::fail_over(at(copy())); });
        co_await rest(shard_, random_, 1s);
        co_await stop_reader();
        mirror_.source = copy();
        mirror_.is_reader_stopped = false;
        co_await insist("add missing partitions", [this] { return match_partitions(); });
        co_await attach_and_restore();
    }

    Task<> drill() {
        begin_tenure(true);
        co_await insist("failover in a drill", [this] { return client::fail_over(at(copy())); });
        if (random_.coin()) static_cast<void>(co_await trim_by_mistake());
        if (random_.coin()) static_cast<void>(co_await read_to_end_by_mistake());
        co_await attach_and_restore();
    }

    /// The history does not learn of it, so both clusters must have these records at the end.
    Task<Outcome<>> trim_by_mistake() {
        CLI_CO_TRY(overview, co_await client::fetch_mirrors(sites_[copy()]));
        const client::MirrorPartition* partition = overview.topics[mirrored_topic_name].find(0);
        if (partition == nullptr || partition->own_start <= Offset(0)) co_return Outcome<>();
        if (co_await delete_records(copy(), 0, partition->own_start))
            mirror_.simulation.count("mirror: trim in a drill");
        co_return Outcome<>();
    }

    /// Moves the group past records that it has not processed, as an application in a drill does.
    Task<Outcome<>> read_to_end_by_mistake() {
        CLI_CO_TRY(overview, co_await client::fetch_mirrors(sites_[copy()]));
        CLI_CO_TRY(at_source, co_await committed_at(mirror_.source));
        const client::MirrorPartition* partition = overview.topics[mirrored_topic_name].find(0);
        // The mirror leaves a group alone that the source does not know.
        if (partition == nullptr || at_source.empty()) co_return Outcome<>();
        if (co_await commit_at_copy(mirrored_group, partition->high_watermark)) {
            mirror_.simulation.count("mirror: commit in a drill");
        } else {
            mirror_.unanswered_commits.at(copy()).emplace(0, partition->high_watermark.value());
        }
        co_return Outcome<>();
    }

    Task<> attach_and_restore() {
        co_await rest(shard_, random_, 3s);
        const std::string visitor = fmt::format("visitor{}", ++visitors_);
        const auto visited = co_await visit_end(visitor);
        co_await insist("attach", [this] { return client::attach_topics(at(copy())); });
        const auto tails = co_await client::find_diverged_tails(at(copy()));
        const auto before = co_await committed_at(copy());
        co_await insist("restore", [this] { return client::restore_copies(at(copy())); });
        if (tails && before) static_cast<void>(co_await check_group_left_tails(*tails, *before));
        if (tails && visited) static_cast<void>(co_await check_visitor_left_tails(*tails, visitor));
        set_copy_read_only(true);
    }

    /// Commits the end of partition 0 for a group that the source does not know, so that no copied offset replaces it.
    Task<Outcome<>> visit_end(const std::string& group) {
        CLI_CO_TRY(overview, co_await client::fetch_mirrors(sites_[copy()]));
        const client::MirrorPartition* partition = overview.topics[mirrored_topic_name].find(0);
        if (partition == nullptr) co_return client::failed(client::FailureKind::other, "the copy has no leader");
        co_return co_await commit_at_copy(group, partition->high_watermark);
    }

    /// Commits for partition 0, without a retry.
    Task<Outcome<>> commit_at_copy(std::string group, Offset offset) {
        client::GroupClient groups(sites_[copy()], [](const std::string&) {});
        groups.set_patience({});
        const client::PartitionOffsets offsets{{{mirrored_topic_name, 0}, offset}};
        CLI_CO_CHECK(co_await groups.commit(group, {}, offsets));
        co_return Outcome<>();
    }

    Task<Outcome<>> check_visitor_left_tails(const client::DivergedTails& tails, const std::string& group) {
        client::GroupClient groups(sites_[copy()], [](const std::string&) {});
        CLI_CO_TRY(offsets, co_await groups.committed(group));
        for (const auto& [name, offset] : offsets)
            if (const auto tail = tails.find(name); tail != tails.end() && offset > tail->second.first)
                mirror_.model.broken(fmt::format("group {} is still at {} in a removed tail", group, offset));
        co_return Outcome<>();
    }

    Task<Outcome<client::PartitionOffsets>> committed_at(unsigned site) {
        client::GroupClient groups(sites_[site], [](const std::string&) {});
        co_return co_await groups.committed(mirrored_group);
    }

    /// An offset in a removed tail may come back only as a copy of the source's offset.
    Task<Outcome<>> check_group_left_tails(const client::DivergedTails& tails, const client::PartitionOffsets& before) {
        CLI_CO_TRY(after, co_await committed_at(copy()));
        CLI_CO_TRY(source, co_await committed_at(mirror_.source));
        for (const auto& [name, offset] : before) {
            const auto tail = tails.find(name);
            if (tail == tails.end() || offset <= tail->second.first) continue;
            mirror_.simulation.count("mirror: group in a tail");
            if (after[name] == offset && source[name] < offset)
                mirror_.model.broken(fmt::format("the group is still at {} in the removed tail of partition {}", offset,
                                                 name.partition));
        }
        co_return Outcome<>();
    }

    Task<> pause_for_a_while() {
        co_await insist("pause", [this] { return client::pause_copies(at(copy())); });
        co_await rest(shard_, random_, 3s);
        co_await insist("resume", [this] { return client::resume_copies(at(copy())); });
    }

    Task<Outcome<>> match_partitions() {
        const Outcome<> added =
            co_await client::add_partitions(sites_[mirror_.source], mirrored_topic_name, mirror_.partitions, false);
        co_return !added && added.error().message.contains("already has") ? Outcome<>() : added;
    }

    Task<> grow() {
        ++mirror_.partitions;
        co_await insist("add a partition", [this] { return match_partitions(); });
    }

    /// Returns whether the leader has responded.
    Task<bool> delete_records(unsigned site, std::int32_t partition, Offset before) {
        protocol::DeleteRecordsRequest request;
        request.timeout_ms = 2000;
        request.topics.emplace_back().name = protocol::Text::borrow(mirrored_topic_name);
        request.topics.back().partitions.push_back({PartitionIndex(partition), before});
        client::Session& session = sites_[site];
        static_cast<void>(co_await session.refresh(std::vector<std::string>{mirrored_topic_name}));
        co_return (co_await session.call(request, {.node = session.leader_of(mirrored_topic_name, partition)}))
            .has_value();
    }

    /// Deletes the source's records up to one of the last, which the copy may not have yet.
    Task<> trim() {
        const auto& records = mirror_.history.acknowledged;
        if (records.empty() || records.back().tenure != mirror_.tenures.at(mirror_.source)) co_return;
        const Acknowledgement last = records.back();
        const std::int64_t before =
            std::max<std::int64_t>(last.offset + 1 - static_cast<std::int64_t>(random_.below(30)), 0);
        std::int64_t& deleted = mirror_.history.deleted_before[last.partition];
        deleted = std::max(deleted, before);
        if (co_await delete_records(mirror_.source, last.partition, Offset(before)))
            mirror_.simulation.count("mirror: trim");
        // A copy that was writable once does not skip records by itself.
        if (mirror_.tenures.at(1) > 0)
            co_await insist("restore after a trim", [&] { return restore_until_caught_up(last); });
    }

    Task<Outcome<>> restore_until_caught_up(const Acknowledgement& last) {
        CLI_CO_CHECK(co_await client::restore_copies(at(copy())));
        CLI_CO_TRY(overview, co_await client::fetch_mirrors(sites_[copy()]));
        const client::MirrorPartition* partition = overview.topics[mirrored_topic_name].find(last.partition);
        if (partition != nullptr && partition->high_watermark > Offset(last.offset)) co_return Outcome<>();
        co_return client::failed(client::FailureKind::other, "the copy is behind");
    }

    Task<Outcome<>> check_caught_up() {
        CLI_CO_TRY(source, co_await client::fetch_source_ends(sites_[copy()], mirror_name));
        CLI_CO_TRY(overview, co_await client::fetch_mirrors(sites_[copy()]));
        const std::vector<Offset>& ends = source.topics[mirrored_topic_name].log_ends;
        for (std::int32_t index = 0; index < mirror_.partitions; ++index) {
            const client::MirrorPartition* partition = overview.topics[mirrored_topic_name].find(index);
            if (partition == nullptr || std::cmp_greater_equal(index, ends.size()))
                co_return client::failed(client::FailureKind::other,
                                         fmt::format("partition {} is not reported", index));
            if (partition->high_watermark != ends[static_cast<std::size_t>(index)] || partition->open_transactions > 0)
                co_return client::failed(client::FailureKind::other,
                                         fmt::format("partition {} is {} at {}, with {} open transactions: {}", index,
                                                     name_of(partition->phase), partition->high_watermark,
                                                     partition->open_transactions, partition->problem));
        }
        co_return Outcome<>();
    }

    Task<Outcome<>> read_site(unsigned site) {
        std::vector<PartitionValues> partitions(static_cast<std::size_t>(mirror_.partitions));
        for (std::int32_t index = 0; index < mirror_.partitions; ++index) {
            // A new leader's Fetch may name an older high watermark; its ListOffsets does not.
            client::Outage outage(shard_);
            CLI_CO_TRY(ends, co_await client::list_offsets(sites_[site], mirrored_topic_name, {index},
                                                           client::latest_offset, false, outage));
            for (Page page{{}, Offset(0), no_offset}; page.next != page.end || page.next < ends.at(index);) {
                CLI_CO_TRY(next, co_await read_page(sites_[site], index, page.next, true));
                if (next.next == page.next && next.next != next.end)
                    co_return client::failed(client::FailureKind::other,
                                             fmt::format("partition {} is stable only up to {}", index, next.next));
                page = std::move(next);
                partitions.at(static_cast<std::size_t>(index)).merge(page.values);
            }
        }
        mirror_.committed.at(site) = std::move(partitions);
        client::GroupClient groups(sites_[site], [](const std::string&) {});
        CLI_CO_TRY(offsets, co_await groups.committed(mirrored_group));
        for (const auto& [name, offset] : offsets) mirror_.group_offsets.at(site)[name.partition] = offset.value();
        co_return Outcome<>();
    }

    MirrorWorld& mirror_;
    runtime::Shard& shard_;
    Sites sites_;
    SimRandom random_;
    std::string command_;
    unsigned visitors_ = 0;
};

}  // namespace

Task<> operate_mirrors(MirrorWorld& mirror, runtime::World world, const bool& may_promote) {
    MirrorOperator mirror_operator(mirror, world);
    co_await mirror_operator.run(may_promote);
}

}  // namespace moldau::sim
