#pragma once
// The paths of the API that need a login. Names are arguments rather than parts of paths, because browsers and proxies
// rewrite paths with "." or "/" in a name.

#include <span>

#include "call.h"

namespace moldau::console {

struct Route {
    enum class Kind : std::uint8_t {
        get,
        query,   ///< a POST that changes nothing
        change,  ///< a POST that a read-only console rejects
    };
    Kind kind;
    const char* path;
    Reply (*handler)(Call& call);
};

std::span<const Route> api_routes();

// balancer.cpp
Reply get_balancer(Call& call);
Reply change_balancer_pause(Call& call);
// clients.cpp
Reply get_clients(Call& call);
// cluster.cpp
Reply get_standing(Call& call);
Reply get_cluster(Call& call);
Reply get_health(Call& call);
// configs.cpp
Reply get_configs(Call& call);
Reply change_config(Call& call);
// groups.cpp
Reply get_groups(Call& call);
Reply get_group(Call& call);
Reply plan_group_reset(Call& call);
Reply reset_group(Call& call);
Reply delete_group(Call& call);
Reply delete_group_offsets(Call& call);
// mirrors.cpp
Reply get_mirrors(Call& call);
// moves.cpp
Reply get_moves(Call& call);
Reply plan_moves(Call& call);
Reply start_moves(Call& call);
Reply cancel_moves(Call& call);
Reply finish_moves(Call& call);
// produce.cpp
Reply produce_record(Call& call);
Reply copy_record(Call& call);
// reading.cpp
Reply search_records(Call& call);
Reply tail_records(Call& call);
Reply get_record(Call& call);
Reply download_record(Call& call);
// registry.cpp
Reply read_registry(Call& call);
Reply check_schema(Call& call);
Reply change_registry(Call& call);
// rules.cpp
Reply get_rules(Call& call);
// security.cpp
Reply get_users(Call& call);
Reply set_user(Call& call);
Reply delete_user(Call& call);
Reply get_acls(Call& call);
Reply add_acls(Call& call);
Reply delete_acls(Call& call);
// throughput.cpp
Reply get_totals(Call& call);
Reply get_history(Call& call);
// topics.cpp
Reply get_topics(Call& call);
Reply get_topic(Call& call);
Reply create_topic(Call& call);
Reply grow_topic(Call& call);
Reply empty_topic(Call& call);
Reply delete_topic(Call& call);

}  // namespace moldau::console
