#include <moldau/coordinator/driver.h>
#include <moldau/coordinator/group_machine.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/node/marker_writer.h>
#include <moldau/runtime/all.h>

namespace moldau::node {
namespace {

using protocol::ErrorCode;
using replication::TransactionEnd;
using runtime::Task;

/// What the sender of markers knows: it finds the coordinator anew.
ErrorCode as_of_partition(ErrorCode error) {
    switch (error) {
        case ErrorCode::not_coordinator:
        case ErrorCode::coordinator_load_in_progress:
            return ErrorCode::not_leader_or_follower;
        default:
            return error;
    }
}

Task<ErrorCode> append_and_wait(std::shared_ptr<replication::Partition> partition, TransactionEnd end,
                                runtime::TimePoint deadline) {
    const replication::AppendOutcome appended = partition->append_marker(end);
    if (appended.error != ErrorCode::none) co_return appended.error;
    co_return co_await partition->acknowledged_by(appended.end, deadline);
}

Task<ErrorCode> write_one(runtime::Shard& home, const View& view, NodeId self, const NamedPartition& name,
                          TransactionEnd end, runtime::TimePoint deadline) {
    const metadata::TopicPtr topic = view.image->find_topic(std::string_view(name.first));
    if (topic == nullptr) co_return ErrorCode::unknown_topic_or_partition;
    if (name.first == metadata::consumer_offsets_topic) {
        const auto* driver = view.groups.find(name.second);
        if (driver == nullptr) co_return ErrorCode::not_leader_or_follower;
        co_return as_of_partition(co_await (*driver)->end_transaction(home, end));
    }
    const FoundPartition found = view.find(*topic, name.second, self);
    if (!found.partition) co_return found.error;
    co_return co_await runtime::run_on(home, found.partition->shard(), [partition = found.partition, end, deadline] {
        return append_and_wait(partition, end, deadline);
    });
}

}  // namespace

Task<std::vector<ErrorCode>> write_markers(runtime::Shard& home, View view, NodeId self, TransactionEnd end,
                                           std::span<const NamedPartition> partitions, runtime::TimePoint deadline) {
    std::vector<Task<ErrorCode>> writes;
    writes.reserve(partitions.size());
    for (const NamedPartition& name : partitions) writes.push_back(write_one(home, view, self, name, end, deadline));
    co_return co_await runtime::all(home, std::move(writes));
}

}  // namespace moldau::node
