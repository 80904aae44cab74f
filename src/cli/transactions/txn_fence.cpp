#include <moldau/base/json.h>
#include <moldau/client/admin/transaction_client.h>

#include "../commands.h"

namespace moldau::cli {

CommandTask run_command(const Context& context, const TransactionFence& asked) {
    TransactionClient transactions(context.session, context.notices());
    ExitCode code = ExitCode::ok;
    Json json;
    json.begin_array();
    for (const std::string& id : asked.ids) {
        // Else a mistyped id would be registered.
        const auto known = co_await transactions.describe(id);
        Outcome<> fenced;
        if (known) fenced = co_await transactions.fence(id);
        if (!known || !fenced) {
            code = first_failure(code, context.report(known ? fenced.error() : known.error()));
        } else if (context.json()) {
            json.begin_object().field("transactional_id", id).field("fenced", true).end_object();
        } else {
            context.print(fmt::format("Fenced the producer of {}; its open transaction, if any, was aborted.\n", id));
        }
    }
    if (context.json()) context.print(json.end_array().take() + "\n");
    co_return code;
}

}  // namespace moldau::cli
