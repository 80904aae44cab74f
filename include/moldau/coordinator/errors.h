#pragma once
// The errors of a coordinator's log, as its callers see them.

#include <moldau/protocol/error_code.h>

namespace moldau::coordinator {

/// Returns the error that Apache Kafka reports if the coordinator's log has this one.
inline protocol::ErrorCode coordinator_error(protocol::ErrorCode error) {
    using protocol::ErrorCode;
    switch (error) {
        case ErrorCode::unknown_topic_or_partition:
        case ErrorCode::not_enough_replicas:
        case ErrorCode::request_timed_out:
            return ErrorCode::coordinator_not_available;
        case ErrorCode::not_leader_or_follower:
        case ErrorCode::kafka_storage_error:
            return ErrorCode::not_coordinator;
        case ErrorCode::message_too_large:
        case ErrorCode::record_list_too_large:
        case ErrorCode::invalid_fetch_size:
            return ErrorCode::unknown_server_error;
        default:
            return error;
    }
}

}  // namespace moldau::coordinator
