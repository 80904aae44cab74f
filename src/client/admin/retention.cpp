#include <array>

#include <moldau/base/number.h>
#include <moldau/client/admin/retention.h>
#include <moldau/client/time_span.h>

namespace moldau::client {
namespace {

std::string size_limit_text(std::int64_t bytes) {
    static constexpr std::array units{"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"};
    auto amount = static_cast<double>(bytes);
    std::size_t unit = 0;
    for (; amount >= 1024; ++unit) amount /= 1024;
    return fmt::format("{:.4g}{} per partition", amount, units.at(unit));
}

}  // namespace

std::string retention_text(const std::vector<ConfigEntry>& configs) {
    const auto value_of = [&configs](std::string_view key) {
        const auto found = std::ranges::find(configs, key, &ConfigEntry::name);
        return found == configs.end() ? std::string() : found->value.value_or("");
    };
    const std::string policy = value_of("cleanup.policy");
    const auto ms = parse_number<std::int64_t>(value_of("retention.ms"));
    const auto bytes = parse_number<std::int64_t>(value_of("retention.bytes"));
    if (!ms || !bytes) return "";
    std::string limits;
    if (policy.contains("delete") && *ms >= 0) limits = time_span_text(*ms);
    if (policy.contains("delete") && *bytes >= 0) limits += (limits.empty() ? "" : " or ") + size_limit_text(*bytes);
    if (policy.contains("compact")) return limits.empty() ? "compacted" : "compacted, " + limits;
    return limits.empty() ? "forever" : limits;
}

runtime::Task<std::map<std::string, std::string>> fetch_retentions(Session& session, std::vector<std::string> topics) {
    std::map<std::string, std::string> texts;
    // Each denial is audited, so a user without the right is found out with few topics.
    std::size_t batch_size = 3;
    for (std::span<const std::string> rest = topics; !rest.empty(); batch_size = 1000) {
        const auto batch = rest.first(std::min(batch_size, rest.size()));
        rest = rest.subspan(batch.size());
        const auto request = configs_request(ConfigEntity::Kind::topic, {batch.begin(), batch.end()},
                                             {"cleanup.policy", "retention.ms", "retention.bytes"});
        const auto answer = co_await session.call(request);
        if (!answer) break;
        for (const auto& result : answer->message.results) {
            std::vector<ConfigEntry> configs;
            for (const auto& each : result.configs)
                if (each.value) configs.push_back({each.name.str(), each.value->str(), ""});
            if (std::string text = retention_text(configs); !text.empty())
                texts[result.resource_name.str()] = std::move(text);
        }
        if (texts.empty()) break;
    }
    co_return texts;
}

}  // namespace moldau::client
