#include "api/routes.h"

namespace moldau::console {

std::span<const Route> api_routes() {
    using enum Route::Kind;
    static constexpr Route routes[] = {
        {get, "/api/cluster", get_cluster},
        {get, "/api/health", get_health},
        {get, "/api/standing", get_standing},
        {get, "/api/clients", get_clients},
        {get, "/api/totals", get_totals},
        {get, "/api/history", get_history},
        {get, "/api/configs", get_configs},
        {change, "/api/configs/change", change_config},
        {get, "/api/mirrors", get_mirrors},
        {get, "/api/moves", get_moves},
        {query, "/api/moves/plan", plan_moves},
        {change, "/api/moves/start", start_moves},
        {change, "/api/moves/cancel", cancel_moves},
        {change, "/api/moves/finish", finish_moves},
        {get, "/api/balancer", get_balancer},
        {change, "/api/balancer/pause", change_balancer_pause},
        {get, "/api/topics", get_topics},
        {get, "/api/topic", get_topic},
        {change, "/api/topic/create", create_topic},
        {change, "/api/topic/grow", grow_topic},
        {change, "/api/topic/empty", empty_topic},
        {change, "/api/topic/delete", delete_topic},
        {query, "/api/records/search", search_records},
        {query, "/api/records/tail", tail_records},
        {get, "/api/record", get_record},
        {get, "/api/record/download", download_record},
        {change, "/api/record/produce", produce_record},
        {change, "/api/record/copy", copy_record},
        {get, "/api/groups", get_groups},
        {get, "/api/group", get_group},
        {query, "/api/group/plan", plan_group_reset},
        {change, "/api/group/reset", reset_group},
        {change, "/api/group/delete", delete_group},
        {change, "/api/group/forget", delete_group_offsets},
        {get, "/api/registry", read_registry},
        {query, "/api/registry/check", check_schema},
        {change, "/api/registry/change", change_registry},
        {get, "/api/rules", get_rules},
        {get, "/api/users", get_users},
        {change, "/api/user/set", set_user},
        {change, "/api/user/delete", delete_user},
        {get, "/api/acls", get_acls},
        {change, "/api/acls/add", add_acls},
        {change, "/api/acls/delete", delete_acls},
    };
    return routes;
}

}  // namespace moldau::console
