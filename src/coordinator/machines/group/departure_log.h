#pragma once
// The members that have recently left one group, by their hosts. Soft state, which names the source of rebalances.

#include <string_view>
#include <vector>

#include <fmt/format.h>

#include <moldau/coordinator/group_status.h>

namespace moldau::coordinator {

/// Names a member for the log. Requires: `member` has a `client_host`.
std::string described(std::string_view member_id, const auto& member) {
    const std::string_view host = member.client_host;
    return fmt::format("member {} at {}", member_id, host.substr(host.starts_with('/') ? 1 : 0));
}

class DepartureLog {
 public:
    /// `member` has a client_id and a client_host.
    void add(const auto& member, std::string_view reason, Timestamp now) {
        add(member.client_id, member.client_host, reason, now);
    }
    void add(std::string_view client_id, std::string_view host, std::string_view reason, Timestamp now);
    void forget_old(Timestamp now);
    const std::vector<Departures>& by_host() const { return by_host_; }

 private:
    std::vector<Departures> by_host_;  ///< the newest last
};

}  // namespace moldau::coordinator
