#pragma once
// Asks the coordinators of groups or of transactional ids: finds them, finds them again after they moved, and waits for
// one that is not ready, until the session's timeout. Owned by one command; on its shard.

#include <map>
#include <optional>
#include <string>
#include <type_traits>

#include <moldau/client/outage.h>
#include <moldau/client/session.h>
#include <moldau/protocol/error_code.h>
#include <moldau/runtime/backoff.h>

namespace moldau::client {

/// As FindCoordinator numbers them.
enum class CoordinatorKind : std::int8_t { group = 0, transaction = 1 };

/// Whether another broker, or the same a little later, will know of the key.
bool is_for_another_try(protocol::ErrorCode error);

class Coordinators {
 public:
    Coordinators(Session& session, CoordinatorKind kind, Outage::Notify notice);

    /// Sends the request to the coordinator of `key`, again while it may succeed later. `error_of` returns the error in
    /// an answer that concerns the coordinator. `request` must live until the call is over.
    template <class Request, class ErrorOf>
    runtime::Task<Outcome<Answer<typename Request::Response>>> ask(std::string key, const Request& request,
                                                                   ErrorOf error_of, CallOptions options = {}) {
        return persist([this, key = std::move(key), &request, error_of, options] {
            return ask_once(key, request, error_of, options);
        });
    }

    /// Repeats `attempt`, which returns a task of an Outcome, while another try may help and there is time for it.
    template <class Attempt>
    std::invoke_result_t<Attempt&> persist(Attempt attempt) {
        const runtime::TimePoint began = session_.shard().now();
        runtime::Backoff backoff(first_pause, last_pause);
        while (true) {
            outage_.begin();
            auto outcome = co_await attempt();
            if (outcome) {
                outage_.succeeded();
                co_return outcome;
            }
            if (!co_await may_try_again(outcome.error(), began, backoff.next())) co_return outcome;
        }
    }

    /// Returns the broker that coordinates `key`. The answer is kept until it is forgotten.
    runtime::Task<Outcome<NodeId>> find(std::string key);
    void forget(const std::string& key) { nodes_.erase(key); }

    /// Asks for the cluster's brokers anew.
    runtime::Task<Outcome<>> refresh_brokers();

    Outage& outage() { return outage_; }
    /// For how long to try from now on; by default the session's timeout.
    void set_patience(runtime::Duration patience) { patience_ = patience; }

    /// "group 'readers'", "transactional id 'payments'"
    std::string name_of(const std::string& key) const;

 private:
    static constexpr runtime::Duration first_pause = std::chrono::milliseconds(20);
    static constexpr runtime::Duration last_pause = std::chrono::milliseconds(100);

    template <class Request, class ErrorOf>
    runtime::Task<Outcome<Answer<typename Request::Response>>> ask_once(std::string key, const Request& request,
                                                                        ErrorOf error_of, CallOptions options) {
        CLI_CO_TRY(node, co_await find(key));
        options.node = node;
        auto answer = co_await session_.call(request, options);
        const protocol::ErrorCode error = answer ? error_of(answer->message) : protocol::ErrorCode::none;
        if (!answer || is_for_another_try(error)) forget(key);
        if (is_for_another_try(error) || error == protocol::ErrorCode::concurrent_transactions)
            co_return std::unexpected(failure_of(error, name_of(key)));
        co_return answer;
    }
    /// Reports a failure; waits for `pause` if another try may help and there is time for it.
    runtime::Task<bool> may_try_again(Failure failure, runtime::TimePoint began, runtime::Duration pause);

    Session& session_;
    CoordinatorKind kind_;
    Outage outage_;
    std::optional<runtime::Duration> patience_;
    std::map<std::string, NodeId> nodes_;
};

}  // namespace moldau::client
