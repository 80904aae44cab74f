#include "unsupported.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "core/settings.h"

namespace moldau::registry {
namespace {

struct Restriction {
    std::string_view name;
    std::array<std::string_view, 3> supported{};  ///< values in lower case, besides the empty one
};

constexpr Restriction restricted_parameters[] = {
    {"aliases", {"false"}}, {"associationType"},
    {"findTags"},           {"format", {"default", "resolved", "serialized"}},
    {"lifecycle"},          {"referenceFormat", {"default", "qualified"}},
    {"resourceType"}};

constexpr Restriction restricted_fields[] = {{"aliasForDeks"},
                                             {"compatibilityPolicy", {"strict", "lenient"}},
                                             {"propagateSchemaTags", {"false"}},
                                             {"schemaTagsToAdd"},
                                             {"schemaTagsToRemove"},
                                             {"validateFields", {"false"}}};

Outcome<> check_restriction(const Call& call, const Restriction& restriction, std::string_view value) {
    const std::string lower = lower_case(value);
    if (value.empty() || std::ranges::count(restriction.supported, std::string_view(lower)) > 0 ||
        is_enabled(config_in_force(call.store, call.subject), "ignoreUnsupported", false))
        return {};
    return problem(Code::unprocessable,
                   fmt::format("This registry does not implement {}={:.100}. Leave it out, or set ignoreUnsupported to "
                               "true in the config.",
                               restriction.name, value));
}

}  // namespace

Outcome<> check_supported(const Call& call) {
    for (const auto& [name, value] : call.request.query)
        for (const Restriction& restriction : restricted_parameters)
            if (restriction.name == name) MOLDAU_CHECK(check_restriction(call, restriction, value));
    for (const Restriction& restriction : restricted_fields) {
        const boost::json::value* value = member_of(call.body, restriction.name);
        if (value == nullptr) continue;
        const std::string text = value->is_string() ? std::string(value->get_string()) : canonical_json(*value);
        MOLDAU_CHECK(check_restriction(call, restriction, text));
    }
    return {};
}

}  // namespace moldau::registry
