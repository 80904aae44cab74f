#include <map>
#include <ranges>

#include <moldau/client/consumer.h>
#include <moldau/client/latest_records.h>

namespace moldau::client {

using runtime::Task;

namespace {

Task<Outcome<std::vector<KeyedRecord>>> collect_latest(Consumer& consumer) {
    std::map<std::string, Offset> offsets;
    std::map<Offset, KeyedRecord> records;
    const auto take = [&](Offset offset, Timestamp /*time*/, const protocol::RecordView& record) {
        if (!record.key) return true;
        KeyedRecord keyed{std::string(text_of(*record.key)), std::nullopt};
        if (record.value) keyed.value = text_of(*record.value);
        if (const auto [entry, is_new] = offsets.try_emplace(keyed.key, offset); !is_new)
            records.erase(std::exchange(entry->second, offset));
        records[offset] = std::move(keyed);
        return true;
    };
    for (RecordsReader reader;;) {
        CLI_CO_TRY(fetched, co_await consumer.next());
        if (!fetched) break;
        for (const FetchedPartition& part : fetched->partitions)
            if (const Result<> read = reader.read(part.records, part.from, {}, take); !read)
                co_return std::unexpected(failure_of(read.error()));
    }
    co_return records | std::views::values | std::views::as_rvalue | std::ranges::to<std::vector>();
}

}  // namespace

Task<Outcome<std::vector<KeyedRecord>>> read_latest_records(Session& session, std::string topic, std::int32_t partition,
                                                            Offset start, Offset end) {
    CLI_CO_CHECK(co_await session.refresh(std::vector{topic}));
    Consumer consumer(session, {.topic = topic}, {{partition, start}}, {{partition, end}});
    Outcome<std::vector<KeyedRecord>> records = co_await collect_latest(consumer);
    co_await consumer.finish();
    co_return records;
}

}  // namespace moldau::client
