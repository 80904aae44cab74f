// The actions of DescribeMirrors that list, read and discard this broker's saved tails. Reading one also needs Read on
// its topic, and discarding it Delete.

#include <moldau/protocol/messages/describe_mirrors.h>
#include <moldau/protocol/mirror_codes.h>
#include <moldau/storage/saved_tail.h>

#include "audited_changes.h"
#include "mirror_rules.h"

namespace moldau::api {
namespace {

constexpr std::size_t tail_piece_bytes = 1 << 20;

/// Waits for the disk.
Result<> act_on_saved_tails(runtime::Disk& disk, const std::string& directory,
                            const protocol::DescribeMirrorsRequest& request,
                            protocol::DescribeMirrorsResponse& response) {
    const auto action = static_cast<protocol::MirrorAction>(request.action);
    MOLDAU_TRY(tails, storage::list_saved_tails(disk, directory));
    for (const storage::SavedTail& tail : tails) {
        if (action != protocol::MirrorAction::list_tails &&
            (tail.id != request.tail_id.view() || tail.partition.topic != request.topics.front().view()))
            continue;
        response.tails.push_back({tail.id, tail.partition.topic, tail.partition.partition, tail.first, tail.end,
                                  static_cast<std::int64_t>(tail.size_bytes), tail.saved_at.value()});
        if (action == protocol::MirrorAction::discard_tail)
            MOLDAU_CHECK(storage::discard_saved_tail(disk, directory, tail));
        if (action != protocol::MirrorAction::read_tail) continue;
        const auto position = static_cast<std::uint64_t>(request.position);
        MOLDAU_TRY(piece, storage::read_saved_tail(disk, directory, tail, position, tail_piece_bytes));
        response.tail_bytes = piece;
    }
    return {};
}

}  // namespace

runtime::Task<protocol::DescribeMirrorsResponse> serve_saved_tails(Call& call,
                                                                   const protocol::DescribeMirrorsRequest& request) {
    protocol::DescribeMirrorsResponse response;
    if (const auto action = static_cast<protocol::MirrorAction>(request.action);
        action != protocol::MirrorAction::list_tails) {
        const Operation right = action == protocol::MirrorAction::read_tail ? Operation::read : Operation::remove;
        if (request.topics.size() != 1 || !call.allows(right, ResourceType::topic, request.topics.front())) {
            response.error_code = protocol::ErrorCode::topic_authorization_failed;
            co_return response;
        }
    }
    runtime::Disk& disk = call.shell.node.disk();
    const std::vector<node::DirectoryReport> directories = co_await call.shell.node.describe_directories(call.shard());
    const Result<> done = co_await runtime::run_blocking(disk, call.shard(), [&]() -> Result<> {
        for (const node::DirectoryReport& directory : directories)
            if (!directory.is_offline) MOLDAU_CHECK(act_on_saved_tails(disk, directory.path, request, response));
        return {};
    });
    if (static_cast<protocol::MirrorAction>(request.action) == protocol::MirrorAction::discard_tail)
        for (const auto& tail : response.tails)
            audit_change(call, "Topic", tail.topic, fmt::format("saved tail {} discarded", tail.id));
    if (done) co_return response;
    response = {};
    response.error_code = protocol::ErrorCode::kafka_storage_error;
    response.error_message = protocol::error_text(done.error().message);
    co_return response;
}

}  // namespace moldau::api
