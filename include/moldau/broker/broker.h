#pragma once
// A whole node: its parts, and the order in which they start and stop. It sees only runtime's interfaces, so the
// program and the simulator run the same one. Owned by either; on the first shard.

#include <array>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <moldau/api/api_service.h>
#include <moldau/background/service.h>
#include <moldau/mirror/mirrors.h>
#include <moldau/net/server.h>
#include <moldau/node/node.h>
#include <moldau/remote/remote_storage.h>
#include <moldau/tables/tables.h>

namespace moldau::broker {

struct Listener {
    std::string name;
    runtime::Endpoint bind;
    bool is_controller = false;
    std::shared_ptr<runtime::Tls> tls = nullptr;
};

/// All that it refers to must outlive the broker.
struct Options {
    node::NodeOptions node;
    std::vector<Listener> listeners{};
    net::ServerOptions server{};
    net::ServerOptions controller_server{};
    api::Security* security = nullptr;
    mirror::MirrorOptions mirrors{};
    bool has_balancer = true;
    std::optional<tables::Options> tables{};
    std::optional<remote::RemoteOptions> remote{};
    /// False if no call to storage can hang for ever. A stop that does not end is then a bug, which no limit may hide.
    bool abandons_hung_stops = true;
};

/// The steps that a process adds to start and stop, in the order of their calls. An error ends the start.
class Host {
 public:
    virtual ~Host() = default;

    virtual Result<> before_start() { return {}; }
    virtual void on_directories_open() {}
    /// The node has the cluster's metadata, and the clients' listeners open next.
    virtual runtime::Task<void> before_listening() { co_return; }
    virtual runtime::Task<Result<>> on_accepting() { co_return Result<>(); }
    virtual void on_ready() {}
    /// Not called for a start that a stop has interrupted.
    virtual void on_start_failure(const Error& error) = 0;

    /// These two also follow a start that has failed.
    virtual runtime::Task<void> before_stop() { co_return; }
    /// The node has handed its leaderships over, and still serves requests.
    virtual runtime::Task<void> after_leaving() { co_return; }
};

struct Ending {
    enum class Cause : std::uint8_t { asked, start_failed, failed };

    Cause cause = Cause::asked;
    bool was_ready = false;
    bool is_clean = false;  ///< everything is durable
    /// Threads may still use a service. The process must then end without joining them or destroying the broker.
    bool has_hung_threads = false;
};

class Broker {
 public:
    /// `control` runs the quorum and serves the controller's listeners, so that no busy shard costs an election.
    /// Requires: the shards do not run yet.
    Broker(const runtime::World& world, runtime::Shard& control, Options options);
    ~Broker();

    /// Starts, serves until stop() or a failure, and stops. Requires: called once.
    runtime::Task<Ending> run(Host& host);
    /// Lets run() stop, also during its start.
    void stop();
    bool is_serving() const { return ending_.was_ready && !is_stopping_; }

    /// Returns the services' part of /metrics.
    runtime::Task<std::string> metrics();

    node::Node& node() { return node_; }
    api::ApiServices& apis() { return apis_; }
    /// Returns a transport that reaches this node's listeners at their bound addresses. Connect from on_accepting() on.
    runtime::Transport& local_transport();
    /// Requires: the listener is open.
    const runtime::Endpoint& bound(const std::string& listener) const { return bound_.at(listener); }

 private:
    class LocalShortcut;
    enum class Role : std::uint8_t { controller, broker };

    runtime::Task<Result<>> start(Host& host);
    Result<> listen(Role role);
    runtime::Task<void> shut_down(Host& host);
    runtime::Task<void> stop_service(background::Service& service);

    runtime::Shard& first_;
    const std::array<runtime::Shard*, 1> control_;
    const std::vector<Listener> listeners_;
    const bool abandons_hung_stops_;
    const std::unique_ptr<LocalShortcut> local_;
    api::AllowAll authorizer_;
    node::Node node_;
    api::ApiServices apis_;
    net::Server server_;
    api::ApiServices controller_apis_;
    net::Server controller_server_;
    std::vector<std::unique_ptr<background::Service>> services_;  ///< in the order of their starts and their stops
    std::list<runtime::Gate> limited_stops_;                      ///< an abandoned stop outlives stop_service()
    std::map<std::string, runtime::Endpoint> bound_;              ///< by the listener's name
    Ending ending_;
    bool is_stopping_ = false;
    runtime::Signal stop_{first_};
};

}  // namespace moldau::broker
