#include <moldau/client/latest_records.h>
#include <moldau/client/offsets.h>
#include <moldau/client/records_reader.h>
#include <moldau/client/schema_decoder.h>
#include <moldau/client/schemas_topic.h>
#include <moldau/client/single_partition.h>
#include <moldau/protocol/batch_builder.h>
#include <moldau/registry/transfer.h>

namespace moldau::registry {

using runtime::Task;

namespace {

/// Below the default of max.message.bytes. A larger record travels alone.
constexpr std::size_t transferred_batch_bytes = 512 << 10;

Task<client::Outcome<Offset>> find_schemas_bound(client::Session& session, Timestamp bound) {
    const std::string name(client::schemas_topic);
    const std::vector<std::int32_t> first{0};
    client::Outage outage(session.shard());
    MOLDAU_CO_TRY(offsets, co_await client::list_offsets(session, name, first, bound, false, outage));
    co_return offsets.at(0);
}

}  // namespace

Task<client::Outcome<Position>> find_position(client::Session& session) {
    const std::string name(client::schemas_topic);
    MOLDAU_CO_CHECK(co_await session.refresh(std::vector{name}));
    const client::TopicInfo* topic = session.topic(name);
    if (topic == nullptr || topic->error == protocol::ErrorCode::unknown_topic_or_partition) co_return Position();
    MOLDAU_CO_CHECK(client::check_error(topic->error, fmt::format("topic '{}'", name)));
    const TopicId id = topic->id;
    MOLDAU_CO_TRY(end, co_await find_schemas_bound(session, client::latest_offset));
    co_return Position{id, end};
}

Task<client::Outcome<std::vector<TopicRecord>>> read_records(client::Session& session, Position position) {
    const std::string name(client::schemas_topic);
    MOLDAU_CO_CHECK(co_await session.refresh(std::vector{name}));
    MOLDAU_CO_TRY(start, co_await find_schemas_bound(session, client::earliest_offset));
    MOLDAU_CO_TRY(latest, co_await client::read_latest_records(session, name, 0, start, position.end));
    std::vector<TopicRecord> records;
    for (client::KeyedRecord& each : latest) records.push_back({std::move(each.key), std::move(each.value)});
    co_return records;
}

Task<client::Outcome<>> append_records(client::Session& session, Position position, std::vector<TopicRecord> records) {
    const client::TopicPartition partition{std::string(client::schemas_topic), 0};
    if (!position.exists() && !records.empty()) {
        MOLDAU_CO_CHECK(co_await client::create_schemas_topic(session));
        co_await client::wait_until_known(session, std::vector{partition.topic});
        position.end = Offset(0);
    }
    for (auto next = records.begin(); next != records.end();) {
        protocol::BatchBuilder builder({});
        for (; next != records.end(); ++next) {
            const protocol::RecordToWrite record{session.shard().clock().wall_time(), bytes_of(next->key),
                                                 next->value ? std::optional(bytes_of(*next->value)) : std::nullopt};
            if (!builder.empty() &&
                builder.size_bytes() + protocol::BatchBuilder::record_size_bound(record) > transferred_batch_bytes)
                break;
            builder.append(record);
        }
        const client::ProduceBatchOptions options{.expected_end = position.end};
        position.end = position.end + builder.count();
        const Bytes batch = builder.finish();
        MOLDAU_CO_TRY(offset, co_await client::produce_batch(session, partition, batch, options));
        if (offset == no_offset)
            co_return std::unexpected(
                client::Failure{client::FailureKind::other, "the registry has changed meanwhile", true});
    }
    co_return client::Outcome<>();
}

std::map<std::string, Offset> find_carried_ids(ByteView batches, const IdTexts& ids) {
    std::map<std::string, Offset> carried;
    const auto check_record = [&](Offset offset, Timestamp /*time*/, const protocol::RecordView& record) {
        for (const client::RecordPart part : {client::RecordPart::key, client::RecordPart::value})
            if (const auto framed = client::framed_part(record, part))
                if (const auto id = ids.find(schema::id_text(framed->id)); id != ids.end())
                    carried.try_emplace(*id, offset);
        return true;
    };
    static_cast<void>(client::RecordsReader().read(batches, Offset(0), {}, check_record));
    return carried;
}

}  // namespace moldau::registry
