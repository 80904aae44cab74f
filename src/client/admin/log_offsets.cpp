#include <moldau/client/admin/log_offsets.h>
#include <moldau/client/offsets.h>

namespace moldau::cli {

using runtime::Task;

Task<Outcome<>> refresh_topics_of(Session& session, const TopicPartitionSet& partitions) {
    co_return co_await session.refresh(topics_of(partitions));
}

bool is_there(const Session& session, const TopicPartition& partition) {
    const TopicInfo* topic = session.topic(partition.topic);
    return topic != nullptr && topic->error == protocol::ErrorCode::none &&
           topic->partitions.contains(partition.partition);
}

Task<Outcome<PartitionOffsets>> log_offsets(Session& session, const TopicPartitionSet& partitions, Timestamp time,
                                            Outage& outage) {
    co_return co_await list_offsets(session, partitions, time, false, outage);
}

}  // namespace moldau::cli
