#pragma once
// What `moldau remote restore` will do, from the store and the cluster as they are now. On the command's shard.

#include <map>
#include <string>
#include <vector>

#include <moldau/declared/state.h>
#include <moldau/tiering/backup.h>
#include <moldau/tiering/restoration.h>

#include "store.h"

namespace moldau::cli {

using namespace declared;

struct RestoredTopic {
    enum class Step : std::uint8_t {
        create,  ///< the cluster lacks it
        resume,  ///< an earlier run has begun with it
        keep,    ///< it is restored already, or exists and has no records in the store
    };
    Step step = Step::create;
    TopicId source_id;
    TopicState state{};                                         ///< with which it is created
    std::map<std::int32_t, tiering::Restoration> partitions{};  ///< those that have copies

    bool adopts() const { return step != Step::keep && !partitions.empty(); }
};

struct RestorePlan {
    tiering::BackupName name;
    tiering::Backup backup;
    ClusterState settings{};  ///< of the cluster and of groups, ACLs and quotas; empty if only some topics are restored
    std::map<std::string, RestoredTopic> topics{};
    StoredSegments stored{};              ///< all in the store
    std::vector<std::string> problems{};  ///< name what will not be restored
    std::vector<std::string> notes{};     ///< name what may surprise
};

runtime::Task<Outcome<RestorePlan>> plan_restore(const Context& context, const RemoteCommand& asked);

/// Runs `work`, which waits for the store, beside the shard.
template <class Work>
runtime::Task<Outcome<typename std::invoke_result_t<Work&>::value_type>> with_store(const Context& context, Work work) {
    auto result = co_await runtime::run_blocking(context.world.disk, context.world.shard, std::move(work));
    if (!result) co_return failed(FailureKind::other, result.error().message);
    if constexpr (std::is_void_v<typename decltype(result)::value_type>) {
        co_return Outcome<>();
    } else {
        co_return std::move(*result);
    }
}

}  // namespace moldau::cli
