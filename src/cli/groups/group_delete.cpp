#include <moldau/base/json.h>
#include <moldau/client/group_client.h>

#include "../commands.h"

namespace moldau::cli {

CommandTask run_command(const Context& context, const GroupDelete& asked) {
    GroupClient groups(context.session, context.notices());
    std::vector<std::string> ids = asked.groups;
    if (asked.all_groups) {
        auto listed = co_await groups.consumer_groups(!context.is_kafka_tool());
        if (!listed) co_return context.report(listed.error());
        ids = std::move(*listed);
        if (ids.empty()) context.note("moldau: there are no groups");
    }
    ExitCode code = ExitCode::ok;
    Json json;
    json.begin_array();
    for (const std::string& group : ids) {
        if (const Outcome<> removed = co_await groups.remove(group); !removed) {
            code = first_failure(code, context.report(removed.error()));
        } else if (context.json()) {
            json.begin_object().field("group", group).field("deleted", true).end_object();
        } else {
            context.print(fmt::format("Deleted group {}.\n", group));
        }
    }
    if (context.json()) context.print(json.end_array().take() + "\n");
    co_return code;
}

}  // namespace moldau::cli
