#pragma once
// Lists the quotas of users, clients and addresses. On the session's shard.

#include <map>
#include <optional>
#include <string>

#include <moldau/client/session.h>

namespace moldau::client {

/// By type. The name is `nullopt` for the default.
using QuotaEntity = std::map<std::string, std::optional<std::string>>;
using QuotaValues = std::map<QuotaEntity, std::map<std::string, double>>;

/// Returns the quotas of all entities that include `entity`.
runtime::Task<Outcome<QuotaValues>> fetch_quotas(Session& session, const QuotaEntity& entity);

}  // namespace moldau::client
