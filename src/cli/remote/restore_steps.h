#pragma once
// The steps of `moldau remote restore`, in their order. Each can be repeated, and changes nothing that the cluster
// already has. Those that take the plan by reference add to its problems what they leave out. On the command's shard.

#include "remote/restore_plan.h"

namespace moldau::cli {

/// Settings of the cluster and of groups, ACLs and quotas.
runtime::Task<Outcome<>> restore_settings(const Context& context, ClusterState settings, RestorePlan& plan);
runtime::Task<Outcome<>> create_restored_topics(const Context& context, const RestorePlan& plan);
runtime::Task<Outcome<>> restore_schemas(const Context& context, RestorePlan& plan);
/// Copies the objects to the keys of the new topics, and records them in `__remote_log_metadata`.
runtime::Task<Outcome<>> copy_restored_segments(const Context& context, const RemoteStore& store,
                                                const RestorePlan& plan);
/// Waits until all in-sync replicas go on at the end of their copies.
runtime::Task<Outcome<>> await_adoption(const Context& context, const RestorePlan& plan, runtime::TimePoint deadline);
runtime::Task<Outcome<>> restore_groups(const Context& context, RestorePlan& plan);
/// Opens the topics to clients, which aborts the transactions that were open at their ends.
runtime::Task<Outcome<>> promote_restored_topics(const Context& context, const RestorePlan& plan,
                                                 runtime::TimePoint deadline);

/// A record without a key has an empty one.
struct RawRecord {
    std::optional<ByteView> key;
    std::optional<ByteView> value;
};
/// Writes in the given order, and waits for a topic that is being created. A retry may repeat records.
runtime::Task<Outcome<>> write_in_order(Session& session, TopicPartition partition, std::vector<RawRecord> records);

}  // namespace moldau::cli
