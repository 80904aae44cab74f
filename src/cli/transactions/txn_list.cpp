#include <moldau/base/json.h>
#include <moldau/client/admin/transaction_client.h>

#include "../commands.h"
#include "output/table.h"

namespace moldau::cli {

CommandTask txn_list(const Context& context, const TransactionList& asked) {
    TransactionClient transactions(context.session, context.notices());
    const auto listed = co_await transactions.list(asked);
    if (!listed) co_return context.report(listed.error());
    Table table({{"TRANSACTIONAL ID"}, {"STATE"}, {"PRODUCER", Align::right}, {"COORDINATOR", Align::right}});
    Json json;
    json.begin_array();
    for (const ListedTransaction& each : *listed) {
        table.add({each.id, each.state, fmt::format("{}", each.producer_id), fmt::format("{}", each.coordinator)});
        json.begin_object()
            .field("transactional_id", each.id)
            .field("state", each.state)
            .field("producer_id", each.producer_id.value())
            .field("coordinator", each.coordinator.value())
            .end_object();
    }
    const bool is_filtered = !asked.states.empty() || !asked.producer_ids.empty() || asked.open_for || asked.pattern;
    if (listed->empty()) context.note("moldau: there are no {}transactions", is_filtered ? "such " : "");
    context.print(context.json() ? json.end_array().take() + "\n" : table.text());
    co_return ExitCode::ok;
}

}  // namespace moldau::cli
