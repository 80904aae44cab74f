// How a replica replaces a copy whose objects are lost or damaged: it copies its own segments with these offsets, and
// deletes the copy once intact ones cover it. A follower may do that too, because copies are judged by their epochs.

#include <algorithm>

#include <moldau/base/assert.h>
#include <moldau/base/log.h>

#include "log/tiered_log.h"

namespace moldau::remote {

using runtime::Task;
using tiering::Link;
using tiering::SegmentPtr;

namespace {

/// A follower waits for that long and for two rounds, because the leader usually notices the same damage.
constexpr runtime::Duration leaders_head_start = std::chrono::seconds(3);

bool is_damage_of_copy(const Result<>& confirmed) {
    return !confirmed && (confirmed.error().code == Errc::not_found || confirmed.error().code == Errc::corrupt);
}

}  // namespace

Task<Result<>> TieredLog::confirm_copy(SegmentPtr segment) {
    Result<> confirmed = co_await tools_.bucket.confirm(tools_.shard, *segment);
    if (confirmed) damaged_.erase(segment->name.id);
    if (is_damage_of_copy(confirmed)) damaged_[segment->name.id] = segment;
    co_return confirmed;
}

Task<Result<>> TieredLog::confirm_offsets(Offset start, Offset end) {
    MOLDAU_ASSERT(snapshot_.copies != nullptr);
    const auto list_cover = [&] {
        std::vector<SegmentPtr> cover;
        Offset next = std::max(start, log().log_start());
        for (const Link& link : tiering::links_from(intact_chain(), next)) {
            if (next >= end || link.start > next) break;
            cover.push_back(link.segment);
            next = link.end;
        }
        return next >= end ? std::optional(std::move(cover)) : std::nullopt;
    };
    const std::optional<std::vector<SegmentPtr>> cover = list_cover();
    for (std::size_t i = 0; cover && i < cover->size(); ++i)
        if (Result<> confirmed = co_await confirm_copy((*cover)[i]); !confirmed) co_return confirmed;
    if (cover && is_active() && snapshot_.copies && list_cover() == cover) co_return Result<>();
    co_return fail(Errc::would_block, "the copies have changed during a check");
}

const tiering::Chain& TieredLog::intact_chain() {
    if (damaged_.empty()) return committed_chain();
    tiering::Copies intact = *snapshot_.copies;
    std::erase_if(intact.segments, [this](const SegmentPtr& each) { return damaged_.contains(each->name.id); });
    intact_ =
        tiering::chain_of(intact, {log().epochs(), log().log_start(), committed_end()}, tiering::Agreement::whole);
    return intact_;
}

std::optional<Link> TieredLog::link_of(const SegmentPtr& segment) {
    if (!snapshot_.copies->find(segment->name)) return std::nullopt;
    const tiering::Copies alone{.segments = {segment}};
    const tiering::Chain chain =
        tiering::chain_of(alone, {log().epochs(), log().log_start(), committed_end()}, tiering::Agreement::whole);
    return chain.empty() ? std::nullopt : std::optional(chain.front());
}

Task<Result<bool>> TieredLog::replace_damaged() {
    const auto is_settled = [this](const auto& each) { return !is_copying() || !link_of(each.second); };
    if (std::erase_if(damaged_, is_settled) > 0 || damaged_.empty()) damaged_since_.reset();
    if (damaged_.empty()) co_return false;
    damaged_since_ = damaged_since_.value_or(tools_.shard.now());
    const runtime::Duration waited = tools_.shard.now() - *damaged_since_;
    if (!partition_->led_epoch() && (waited - leaders_head_start) / 2 < tools_.settings.task_interval) co_return false;
    Result<bool> outcome = false;
    const std::map<Uuid, SegmentPtr> noted = damaged_;
    for (const auto& [id, segment] : noted)
        if (const Result<> replaced = co_await replace(segment); !replaced) outcome = std::unexpected(replaced.error());
    co_return outcome;
}

Task<Result<>> TieredLog::replace(SegmentPtr damaged) {
    // The operator may have put the objects back.
    Result<> confirmed = co_await confirm_copy(damaged);
    if (!is_damage_of_copy(confirmed)) co_return confirmed;
    std::optional<Link> link;
    while (true) {
        link = is_copying() ? link_of(damaged) : std::nullopt;
        if (!link) co_return Result<>();
        const Offset next = tiering::covered_end(intact_chain(), link->start);
        if (next >= link->end) break;
        if (next < log().local_start())
            co_return fail(
                confirmed.error().code,
                fmt::format(
                    "{}; this replica cannot copy it again, because it begins at offset {}. Unless another replica "
                    "copies it, put the object back, or give up the records before offset {} by 'moldau topic trim'",
                    confirmed.error().message, log().local_start(), link->end));
        MOLDAU_CO_TRY(has_copied, co_await copy_next(link));
        if (!has_copied) co_return confirmed;
    }
    const std::uint64_t truncations = log().truncations();
    if (Result<> covered = co_await confirm_offsets(link->start, link->end); !covered) co_return covered;
    if (log().truncations() != truncations) co_return Result<>();
    const Result<bool> deleted = co_await delete_copies(std::vector(1, damaged));
    if (!deleted) co_return std::unexpected(deleted.error());
    damaged_.erase(damaged->name.id);
    is_due_ = true;
    log::warn("{}-{}: the offsets {} to {} are copied again: {}", damaged->name.topic, key_.second, link->start,
              link->end - 1, confirmed.error().message);
    co_return Result<>();
}

}  // namespace moldau::remote
