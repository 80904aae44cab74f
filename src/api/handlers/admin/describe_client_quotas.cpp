// DescribeClientQuotas, versions 0 and 1: the quotas in the metadata.

#include <map>
#include <optional>
#include <set>
#include <string_view>

#include <moldau/protocol/messages/describe_client_quotas.h>
#include <moldau/protocol/records/metadata_record.h>

#include "handlers.h"

namespace moldau::api {
namespace {

using protocol::ClientQuotaRecord;
using protocol::DescribeClientQuotasRequest;
using protocol::DescribeClientQuotasResponse;
using protocol::ErrorCode;

/// How a component of the filter matches the name of an entity.
constexpr std::int8_t match_exactly = 0;
constexpr std::int8_t match_default = 1;
constexpr std::int8_t match_any = 2;

/// By type, in the types' order; the name is null for the default entity of that type.
using Entity = std::map<std::string_view, std::optional<std::string_view>>;

struct Refused {
    ErrorCode error;
    std::string message;
};

std::optional<Refused> check(const DescribeClientQuotasRequest& request) {
    std::set<std::string_view> types;
    for (const auto& component : request.components) {
        const std::string_view type = component.entity_type;
        if (type.empty()) return Refused{ErrorCode::invalid_request, "An entity type of the filter is empty."};
        if (!types.insert(type).second)
            return Refused{ErrorCode::invalid_request, fmt::format("The filter names entity type {} twice.", type)};
        if (type != "user" && type != "client-id" && type != "ip")
            return Refused{ErrorCode::unsupported_version, fmt::format("There is no entity type {}.", type)};
        if (component.match_type < match_exactly || component.match_type > match_any)
            return Refused{ErrorCode::invalid_request, fmt::format("There is no match type {}.", component.match_type)};
        if (component.match.has_value() != (component.match_type == match_exactly))
            return Refused{ErrorCode::invalid_request, "A name belongs to match type 0, and to no other."};
    }
    if (types.contains("ip") && types.size() > 1)
        return Refused{ErrorCode::invalid_request, "A quota for an ip cannot be combined with a user or client-id."};
    return std::nullopt;
}

bool matches(const Entity& entity, const DescribeClientQuotasRequest& request) {
    if (request.strict && entity.size() != request.components.size()) return false;
    return std::ranges::all_of(request.components, [&entity](const auto& component) {
        const auto found = entity.find(component.entity_type);
        if (found == entity.end()) return false;
        if (component.match_type == match_any) return true;
        return component.match_type == match_default ? !found->second : found->second == component.match->view();
    });
}

}  // namespace

Answer<DescribeClientQuotasResponse> describe_client_quotas(Call& call, DescribeClientQuotasRequest& request) {
    DescribeClientQuotasResponse response;
    response.error_message.reset();
    const auto refuse = [&response](ErrorCode error, std::string_view message) {
        response.error_code = error;
        response.error_message = protocol::error_text(message);
        response.entries.reset();
    };
    if (!call.allows(Operation::describe_configs, ResourceType::cluster, cluster_resource)) {
        refuse(ErrorCode::cluster_authorization_failed, "");
        co_return response;
    }
    if (const auto refused = check(request)) {
        refuse(refused->error, refused->message);
        co_return response;
    }
    // A record for each value of an entity.
    const auto image = call.shell.node.view(call.shard()).image;
    std::map<Entity, DescribeClientQuotasResponse::EntryData> described;
    for (const auto& [key, bytes] : image->client_quotas) {
        const auto decoded = protocol::decode_metadata_record(bytes);
        const auto* quota = decoded ? std::get_if<ClientQuotaRecord>(&*decoded) : nullptr;
        if (quota == nullptr) continue;
        Entity entity;
        for (const auto& part : quota->entity)
            entity.emplace(part.entity_type.view(),
                           part.entity_name ? std::optional(part.entity_name->view()) : std::nullopt);
        if (!matches(entity, request)) continue;
        auto& entry = described[entity];
        if (entry.entity.empty())
            for (const auto& part : quota->entity) {
                auto& told = entry.entity.emplace_back();
                told.entity_type = part.entity_type.owned();
                told.entity_name = part.entity_name ? std::optional(part.entity_name->owned()) : std::nullopt;
            }
        entry.values.push_back({quota->key.owned(), quota->value});
    }
    for (auto& [entity, entry] : described) response.entries->push_back(std::move(entry));
    co_return response;
}

}  // namespace moldau::api
