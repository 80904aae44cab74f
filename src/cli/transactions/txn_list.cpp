#include <moldau/client/admin/transaction_client.h>

#include "../commands.h"
#include "output/flat_list.h"

namespace moldau::cli {

CommandTask run_command(const Context& context, const TransactionList& asked) {
    TransactionClient transactions(context.session, context.notices());
    CLI_CO_TRY(listed, co_await transactions.list(asked));
    FlatList list({{"TRANSACTIONAL ID", "transactional_id"},
                   {"STATE", "state"},
                   {"PRODUCER", "producer_id", Align::right},
                   {"COORDINATOR", "coordinator", Align::right}});
    for (const ListedTransaction& each : listed)
        list.add({each.id, each.state, each.producer_id.value(), each.coordinator.value()});
    const bool is_filtered = !asked.states.empty() || !asked.producer_ids.empty() || asked.open_for || asked.pattern;
    if (listed.empty()) context.note("moldau: there are no {}transactions", is_filtered ? "such " : "");
    context.print(list.text(context.json()));
    co_return ExitCode::ok;
}

}  // namespace moldau::cli
