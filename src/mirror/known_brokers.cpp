#include "known_brokers.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include <moldau/config/quorum_settings.h>
#include <moldau/runtime/endpoint_text.h>

namespace moldau::mirror {
namespace {

std::string list_text(const KnownBrokers::Endpoints& endpoints) {
    std::string text;
    for (const runtime::Endpoint& each : endpoints) text += (text.empty() ? "" : ",") + runtime::to_text(each);
    return text;
}

}  // namespace

KnownBrokers::Endpoints KnownBrokers::find(const std::string& mirror, const Endpoints& bootstrap) const {
    const Source source = sources_.with([&mirror](const auto& sources) {
        const auto found = sources.find(mirror);
        return found == sources.end() ? Source() : found->second;
    });
    Endpoints brokers;
    if (source.bootstrap != list_text(bootstrap)) return brokers;
    if (const auto servers = metadata::parse_bootstrap_servers(source.brokers, ""))
        for (const metadata::Endpoint& server : *servers) brokers.push_back({server.host, server.port});
    return brokers;
}

void KnownBrokers::set(const std::string& mirror, const Endpoints& bootstrap, const Endpoints& brokers) {
    sources_.with([&](auto& sources) { sources[mirror] = {list_text(bootstrap), list_text(brokers)}; });
}

void KnownBrokers::keep_only(const std::vector<std::string>& mirrors) {
    sources_.with([&mirrors](auto& sources) {
        std::erase_if(sources, [&mirrors](const auto& each) { return std::ranges::count(mirrors, each.first) == 0; });
    });
}

std::string KnownBrokers::encode() const {
    return sources_.with([](const auto& sources) {
        std::string text;
        for (const auto& [mirror, source] : sources) {
            const std::string line = fmt::format("{} {} {}", mirror, source.bootstrap, source.brokers);
            // A source chooses its brokers' names, and must not be able to add a line for another mirror.
            if (!line.contains('\n')) text += line + "\n";
        }
        return text;
    });
}

void KnownBrokers::decode(std::string_view text) {
    for (const auto line : std::views::split(text, '\n')) {
        std::vector<std::string> words;
        for (const auto word : std::views::split(line, ' ')) words.emplace_back(word.begin(), word.end());
        if (words.size() == 3) sources_.with([&words](auto& sources) { sources[words[0]] = {words[1], words[2]}; });
    }
}

}  // namespace moldau::mirror
