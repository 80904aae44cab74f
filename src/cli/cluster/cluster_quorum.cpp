#include <moldau/client/admin/quorum.h>

#include "../commands.h"
#include "output/table.h"

namespace moldau::cli {

namespace {

std::string age_text(const std::optional<std::int64_t>& age_ms) {
    return age_ms ? fmt::format("{:.1f} s ago", static_cast<double>(*age_ms) / 1000) : "never";
}

std::string report_of(const Quorum& quorum) {
    Table table({{"NODE", Align::right},
                 {"ROLE"},
                 {"LOG END", Align::right},
                 {"LAG", Align::right},
                 {"DIRECTORY"},
                 {"LAST FETCH", Align::right}});
    for (const QuorumReplica& replica : quorum.replicas)
        table.add({std::to_string(replica.node.value()), std::string(replica.role),
                   std::to_string(replica.log_end.value()), std::to_string(replica.lag),
                   replica.directory_id.to_string(),
                   replica.node == quorum.leader ? "-" : age_text(replica.last_fetch_age_ms)});
    return fmt::format("Leader: {}   epoch: {}   high watermark: {}\n\n{}", quorum.leader, quorum.epoch,
                       quorum.high_watermark, table.text());
}

}  // namespace

CommandTask run_command(const Context& context, const ClusterQuorum&) {
    CLI_CO_TRY(quorum, co_await fetch_quorum(context.session));
    if (context.json()) {
        Json json;
        write(json, quorum);
        context.print(json.take() + "\n");
    } else {
        context.print(report_of(quorum));
    }
    co_return ExitCode::ok;
}

}  // namespace moldau::cli
