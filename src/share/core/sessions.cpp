#include <algorithm>

#include <moldau/share/sessions.h>

namespace moldau::share {

using protocol::ErrorCode;

std::expected<Sessions::Map::iterator, ErrorCode> Sessions::advance(const SessionKey& key, std::int32_t epoch) {
    const auto found = sessions_.find(key);
    if (found == sessions_.end()) return std::unexpected(ErrorCode::share_session_not_found);
    if (epoch == closing_epoch) return found;
    if (epoch != found->second.next_epoch) return std::unexpected(ErrorCode::invalid_share_session_epoch);
    found->second.next_epoch = epoch == INT32_MAX ? 1 : epoch + 1;
    return found;
}

std::vector<SessionPartition> Sessions::close(Map::iterator session) {
    std::vector<SessionPartition> partitions;
    for (const TopicPartition& name : session->second.partitions) partitions.push_back({name});
    partitions_ -= partitions.size();
    sessions_.erase(session);
    return partitions;
}

std::expected<std::vector<SessionPartition>, ErrorCode> Sessions::fetch(const SessionKey& key,
                                                                        const SessionRequest& request) {
    Map::iterator found;
    if (request.epoch == opening_epoch) {
        if (const auto replaced = sessions_.find(key); replaced != sessions_.end()) close(replaced);
        if (sessions_.size() >= max_sessions_) return std::unexpected(ErrorCode::share_session_limit_reached);
        found = sessions_.emplace(key, Session{.connection = request.connection}).first;
    } else if (const auto advanced = advance(key, request.epoch)) {
        found = *advanced;
    } else {
        return std::unexpected(advanced.error());
    }
    if (request.epoch == closing_epoch) return close(found);

    Session& session = found->second;
    if (partitions_ + request.added.size() > max_session_partitions) {
        close(found);
        return std::unexpected(ErrorCode::share_session_limit_reached);
    }
    std::set<TopicPartition> added;
    for (const TopicPartition& name : request.added)
        if (session.partitions.insert(name).second) added.insert(name);
    partitions_ += added.size();
    for (const TopicPartition& name : request.forgotten) partitions_ -= session.partitions.erase(name);

    std::vector<SessionPartition> partitions;
    partitions.reserve(session.partitions.size());
    for (const TopicPartition& name : session.partitions) partitions.push_back({name, added.contains(name)});
    if (!partitions.empty()) {
        const auto first = static_cast<std::ptrdiff_t>(session.fetches++ % partitions.size());
        std::ranges::rotate(partitions, partitions.begin() + first);
    }
    return partitions;
}

std::expected<std::vector<SessionPartition>, ErrorCode> Sessions::acknowledge(const SessionKey& key,
                                                                              std::int32_t epoch) {
    if (epoch == opening_epoch) return std::unexpected(ErrorCode::invalid_share_session_epoch);
    const auto found = advance(key, epoch);
    if (!found) return std::unexpected(found.error());
    return epoch == closing_epoch ? close(*found) : std::vector<SessionPartition>();
}

std::vector<ClosedSession> Sessions::close_all_of(std::uint64_t connection) {
    std::vector<ClosedSession> closed;
    for (auto next = sessions_.begin(); next != sessions_.end();) {
        const auto session = next++;
        if (session->second.connection != connection) continue;
        SessionKey key = session->first;
        closed.push_back({std::move(key), close(session)});
    }
    return closed;
}

}  // namespace moldau::share
