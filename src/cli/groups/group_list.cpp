#include <moldau/client/group_client.h>

#include "../commands.h"
#include "kafka_tools/kafka_text.h"
#include "output/flat_list.h"

namespace moldau::cli {

CommandTask run_command(const Context& context, const GroupList& asked) {
    GroupClient groups(context.session, context.notices());
    const auto listed = co_await groups.list(asked.states, asked.types);
    if (!listed) co_return context.report(listed.error());
    if (context.is_kafka_tool()) {
        context.print(kafka_groups_text(*listed, asked));
        co_return ExitCode::ok;
    }
    FlatList list({{"GROUP", "group"}, {"TYPE", "type"}, {"STATE", "state"}, {"PROTOCOL", "protocol_type"}});
    for (const ListedGroup& group : *listed) {
        const std::string protocol_text = group.protocol_type.empty() ? "-" : group.protocol_type;
        list.add({group.id, group.type, group.state, {group.protocol_type, protocol_text}});
    }
    if (listed->empty())
        context.note("moldau: there are no {}groups", asked.states.empty() && asked.types.empty() ? "" : "such ");
    context.print(list.text(context.json()));
    co_return ExitCode::ok;
}

}  // namespace moldau::cli
