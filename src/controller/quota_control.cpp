// AlterClientQuotas.

#include <cmath>

#include <fmt/format.h>

#include <moldau/controller/controller.h>
#include <moldau/metadata/security_records.h>

#include "api_error.h"

namespace moldau::controller {
namespace {

using QuotaEntry = protocol::AlterClientQuotasRequest::EntryData;
/// By type. The name is null for the default.
using QuotaEntity = std::map<std::string_view, std::optional<std::string_view>>;

/// Returns what is wrong, or an empty text.
std::string check_quota_entity(const QuotaEntry& entry, const QuotaEntity& entity) {
    if (entity.empty() || entity.size() != entry.entity.size())
        return "The entity needs one name for each of its types.";
    for (const auto& [type, name] : entity) {
        if (type != "user" && type != "client-id" && type != "ip")
            return fmt::format("There is no entity type '{}'; there are user, client-id and ip.", type);
        if (name && name->empty()) return fmt::format("The name of the {} is empty.", type);
        if (type == "ip" && entity.size() > 1) return "A quota for an ip cannot be combined with a user or client-id.";
        if (type == "ip" && name && !IpAddress::parse(*name)) return fmt::format("'{}' is not an IP address.", *name);
    }
    return {};
}

std::string check_quota_values(const QuotaEntry& entry, bool is_ip) {
    std::set<std::string_view> keys;
    for (const auto& change : entry.ops) {
        const std::string_view key = change.key;
        if (!keys.insert(key).second) return fmt::format("{} is named twice.", key);
        const bool is_byte_rate = key == "producer_byte_rate" || key == "consumer_byte_rate";
        if (is_ip && key != "connection_creation_rate") return "The only quota of an ip is connection_creation_rate.";
        if (!is_ip && !is_byte_rate && key != "request_percentage" && key != "controller_mutation_rate")
            return fmt::format(
                "There is no quota '{}'; users and clients have producer_byte_rate, consumer_byte_rate, "
                "request_percentage and controller_mutation_rate.",
                key);
        if (change.remove) continue;
        if (!std::isfinite(change.value) || change.value <= 0) return fmt::format("{} must be greater than 0.", key);
        if ((is_ip || is_byte_rate) && change.value != std::floor(change.value))
            return fmt::format("{} must be a whole number.", key);
    }
    return {};
}

}  // namespace

Outcome<protocol::AlterClientQuotasResponse> Controller::handle(const protocol::AlterClientQuotasRequest& request,
                                                                const Context& /*context*/) {
    Outcome<protocol::AlterClientQuotasResponse> outcome;
    outcome.is_atomic = false;
    std::set<QuotaEntity> seen;
    for (const QuotaEntry& entry : request.entries) {
        auto& result = outcome.response.entries.emplace_back();
        protocol::ClientQuotaRecord record;
        QuotaEntity entity;
        for (const auto& part : entry.entity) {
            const auto name = part.entity_name ? std::optional(part.entity_name->owned()) : std::nullopt;
            result.entity.push_back({part.entity_type.owned(), name});
            record.entity.push_back({part.entity_type.owned(), name});
            entity.emplace(part.entity_type.view(),
                           part.entity_name ? std::optional(part.entity_name->view()) : std::nullopt);
        }
        std::string problem = check_quota_entity(entry, entity);
        if (problem.empty()) problem = check_quota_values(entry, entity.contains("ip"));
        if (problem.empty() && !seen.insert(entity).second) problem = "The request names the entity twice.";
        result.error_message.reset();
        if (!problem.empty()) {
            result.error_code = protocol::ErrorCode::invalid_request;
            result.error_message = protocol::error_text(problem);
        }
        if (!problem.empty() || request.validate_only) continue;
        for (const auto& change : entry.ops) {
            record.key = change.key.owned();
            record.remove = change.remove;
            record.value = change.remove ? 0 : change.value;
            const std::optional<double> before = metadata::find_quota(image().client_quotas, record);
            if (change.remove ? before.has_value() : before != change.value) outcome.records.push_back({record, 0});
        }
    }
    return outcome;
}

}  // namespace moldau::controller
