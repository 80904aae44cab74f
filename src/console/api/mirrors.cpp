// Shows the mirrors with their lag and problems.

#include <moldau/client/admin/mirror_problems.h>

#include "api/routes.h"
#include "responses.h"

namespace moldau::console {

Reply get_mirrors(Call& call) {
    MOLDAU_CO_TRY(overview, co_await client::fetch_mirrors(call.session));
    Json json;
    json.begin_object().key("problems").begin_array();
    for (const client::Problem& problem : client::find_mirror_problems(overview))
        json.begin_object().field("message", problem.message).field("remedy", problem.remedy).end_object();
    json.end_array().key("topics").begin_array();
    for (const auto& [name, topic] : overview.topics) {
        if (!overview.mirrors.contains(topic.mirror)) continue;
        const auto stopped =
            std::ranges::count_if(topic.partitions, [](const auto& each) { return each && each->needs_operator(); });
        json.begin_object().field("name", name).field("mirror", topic.mirror).field("state", name_of(topic.state));
        json.field("partitions", topic.partitions.size()).field("stopped", stopped);
        json.field("lag_records", topic.lag_records()).field("lag_ms", topic.lag_ms()).end_object();
    }
    co_return json_response(json.end_array().end_object());
}

}  // namespace moldau::console
