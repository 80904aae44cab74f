// `moldau partition move --log-dir`: moves replicas between the log directories of one broker.

#include <algorithm>
#include <chrono>

#include <fmt/ranges.h>

#include <moldau/base/plural.h>
#include <moldau/client/admin/disk_moves.h>
#include <moldau/config/directory_path.h>

#include "moves/commands.h"
#include "moves/move_watch.h"
#include "moves/mover.h"
#include "output/flat_list.h"
#include "output/progress.h"
#include "topics/selection.h"

namespace moldau::cli {

using protocol::ErrorCode;
using runtime::Task;

namespace {

struct MisplacedReplica {
    std::string directory;
    std::int64_t size_bytes = 0;
    std::optional<std::int64_t> copied_bytes{};  ///< set while it moves to the target
};

struct DirectoryPlan {
    std::string target;  ///< as the broker spells it
    std::int64_t free_bytes = -1;
    std::map<TopicPartition, MisplacedReplica> replicas{};  ///< those in other directories
    TopicPartitionSet leaving{};                            ///< in the target, and moving to another directory

    std::int64_t missing_bytes() const {
        std::int64_t bytes = 0;
        for (const auto& [name, replica] : replicas)
            bytes += std::max<std::int64_t>(replica.size_bytes - replica.copied_bytes.value_or(0), 0);
        return bytes;
    }
};

Task<Outcome<DirectoryPlan>> fetch_directory_plan(Session& session, const DirectoryMove& asked,
                                                  const TopicPartitionSet& names) {
    CLI_CO_TRY(answer, co_await describe_log_directories(session, asked.broker, &names));
    const auto& directories = answer->results;
    const auto target = std::ranges::find_if(
        directories, [&asked](const auto& each) { return metadata::is_same_directory(each.log_dir, asked.directory); });
    if (target == directories.end()) {
        std::vector<std::string_view> paths;
        for (const auto& each : directories) paths.emplace_back(each.log_dir);
        co_return failed(FailureKind::not_found, fmt::format("broker {} has no log directory {}; it has {}",
                                                             asked.broker, asked.directory, fmt::join(paths, ", ")));
    }
    if (target->error_code != ErrorCode::none)
        co_return failed(FailureKind::other, fmt::format("{} of broker {} has failed", asked.directory, asked.broker));
    DirectoryPlan plan{.target = target->log_dir.str(), .free_bytes = target->usable_bytes};
    for (const auto& directory : directories) {
        for (const auto& topic : directory.topics) {
            for (const auto& each : topic.partitions) {
                const TopicPartition name{topic.name.str(), each.partition_index.value()};
                if (&directory == &*target) {
                    if (each.is_future_key) plan.replicas[name].copied_bytes = each.partition_size;
                } else if (each.is_future_key) {
                    plan.leaving.insert(name);
                } else {
                    plan.replicas[name].directory = directory.log_dir.str();
                    plan.replicas[name].size_bytes = each.partition_size;
                }
            }
        }
    }
    std::erase_if(plan.leaving, [&plan](const TopicPartition& name) { return plan.replicas.contains(name); });
    if (target->is_cordoned && !plan.replicas.empty())
        co_return failed(FailureKind::other,
                         fmt::format("cordoned.log.dirs of broker {} names {}, so no replica can move there",
                                     asked.broker, plan.target));
    co_return plan;
}

void show_directory_plan(const Context& context, const DirectoryPlan& plan) {
    FlatList list({{"TOPIC", "topic"},
                   {"PARTITION", "partition", Align::right},
                   {"FROM", "from"},
                   {"TO", "to"},
                   {"SIZE", "size_bytes", Align::right}});
    for (const auto& [name, replica] : plan.replicas)
        list.add({name.topic,
                  name.partition,
                  replica.directory,
                  plan.target,
                  {replica.size_bytes, size_text(replica.size_bytes)}});
    if (context.json() || !list.empty()) context.print(list.text(context.json()));
    if (!plan.leaving.empty())
        print_result(context, fmt::format("Moves away from {} to cancel: {}.", plan.target, plan.leaving.size()));
    if (plan.replicas.empty() && plan.leaving.empty())
        print_result(context, fmt::format("Nothing to move: the broker has none of the selected replicas outside {}.",
                                          plan.target));
}

Task<Outcome<>> start_directory_moves(Session& session, NodeId broker, const DirectoryPlan& plan) {
    TopicPartitionSet names = plan.leaving;
    for (const auto& [name, replica] : plan.replicas) names.insert(name);
    return move_to_disk(session, broker, std::move(names), plan.target);
}

Task<Outcome<MoveProgress>> poll_directory_moves(Session& session, const DirectoryMove& asked,
                                                 const TopicPartitionSet& names, DirectoryPlan& rest) {
    CLI_CO_TRY(plan, co_await fetch_directory_plan(session, asked, names));
    rest = plan;
    std::erase_if(plan.replicas, [](const auto& each) { return !each.second.copied_bytes; });
    MoveProgress progress{.moves = names.size(), .running = plan.replicas.size()};
    progress.missing_bytes = plan.missing_bytes();
    co_return progress;
}

}  // namespace

MoveTask run_move_command(const Context& context, const DirectoryMove& asked) {
    Session& session = context.session;
    CLI_CO_TRY(names, co_await find_partitions(session, asked.filters, InternalTopics::included));
    if (!session.cluster().brokers.contains(asked.broker))
        co_return failed(FailureKind::not_found, fmt::format("broker {} does not run", asked.broker));
    CLI_CO_TRY(plan, co_await fetch_directory_plan(session, asked, names));
    if (plan.free_bytes >= 0 && plan.missing_bytes() > plan.free_bytes)
        co_return failed(FailureKind::other,
                         fmt::format("the replicas need {}, and {} has {} free", size_text(plan.missing_bytes()),
                                     plan.target, size_text(plan.free_bytes)));
    show_directory_plan(context, plan);
    if (!asked.options.execute) {
        if (!plan.replicas.empty() || !plan.leaving.empty()) context.note("moldau: add --execute to carry this out");
        co_return Outcome<>();
    }
    if (const auto rate = asked.options.throttle_bytes)
        CLI_CO_CHECK(co_await throttle_disk_moves(session, asked.broker, static_cast<std::int64_t>(*rate)));
    CLI_CO_CHECK(co_await start_directory_moves(session, asked.broker, plan));
    if (!asked.options.waits) co_return Outcome<>();

    std::erase_if(names, [&plan](const TopicPartition& name) { return !plan.replicas.contains(name); });
    DirectoryPlan rest;
    CLI_CO_CHECK(co_await watch_moves(
        context, [&] { return poll_directory_moves(session, asked, names, rest); },
        "The moves go on, with their throttle. Run the command again to finish"));
    if (!names.empty()) print_result(context, fmt::format("Moves completed: {}.", names.size() - rest.replicas.size()));
    // Also the throttle of an interrupted command.
    const Outcome<> removed = co_await throttle_disk_moves(session, asked.broker, std::nullopt);
    if (removed) print_result(context, "Removed the throttle.");
    if (!removed && asked.options.throttle_bytes) co_return removed;
    if (rest.replicas.empty()) co_return Outcome<>();
    co_return failed(FailureKind::other, fmt::format("{} not moved, such as {}; the log of broker {} has the reason",
                                                     counted(rest.replicas.size(), "replica has", "replicas have"),
                                                     to_text(rest.replicas.begin()->first), asked.broker));
}

}  // namespace moldau::cli
