#include "election_files.h"

#include <fmt/format.h>

#include <moldau/base/log.h>

namespace moldau::node {
namespace {

constexpr std::uint64_t max_state_file_bytes = 1 << 20;

Error explain_conflict(std::string_view conflict, const std::string& path) {
    return {Errc::corrupt,
            fmt::format("{}. The cluster has two histories, probably because controllers started on lost or old "
                        "volumes. This node keeps its log, and does not start while {} exists. See 'Conflicting "
                        "metadata' in docs/operating/recovery.md for the repair",
                        conflict, path)};
}

/// Returns `nullopt` if there is no such file.
Result<std::optional<raft::ElectionState>> read_state_file(runtime::Disk& disk, const std::string& path,
                                                           Result<raft::ElectionState> (*decode)(std::string_view)) {
    const auto content = runtime::read_whole(disk, path, max_state_file_bytes);
    if (!content && content.error().code == Errc::not_found) return std::nullopt;
    if (!content) return std::unexpected(content.error());
    auto state = decode(text_of(*content));
    if (state) return std::optional(*state);
    state.error().message += "; remove the file, and the node recovers its election state";
    return std::unexpected(std::move(state).error().within(path));
}

}  // namespace

Result<raft::StoredElection> read_election(runtime::Disk& disk, const std::string& directory) {
    MOLDAU_TRY(state, read_state_file(disk, runtime::join_path(directory, raft::quorum_state_file_name),
                                      raft::decode_quorum_state));
    MOLDAU_TRY(vote, read_state_file(disk, runtime::join_path(directory, raft::vote_file_name), raft::decode_vote));
    return raft::StoredElection{.quorum_state = state, .vote = vote};
}

// The vote comes first. Otherwise a crash could leave a `quorum-state` that hides an unfinished recovery.
Result<> write_election(runtime::Disk& disk, const std::string& directory, const raft::StateToSave& state,
                        std::string_view saved_vote) {
    if (!state.vote.empty() && state.vote != saved_vote)
        MOLDAU_CHECK(
            runtime::write_atomically(disk, runtime::join_path(directory, raft::vote_file_name), bytes_of(state.vote)));
    return runtime::write_atomically(disk, runtime::join_path(directory, raft::quorum_state_file_name),
                                     bytes_of(state.content));
}

Error record_conflict(runtime::Disk& disk, const std::string& directory, std::string_view conflict) {
    const std::string path = runtime::join_path(directory, raft::conflict_file_name);
    if (const Result<> written = runtime::write_atomically(disk, path, bytes_of(conflict)); !written)
        log::error("{}; do not restart this node before the repair", written.error().message);
    return explain_conflict(conflict, path);
}

Result<> check_no_conflict(runtime::Disk& disk, const std::string& directory) {
    const std::string path = runtime::join_path(directory, raft::conflict_file_name);
    const auto content = runtime::read_whole(disk, path, max_state_file_bytes);
    if (content) return std::unexpected(explain_conflict(text_of(*content), path));
    if (content.error().code != Errc::not_found) return std::unexpected(content.error());
    return {};
}

}  // namespace moldau::node
