#include <algorithm>
#include <tuple>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <moldau/client/admin/transaction_client.h>
#include <moldau/protocol/messages/describe_transactions.h>
#include <moldau/protocol/messages/init_producer_id.h>

namespace moldau::client {

using protocol::ErrorCode;
using protocol::Text;
using runtime::Task;

namespace {

/// The first version of ListTransactions that has all fields in use.
std::int16_t version_for(const TransactionList& filters) {
    if (filters.pattern) return 2;
    return filters.open_for ? 1 : 0;
}

}  // namespace

Task<Outcome<std::vector<ListedTransaction>>> TransactionClient::list(TransactionList filters) {
    protocol::ListTransactionsRequest request;
    for (const std::string& state : filters.states) request.state_filters.push_back(Text::borrow(state));
    for (const std::int64_t id : filters.producer_ids) request.producer_id_filters.emplace_back(id);
    if (filters.open_for)
        request.duration_filter = std::chrono::duration_cast<std::chrono::milliseconds>(*filters.open_for).count();
    if (filters.pattern) request.transactional_id_pattern = Text::borrow(*filters.pattern);
    co_return co_await coordinators_.persist(
        [this, &request, version = version_for(filters)] { return list_once(request, version); });
}

Task<Outcome<std::vector<ListedTransaction>>> TransactionClient::list_once(
    const protocol::ListTransactionsRequest& request, std::int16_t min_version) {
    CLI_CO_CHECK(co_await coordinators_.refresh_brokers());
    std::vector<ListedTransaction> listed;
    for (const NodeId node : keys_of(session_.cluster().brokers)) {
        CLI_CO_TRY(answer, co_await session_.ask(request, fmt::format("the transactions of broker {}", node),
                                                 {.node = node, .min_version = min_version}));
        if (!answer->unknown_state_filters.empty())
            co_return failed(FailureKind::other, fmt::format("broker {} does not know the state {}", node,
                                                             answer->unknown_state_filters.front().view()));
        for (const auto& found : answer->transaction_states)
            listed.push_back({found.transactional_id.str(), found.transaction_state.str(), found.producer_id, node});
    }
    std::ranges::sort(listed, {}, [](const ListedTransaction& each) { return std::tie(each.id, each.coordinator); });
    co_return listed;
}

Task<Outcome<TransactionInfo>> TransactionClient::describe(std::string id) {
    protocol::DescribeTransactionsRequest request;
    request.transactional_ids.push_back(Text::borrow(id));
    const auto error_of = [](const protocol::DescribeTransactionsResponse& response) {
        return response.transaction_states.empty() ? ErrorCode::transactional_id_not_found
                                                   : response.transaction_states.front().error_code;
    };
    CLI_CO_TRY(answer, co_await coordinators_.ask(id, request, error_of));
    CLI_CO_CHECK(check_error(error_of(answer.message), coordinators_.name_of(id)));
    CLI_CO_TRY(coordinator, co_await coordinators_.find(id));
    const auto& found = answer->transaction_states.front();
    TransactionInfo info{.id = id,
                         .state = found.transaction_state.str(),
                         .producer_id = found.producer_id,
                         .producer_epoch = found.producer_epoch,
                         .coordinator = coordinator,
                         .timeout_ms = found.transaction_timeout_ms,
                         .started_at = std::nullopt,
                         .partitions = {}};
    if (found.transaction_start_time_ms >= 0) info.started_at = Timestamp(found.transaction_start_time_ms);
    for (const auto& topic : found.topics)
        for (const PartitionIndex partition : topic.partitions)
            info.partitions.insert({topic.topic.str(), partition.value()});
    co_return info;
}

Task<Outcome<std::map<ProducerId, TransactionInfo>>> TransactionClient::find(std::vector<ProducerId> producers) {
    std::ranges::sort(producers);
    const auto twice = std::ranges::unique(producers);
    producers.erase(twice.begin(), twice.end());
    TransactionList filters;
    for (const ProducerId producer : producers) filters.producer_ids.push_back(producer.value());
    CLI_CO_TRY(listed, co_await list(filters));
    std::map<ProducerId, TransactionInfo> found;
    for (const ListedTransaction& each : listed) {
        auto described = co_await describe(each.id);
        if (described) {
            found.insert_or_assign(each.producer_id, std::move(*described));
        } else if (described.error().code != FailureKind::not_found) {
            co_return std::unexpected(std::move(described).error());
        }
    }
    co_return found;
}

Task<Outcome<>> TransactionClient::fence(std::string id) {
    // A new producer for the id ends what the former one has begun.
    protocol::InitProducerIdRequest request;
    request.transactional_id = Text::borrow(id);
    request.transaction_timeout_ms = 60'000;
    const auto error_of = [](const protocol::InitProducerIdResponse& response) { return response.error_code; };
    CLI_CO_TRY(answer, co_await coordinators_.ask(id, request, error_of));
    co_return check_error(answer->error_code, coordinators_.name_of(id));
}

}  // namespace moldau::client
