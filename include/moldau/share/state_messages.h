#pragma once
// Converts between StateRequest, StateResult and the partitions of Kafka's five requests for share state, which have
// different subsets of the same fields. Pure.

#include <moldau/protocol/messages/delete_share_group_state.h>
#include <moldau/protocol/messages/initialize_share_group_state.h>
#include <moldau/protocol/messages/read_share_group_state.h>
#include <moldau/protocol/messages/read_share_group_state_summary.h>
#include <moldau/protocol/messages/write_share_group_state.h>
#include <moldau/share/state.h>

namespace moldau::share {

/// Fills the fields that `partition` has. `From` is StateRequest or StateResult.
template <class From, class Partition>
void write_state_fields(const From& from, Partition& partition) {
    if constexpr (requires { partition.state_epoch; }) partition.state_epoch = from.state_epoch;
    if constexpr (requires { partition.leader_epoch; }) partition.leader_epoch = from.leader_epoch;
    if constexpr (requires { partition.start_offset; }) partition.start_offset = from.start;
    if constexpr (requires { partition.delivery_complete_count; }) partition.delivery_complete_count = from.finished;
    if constexpr (requires { partition.state_batches; }) append_batches(from.ranges, partition.state_batches);
}

/// Takes over the fields that `partition` has. `To` is StateRequest or StateResult.
template <class Partition, class To>
void read_state_fields(const Partition& partition, To& to) {
    if constexpr (requires { partition.state_epoch; }) to.state_epoch = partition.state_epoch;
    if constexpr (requires { partition.leader_epoch; }) to.leader_epoch = partition.leader_epoch;
    if constexpr (requires { partition.start_offset; }) to.start = partition.start_offset;
    if constexpr (requires { partition.delivery_complete_count; }) to.finished = partition.delivery_complete_count;
    if constexpr (requires { partition.state_batches; }) to.ranges = ranges_of(partition.state_batches);
}

}  // namespace moldau::share
