#include "store.h"

#include <algorithm>
#include <atomic>
#include <thread>

#include <moldau/cli/security_host.h>
#include <moldau/config/config_providers.h>
#include <moldau/metadata/configs.h>
#include <moldau/objects/settings.h>
#include <moldau/runtime/guarded.h>

#include "topics/topic_pattern.h"

namespace moldau::cli {
namespace {

/// The file may hold only the store's settings, so it is not checked as a node's.
Result<RemoteStore> open_store_of(Environment& environment, const std::string& text, const security::Host& host) {
    MOLDAU_TRY(file, parse_properties(text));
    MOLDAU_TRY(warnings, metadata::resolve_variables(file, {host.variable, host.read_file}));
    for (const std::string& warning : warnings) report_remote_problem(environment.terminal(), "warning: " + warning);
    metadata::normalise(file);
    MOLDAU_TRY(settings, objects::read_store_settings(file, host));
    for (const std::string& warning : settings.warnings)
        report_remote_problem(environment.terminal(), "warning: " + warning);
    MOLDAU_TRY(store, objects::open_store(settings, environment.disk(), host));
    return RemoteStore{std::move(store), std::move(settings.key_prefix)};
}

}  // namespace

Outcome<> open_remote_store(Environment& environment, RemoteCommand& asked) {
    if (asked.verb == RemoteCommand::Verb::new_generation) return {};
    const security::Host host = make_security_host();
    const Result<std::string> text = host.read_file(asked.config);
    if (!text) return std::unexpected(failure_of(text.error()));
    Result<RemoteStore> store = open_store_of(environment, *text, host);
    if (!store) return failed(FailureKind::other, fmt::format("{}: {}", asked.config, store.error().message));
    asked.store = std::make_shared<const RemoteStore>(std::move(*store));
    return {};
}

Result<> for_each_at_once(std::size_t count, const backup::IndexedWork& work) {
    constexpr std::size_t requests_at_once = 32;
    std::atomic<std::size_t> next = 0;
    runtime::Guarded<Result<>> outcome;
    const auto take_turns = [&] {
        for (std::size_t index = next++; index < count; index = next++) {
            Result<> done = work(index);
            if (done) continue;
            next = count;
            outcome.with([&done](Result<>& failure) { failure = std::move(done); });
        }
    };
    std::vector<std::jthread> threads;
    while (threads.size() < std::min(requests_at_once, count)) threads.emplace_back(take_turns);
    threads.clear();
    return outcome.with([](Result<>& result) { return std::move(result); });
}

Outcome<std::vector<backup::TopicPattern>> stored_topic_patterns(const RemoteCommand& asked) {
    std::vector<backup::TopicPattern> patterns;
    for (const std::string& pattern : asked.topics) {
        Result<TopicMatcher> matcher = matcher_of(pattern);
        if (!matcher) return failed(FailureKind::invalid, matcher.error().message);
        patterns.push_back({pattern, std::move(*matcher)});
    }
    return patterns;
}

ExitCode report_remote_problem(Terminal& terminal, std::string_view message) {
    terminal.write_error(fmt::format("moldau: {}\n", visible(message)));
    return ExitCode::failed;
}

}  // namespace moldau::cli
