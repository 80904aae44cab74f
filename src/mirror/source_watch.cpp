#include "source_watch.h"

#include <moldau/base/log.h>

namespace moldau::mirror {

using runtime::Task;

namespace {

constexpr runtime::Duration watch_interval = std::chrono::minutes(1);

}  // namespace

std::string SourceWatch::path() const {
    return runtime::join_path(node_.options().directories().front(), ".moldau-mirror-sources");
}

Task<void> SourceWatch::update(std::map<std::string, metadata::MirrorSettings> mirrors) {
    if (mirrors == mirrors_) co_return;
    mirrors_ = std::move(mirrors);
    has_changes_ = true;
    scheduler_.wake();
    if (std::exchange(is_started_, true)) co_return;
    const Result<Bytes> content =
        co_await runtime::run_blocking(disk_, sessions_.shard(), [this] { return runtime::read_whole(disk_, path()); });
    if (content) saved_ = text_of(*content);
    known_.decode(saved_);
    scheduler_.spawn(run());
}

Task<void> SourceWatch::run() {
    while (!scheduler_.is_stopped()) {
        has_changes_ = false;
        const std::map<std::string, metadata::MirrorSettings> mirrors = mirrors_;
        std::vector<std::string> names;
        names.reserve(mirrors.size());
        for (const auto& [name, settings] : mirrors) names.push_back(name);
        known_.keep_only(names);
        co_await save();
        // The mirror's rounds report a source that does not respond.
        for (const auto& [name, settings] : mirrors)
            if (co_await ask(name, settings)) co_await save();
        const auto next = mirrors.empty() ? runtime::never : sessions_.shard().now() + watch_interval;
        if (!has_changes_) co_await scheduler_.wait(next);
    }
}

Task<Outcome<>> SourceWatch::ask(std::string mirror, metadata::MirrorSettings settings) {
    MOLDAU_CO_TRY(source, co_await sessions_.open_source(mirror, settings));
    MOLDAU_CO_CHECK(co_await refresh_source(*source, settings.source_cluster_id, std::vector<std::string>()));
    KnownBrokers::Endpoints brokers;
    for (const auto& [id, broker] : source->cluster().brokers) brokers.push_back(broker.endpoint);
    if (!brokers.empty()) known_.set(mirror, source->bootstrap(), brokers);
    co_return Outcome<>();
}

Task<void> SourceWatch::save() {
    const std::string text = known_.encode();
    if (text == saved_ || scheduler_.is_stopped()) co_return;
    const Result<> written = co_await runtime::run_blocking(
        disk_, sessions_.shard(), [&] { return runtime::write_atomically(disk_, path(), bytes_of(text)); });
    if (written) {
        saved_ = text;
    } else {
        log::warn("after a restart, the mirrors will know only their bootstrap servers: {}", written.error().message);
    }
}

}  // namespace moldau::mirror
