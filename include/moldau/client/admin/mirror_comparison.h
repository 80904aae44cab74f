#pragma once
// The comparison of mirrored topics with their source. `mirror verify` shows it, and the operations that hand records
// over use it before and after they act. A broker does the work, because only brokers have the source's login. On the
// session's shard.

#include <initializer_list>
#include <string_view>
#include <vector>

#include <moldau/client/admin/mirror_operations.h>

namespace moldau::client {

/// Its kind is one of round_problems, or one of those below.
using MirrorDifference = RoundProblem;

/// The subject of each is a topic.
namespace log_differences {
inline constexpr std::string_view lag = "lag";
inline constexpr std::string_view diverged = "diverged";
inline constexpr std::string_view stopped = "stopped";
}  // namespace log_differences

/// Selects the topics whose records are read. A topic that is behind its source never is.
enum class RecordScope : std::uint8_t {
    none,
    doubtful,  ///< compacted ones that may have missed deletions
    all,
};

struct MirrorComparison {
    std::vector<MirrorDifference> differences{};
    std::vector<MirrorDifference> notes{};  ///< expected differences, and offsets that change too fast to be compared
    std::vector<std::string> active_groups{};
};

/// A topic counts as caught up once it has the records that the source had at the call, so the source may be in use.
runtime::Task<Outcome<MirrorComparison>> compare_with_source(const MirrorOperation& operation, RecordScope scope);

/// Returns what the last round and the leaders know to be missing or unknown. It needs no source.
std::vector<MirrorDifference> known_differences(const MirrorOperation& operation, const MirrorOverview& overview);

bool is_of_kind(const MirrorDifference& difference, std::initializer_list<std::string_view> kinds);
/// Returns whether it ends without a command, at least once the clients have stopped.
bool passes_by_itself(const MirrorDifference& difference);

/// Fails for the differences that neither pass by themselves nor are of the kinds `removed`, unless the operation
/// accepts the loss.
Outcome<> check_no_loss(const MirrorOperation& operation, const std::vector<MirrorDifference>& differences,
                        std::initializer_list<std::string_view> removed);

}  // namespace moldau::client
