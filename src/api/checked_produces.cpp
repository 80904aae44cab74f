#include "checked_produces.h"

namespace moldau::api {

metadata::RecordChecks CheckedProduces::checks_of(const metadata::Image& image, const std::string& topic) {
    resource_.name = topic;
    const metadata::ConfigMap& settings = image.configs_of(resource_);
    return settings.empty() ? metadata::RecordChecks() : metadata::record_checks_of(settings);
}

void CheckedProduces::wait(const net::Peer& peer, std::span<CheckedBatch> batches, CheckedRequest& request,
                           std::function<void()> resume) {
    const auto [line, is_new] = lines_.try_emplace(peer.id);
    line->second.push_back({batches, request, std::move(resume)});
    if (is_new) runtime::spawn(shard_, run_line(peer.id));
}

runtime::Task<void> CheckedProduces::run_line(std::uint64_t peer) {
    for (std::deque<Waiting>& line = lines_.at(peer); !line.empty(); line.pop_front()) {
        co_await checker_.decide(line.front().batches, line.front().request);
        line.front().resume();
    }
    lines_.erase(peer);
}

}  // namespace moldau::api
