#include <moldau/client/admin/clients.h>

#include "../commands.h"
#include "output/progress.h"
#include "output/table.h"

namespace moldau::cli {
namespace {

std::string few_topics_text(const std::set<std::string>& topics) {
    constexpr std::size_t max_shown = 3;
    if (topics.size() <= max_shown) return topics.empty() ? "-" : joined(topics);
    return fmt::format("{},+{}", fmt::join(topics.begin(), std::next(topics.begin(), max_shown), ","),
                       topics.size() - max_shown);
}

std::string clients_table(const std::vector<ConnectedClient>& clients) {
    const auto text = [](std::string each) {
        std::ranges::replace(each, '\n', ' ');
        return each.empty() ? "-" : each;
    };
    const auto rate = [](std::int64_t bytes) { return bytes == 0 ? "-" : size_text(bytes) + "/s"; };
    Table table({{"USER"},
                 {"ADDRESS"},
                 {"CLIENT ID"},
                 {"SOFTWARE"},
                 {"VERSION"},
                 {"CONNECTIONS", Align::right},
                 {"WRITES"},
                 {"IN", Align::right},
                 {"READS"},
                 {"OUT", Align::right},
                 {"THROTTLED"}});
    for (const ConnectedClient& each : clients)
        table.add({text(each.principal), each.host, text(each.client_id), text(each.software), text(each.version),
                   std::to_string(each.connections), few_topics_text(each.written_topics), rate(each.write_rate),
                   few_topics_text(each.read_topics), rate(each.read_rate), each.is_throttled ? "yes" : "no"});
    return table.text();
}

}  // namespace

CommandTask run_command(const Context& context, const ClientList& /*asked*/) {
    CLI_CO_TRY(found, co_await fetch_clients(context.session));
    Json json;
    context.print(context.json() ? write_clients(json, found.clients).take() + "\n" : clients_table(found.clients));
    for (const auto& [broker, failure] : found.failures)
        context.note("moldau: the clients of broker {} are missing: {}", broker, failure.message);
    co_return found.failures.empty() ? ExitCode::ok : ExitCode::failed;
}

}  // namespace moldau::cli
