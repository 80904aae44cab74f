#include "api/single_record.h"

#include <moldau/client/single_partition.h>

namespace moldau::console {

runtime::Task<client::Outcome<>> visit_record(Call& call, Viewer& viewer,
                                              std::function<void(const ViewedRecord&)> visit) {
    const client::FetchOrder order{{call.input.text("topic"), call.input.index("partition")},
                                   Offset(call.input.integer("offset", 0, Input::max_int64 - 1))};
    MOLDAU_CO_CHECK(call.input.check());
    MOLDAU_CO_CHECK(
        co_await client::find_partition_indexes(call.session, order.partition.topic, order.partition.partition));
    MOLDAU_CO_TRY(fetched, co_await client::fetch_from_any_tier(call.session, order));
    bool is_found = false;
    const auto take = [&](const ViewedRecord& record) {
        visit(record);
        is_found = true;
        return false;
    };
    for (const client::FetchedPartition& partition : fetched.partitions)
        MOLDAU_CO_CHECK(co_await viewer.read(partition, order.from + 1, take));
    if (is_found) co_return client::Outcome<>();
    co_return client::failed(client::FailureKind::not_found,
                             fmt::format("{} has no record at offset {}", to_text(order.partition), order.from));
}

}  // namespace moldau::console
