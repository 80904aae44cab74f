#include "group_coordinators.h"

#include <utility>

#include <moldau/metadata/topic_name.h>

namespace moldau::node {

using runtime::Task;

GroupCoordinators::GroupCoordinators(const runtime::World& world, NodeId self, const coordinator::GroupOptions& options,
                                     const std::vector<View>& views)
    : coordinators_(world.shard(0), self, metadata::consumer_offsets_topic,
                    [&disk = world.disk, options, &views](auto partition, LeaderEpoch) {
                        const View& view = views[partition->shard().index()];
                        return std::make_shared<GroupDriver>(
                            std::move(partition), disk,
                            [options] { return std::make_unique<coordinator::GroupMachine>(options); },
                            [&view] { return view.image; }, runtime::duration_of_ms(options.commit_timeout_ms));
                    }) {}

Task<void> GroupCoordinators::apply(const metadata::Delta& delta, const metadata::Image& after,
                                    const PartitionTable& partitions) {
    co_await coordinators_.apply(after, partitions);
    std::vector<coordinator::ForgetTopics::Topic> deleted;
    for (const auto& [id, change] : delta.topics)
        if (change.before && after.find_topic(id) == nullptr) deleted.push_back({change.before->name, id});
    if (!deleted.empty()) forget_topics(std::move(deleted));
}

void GroupCoordinators::forget_topics(std::vector<coordinator::ForgetTopics::Topic> topics) {
    const auto request =
        std::make_shared<const coordinator::ForgetTopics>(coordinator::ForgetTopics{std::move(topics)});
    for (const auto& [index, driver] : table()) {
        // Nobody waits for it: what is not forgotten now is told to nobody who knows the topic's id, and expires.
        driver->shard().post([driver, request] {
            runtime::spawn(driver->shard(),
                           [](std::shared_ptr<GroupDriver> on,
                              std::shared_ptr<const coordinator::ForgetTopics> what) -> Task<void> {
                               static_cast<void>(co_await on->call<coordinator::Forgotten>(on->shard(), *what, {}));
                           }(driver, request));
        });
    }
}

}  // namespace moldau::node
