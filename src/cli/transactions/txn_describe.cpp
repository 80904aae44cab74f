#include <moldau/base/json.h>
#include <moldau/client/admin/transaction_client.h>
#include <moldau/client/time_span.h>

#include "../commands.h"
#include "arguments/times.h"
#include "output/table.h"

namespace moldau::cli {

namespace {

std::string transactions_table(const std::vector<TransactionInfo>& all, Timestamp now) {
    Table table({{"TRANSACTIONAL ID"},
                 {"STATE"},
                 {"PRODUCER", Align::right},
                 {"EPOCH", Align::right},
                 {"COORDINATOR", Align::right},
                 {"TIMEOUT", Align::right},
                 {"STARTED"},
                 {"AGE", Align::right},
                 {"PARTITIONS"}});
    for (const TransactionInfo& each : all)
        table.add({each.id, each.state, fmt::format("{}", each.producer_id), fmt::format("{}", each.producer_epoch),
                   fmt::format("{}", each.coordinator), time_span_text(each.timeout_ms),
                   each.started_at ? time_text(each.started_at->value()) : "-",
                   each.started_at ? time_span_text(now - *each.started_at) : "-",
                   each.partitions.empty() ? "-" : to_text(each.partitions)});
    return table.text();
}

std::string transactions_json(const std::vector<TransactionInfo>& all, Timestamp now) {
    Json json;
    json.begin_array();
    for (const TransactionInfo& each : all) {
        std::optional<std::int64_t> started;
        if (each.started_at) started = each.started_at->value();
        json.begin_object()
            .field("transactional_id", each.id)
            .field("state", each.state)
            .field("producer_id", each.producer_id.value())
            .field("producer_epoch", each.producer_epoch.value())
            .field("coordinator", each.coordinator.value())
            .field("timeout_ms", each.timeout_ms)
            .field("started_ms", started)
            .field("age_ms", started ? std::optional(now.value() - *started) : std::nullopt)
            .key("partitions")
            .begin_array();
        for (const auto& [topic, partition] : each.partitions)
            json.begin_object().field("topic", topic).field("partition", partition).end_object();
        json.end_array().end_object();
    }
    return json.end_array().take() + "\n";
}

}  // namespace

CommandTask run_command(const Context& context, const TransactionDescribe& asked) {
    TransactionClient transactions(context.session, context.notices());
    ExitCode code = ExitCode::ok;
    std::vector<TransactionInfo> all;
    for (const std::string& id : asked.ids) {
        auto described = co_await transactions.describe(id);
        if (described) {
            all.push_back(std::move(*described));
        } else {
            code = first_failure(code, context.report(described.error()));
        }
    }
    const Timestamp now = context.world.shard.clock().wall_time();
    if (context.json()) {
        context.print(transactions_json(all, now));
    } else if (!all.empty()) {
        context.print(transactions_table(all, now));
    }
    co_return code;
}

}  // namespace moldau::cli
