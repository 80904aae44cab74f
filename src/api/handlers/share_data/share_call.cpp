#include "share_call.h"

#include <utility>

namespace moldau::api {
namespace {

using protocol::ErrorCode;
using share::AckResult;

/// Runs `work` on `target` without waiting for it. The works of one caller keep their order.
template <class Work>
void run_or_post(runtime::Shard& here, runtime::Shard& target, Work work) {
    if (&here == &target) return work();
    target.post(std::move(work));
}

share::ShareKey key_of(const share::SessionKey& session, const share::TopicPartition& name) {
    return {session.group, name.first, name.second};
}

/// Calls `done` on the partition's shard, or here if the partition is not on this node.
void release_then(Shell& shell, const share::SessionKey& session, const share::TopicPartition& name,
                  std::move_only_function<void(runtime::Shard& here)> done) {
    const auto* partition = shell.node.view(shell.shard).partitions.find(name);
    if (partition == nullptr) return done(shell.shard);
    runtime::Shard& there = (*partition)->shard();
    run_or_post(shell.shard, there,
                [&table = shell.node.shares().partitions(there), &there, key = key_of(session, name),
                 member = session.member, done = std::move(done)]() mutable {
                    const auto found = table.find(key);
                    if (!found.partition) return done(there);
                    found.partition->release(member,
                                             [&there, done = std::move(done)](AckResult) mutable { done(there); });
                });
}

}  // namespace

std::expected<share::SessionKey, AckResult> check_share_member(const Call& call,
                                                               const std::optional<protocol::Text>& group_id,
                                                               const std::optional<protocol::Text>& member_id) {
    if (!group_id) return std::unexpected(AckResult{ErrorCode::invalid_request, "GroupId can't be null."});
    if (!call.allows(Operation::read, ResourceType::group, *group_id))
        return std::unexpected(AckResult{ErrorCode::group_authorization_failed});
    if (!member_id || member_id->empty() || member_id->size() > share::MemberId::max_bytes)
        return std::unexpected(AckResult{ErrorCode::invalid_request, "MemberId must have 1 to 36 characters."});
    return share::SessionKey{group_id->str(), share::MemberId(*member_id)};
}

std::expected<runtime::Shard*, ErrorCode> locate_share_partition(const Call& call, const share::TopicPartition& name) {
    const node::View& view = call.shell.node.view(call.shard());
    const metadata::TopicPtr topic = view.image->find_topic(name.first);
    if (topic == nullptr) return std::unexpected(ErrorCode::unknown_topic_id);
    if (!call.allows(Operation::read, ResourceType::topic, topic->name))
        return std::unexpected(ErrorCode::topic_authorization_failed);
    const node::FoundPartition found = view.find(*topic, name.second, call.shell.node.options().id);
    if (!found.partition) return std::unexpected(found.error);
    return &found.partition->shard();
}

void release_records(Shell& shell, const share::SessionKey& session, const share::TopicPartition& name) {
    release_then(shell, session, name, [](runtime::Shard&) {});
}

void close_share_sessions(Shell& shell, std::uint64_t connection) {
    const auto closed = shell.node.shares().sessions().with(
        [connection](share::Sessions& sessions) { return sessions.close_all_of(connection); });
    for (const share::ClosedSession& session : closed)
        for (const share::SessionPartition& partition : session.partitions)
            release_records(shell, session.key, partition.name);
}

std::int32_t lock_duration_ms(const Call& call, const std::string& group) {
    return static_cast<std::int32_t>(call.shell.node.shares().settings().lock_duration_ms(call.image(), group));
}

struct Acknowledgements::Progress {
    explicit Progress(runtime::Shard& shard) : home(shard), finished(shard) {}

    void count_down() {
        if (--pending == 0) finished.notify_all();
    }

    runtime::Shard& home;
    Results results;
    std::size_t pending = 0;
    runtime::Signal finished;
};

void Acknowledgements::send(const Call& call, const share::SessionKey& session, bool may_renew,
                            std::span<const share::SessionPartition> closed) {
    progress_ = std::make_shared<Progress>(call.shard());
    for (auto& [name, batches] : batches_) {
        AckResult& result = progress_->results[name];
        const auto located = locate_share_partition(call, name);
        result = located ? share::check_ack_batches(batches, may_renew) : AckResult{located.error()};
        if (result.error != ErrorCode::none) continue;
        ++progress_->pending;
        runtime::Shard& there = **located;
        auto done = [progress = progress_, &result, &there](AckResult outcome) {
            run_or_post(there, progress->home, [progress, &result, outcome] {
                result = outcome;
                progress->count_down();
            });
        };
        run_or_post(call.shard(), there,
                    [&table = call.shell.node.shares().partitions(there), key = key_of(session, name),
                     member = session.member, sent = std::move(batches), done = std::move(done)] {
                        const auto found = table.find(key);
                        if (!found.partition) return done({found.error});
                        found.partition->acknowledge(member, sent, done);
                    });
    }
    for (const share::SessionPartition& partition : closed) {
        ++progress_->pending;
        release_then(call.shell, session, partition.name, [progress = progress_](runtime::Shard& here) {
            run_or_post(here, progress->home, [progress] { progress->count_down(); });
        });
    }
}

runtime::Task<Acknowledgements::Results> Acknowledgements::results() {
    while (progress_->pending > 0) co_await progress_->finished.wait();
    co_return std::move(progress_->results);
}

}  // namespace moldau::api
