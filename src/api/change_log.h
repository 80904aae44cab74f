#pragma once
// Log lines about changes that clients asked for: one for each request, with the client's id and address. Lists of
// names are cut after a few, but the audit log gets an event for each resource. A change that is written, but not in
// force when the client's timeout passes, is logged as well.

#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/result.h>
#include <moldau/protocol/messages/alter_configs.h>
#include <moldau/protocol/messages/create_partitions.h>
#include <moldau/protocol/messages/create_topics.h>
#include <moldau/protocol/messages/delete_topics.h>
#include <moldau/protocol/messages/incremental_alter_configs.h>

#include "call.h"

namespace moldau::api {

/// `cause`: why the broker creates the topics, if the client has not sent CreateTopics.
void log_creation(const Call& call, const protocol::CreateTopicsRequest& request,
                  const Result<protocol::CreateTopicsResponse>& answer, std::string_view cause = {});
void log_deletion(const Call& call, const protocol::DeleteTopicsRequest& request,
                  const Result<protocol::DeleteTopicsResponse>& answer);
/// For changes of security, of which none is left out.
void log_changes(const Call& call, std::string_view subject, const std::vector<std::string>& changes);
/// `topics`: those of which records were deleted.
void log_trimming(const Call& call, const std::vector<std::string>& topics);
void log_growth(const Call& call, const protocol::CreatePartitionsRequest& request,
                const Result<protocol::CreatePartitionsResponse>& answer);
/// Leaves out the values of secrets.
void log_alteration(const Call& call, const protocol::AlterConfigsRequest& request,
                    const Result<protocol::AlterConfigsResponse>& answer);
void log_alteration(const Call& call, const protocol::IncrementalAlterConfigsRequest& request,
                    const Result<protocol::IncrementalAlterConfigsResponse>& answer);

}  // namespace moldau::api
