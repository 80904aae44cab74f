// Reads the objects of a backup as a restore would, without a cluster.

#include <algorithm>

#include <moldau/protocol/record_batch.h>
#include <moldau/tiering/segment_index.h>

#include "restore/steps.h"

namespace moldau::backup {
namespace {

Result<> verify_segment(const Store& store, const tiering::Manifest& segment) {
    Offset next(0);
    for (std::uint64_t position = 0; position < segment.log_bytes;) {
        MOLDAU_TRY(bytes, read_batches(store, segment, position));
        protocol::BatchIterator batches(bytes);
        // A batch's CRC does not cover its offset.
        for (protocol::BatchView batch; batches.next(batch); position += batch.size_bytes()) {
            if (batch.base_offset() < next || batch.base_offset() >= segment.end)
                return fail(Errc::corrupt,
                            fmt::format("the object '{}' is damaged at position {}",
                                        store.key_of(segment.segment, tiering::ObjectKind::log), position));
            next = batch.next_offset();
        }
    }
    const std::string key = store.key_of(segment.segment, tiering::ObjectKind::indexes);
    MOLDAU_TRY(indexes, store.objects->get(key, {0, std::max<std::uint64_t>(segment.indexes_bytes, 1)}));
    constexpr std::size_t piece_bytes = 1 << 20;
    if (indexes.size() != segment.indexes_bytes ||
        !tiering::SegmentIndex::parse(segment.as_segment(), segment, indexes, piece_bytes))
        return fail(Errc::corrupt, fmt::format("the object '{}' is damaged", key));
    return {};
}

}  // namespace

client::Outcome<Verification> verify_backup(const Store& store, RestoreOptions options, Timestamp now) {
    // So the plan states each loss without advice on flags.
    options.accepts_loss = true;
    options.checks_extents = true;
    Verification result;
    RestorePlan& plan = result.plan;
    MOLDAU_CHECK(plan_from_store(store, options, {.cluster = {}, .mirrors = {}, .now = now, .is_absent = true}, plan));
    result.findings = plan.accepted_losses;
    std::ranges::copy(plan.problems, std::back_inserter(result.findings));
    if (const std::int64_t renewal_ms = plan.backup.writer ? plan.backup.writer->renewal_ms : 0;
        renewal_ms > 0 && !options.at && options.topics.empty() && !options.backup.contains('/') &&
        now - plan.name.time > 2 * renewal_ms)
        result.staleness = fmt::format(
            "the newest backup is {} minutes old, but a running cluster writes one at least every {} minutes. Run "
            "'moldau cluster health' for the cause. If the cluster is stopped or lost, add --backup={}",
            (now - plan.name.time) / 60'000, renewal_ms / 60'000, plan.name.text());
    std::vector<const tiering::Manifest*> segments;
    for (const auto& [name, topic] : plan.topics) {
        for (const auto& [index, partition] : topic.partitions) {
            result.checked_bytes += partition.size_bytes();
            for (const tiering::Manifest& segment : partition.segments) segments.push_back(&segment);
            if (partition.tail) segments.push_back(&*partition.tail);
        }
    }
    std::vector<std::string> damage(segments.size());
    const Result<> read = store.for_each(segments.size(), [&](std::size_t index) -> Result<> {
        const Result<> checked = verify_segment(store, *segments[index]);
        if (checked || !is_of_one_object(checked.error())) return checked;
        damage[index] = checked.error().message;
        return {};
    });
    if (!read) return client::failed(client::FailureKind::other, read.error().message);
    for (const Omission& omission : plan.omissions)
        if (omission.is_damage) damage.push_back(omission.reason);
    std::ranges::copy_if(damage, std::back_inserter(result.findings),
                         [](const std::string& each) { return !each.empty(); });
    return result;
}

}  // namespace moldau::backup
