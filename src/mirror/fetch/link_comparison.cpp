// How a link finds out whether a copy's log agrees with the source's.

#include <array>

#include <moldau/client/offsets.h>

#include "link.h"

namespace moldau::mirror {

using protocol::ErrorCode;
using runtime::Task;

namespace {

constexpr std::string_view needs_restart =
    "the source has deleted its older records, and the copy can go on only without its own";
constexpr std::string_view protection_advice = "it is protected, so set moldau.protected=false here for that";

LogRange range_of(const storage::Log& log) {
    return {log.log_start(), log.log_end()};
}

}  // namespace

struct Link::Comparison {
    CopyPtr copy;
    CommonEndSearch search;
    LogRange source{};
};

// Each question names the source's leader epoch, so all responses describe one log.
Task<Outcome<>> Link::compare(std::vector<CopyPtr> copies) {
    Comparisons comparisons;
    for (const CopyPtr& copy : copies) {
        const storage::LeaderEpochCache& epochs = copy->partition->copying.epochs_to_compare();
        comparisons.try_emplace(copy->name, copy,
                                CommonEndSearch(epochs, range_of(copy->partition->log()), copy->source_epoch));
    }
    MOLDAU_CO_CHECK(co_await ask_source_ranges(comparisons));
    MOLDAU_CO_CHECK(co_await search_common_ends(comparisons));
    MOLDAU_CO_CHECK(co_await postpone_uncommitted(comparisons));
    for (const auto& [name, each] : comparisons)
        if (each.copy->is_current() && !is_closed_) continue_from(each.copy, each.source, each.search.common_end());
    co_return Outcome<>();
}

bool Link::accept_response(Comparisons& comparisons, const TopicPartition& name, const SourceOffset& response) {
    const auto found = comparisons.find(name);
    if (found == comparisons.end()) return false;
    if (response.error == ErrorCode::none && response.offset >= Offset(0)) return true;
    if (response.error == ErrorCode::none) {
        give_back(found->second.copy, MirrorPhase::stopped, "the source does not know the ends of its leader epochs");
    } else {
        give_back(found->second.copy, response.error);
    }
    comparisons.erase(found);
    return false;
}

Task<Outcome<>> Link::ask_source_ranges(Comparisons& comparisons) {
    EpochQuestions questions;
    for (const auto& [name, each] : comparisons) questions[name] = {each.copy->source_epoch, each.copy->source_epoch};
    MOLDAU_CO_TRY(starts, co_await ask_log_bounds(*session_, questions, client::earliest_offset));
    MOLDAU_CO_TRY(ends, co_await ask_epoch_ends(*session_, questions));
    for (const auto& [name, start] : starts)
        if (accept_response(comparisons, name, start) && accept_response(comparisons, name, ends[name]))
            comparisons.at(name).source = {start.offset, ends[name].offset};
    co_return Outcome<>();
}

Task<Outcome<>> Link::search_common_ends(Comparisons& comparisons) {
    while (true) {
        EpochQuestions questions;
        for (const auto& [name, each] : comparisons)
            if (const auto epoch = each.search.question()) questions[name] = {each.copy->source_epoch, *epoch};
        if (questions.empty()) co_return Outcome<>();
        MOLDAU_CO_TRY(responses, co_await ask_epoch_ends(*session_, questions));
        for (auto& [name, response] : responses) {
            if (response.epoch < LeaderEpoch(0) || response.epoch > questions[name].asked) response.offset = no_offset;
            if (accept_response(comparisons, name, response))
                comparisons.at(name).search.on_answer({response.epoch, response.offset});
        }
    }
}

// The source may still lose what it has not committed. A restore would then remove more than it has shown, and leave
// groups after the log's end.
Task<Outcome<>> Link::postpone_uncommitted(Comparisons& comparisons) {
    EpochQuestions questions;
    for (const auto& [name, each] : comparisons)
        if (each.copy->topic.first_own_epoch) questions[name] = {each.copy->source_epoch, each.copy->source_epoch};
    if (questions.empty()) co_return Outcome<>();
    MOLDAU_CO_TRY(committed, co_await ask_log_bounds(*session_, questions, client::latest_offset));
    for (const auto& [name, end] : committed) {
        // A new leader reports no offset until it has committed the records of its predecessor.
        const bool is_unknown = end.error == ErrorCode::offset_not_available && comparisons.contains(name);
        if (!is_unknown && !accept_response(comparisons, name, end)) continue;
        const Comparison& each = comparisons.at(name);
        if (!is_unknown && end.offset >= std::min(each.search.common_end(), each.source.end)) continue;
        give_back(each.copy, MirrorPhase::waiting, "the source has not yet committed all common records");
        comparisons.erase(name);
    }
    co_return Outcome<>();
}

void Link::continue_from(const CopyPtr& copy, LogRange source, Offset common_end) {
    const LogRange own = range_of(copy->partition->log());
    const Continuation next = continue_copy(own, source, common_end, copy->topic.first_own_epoch.has_value());
    copy->lag.on_comparison(source.end);
    copy->common_end = no_offset;
    if (next.kind == Continuation::Kind::copy) {
        copy->is_compared = true;
        copy->checks_last_batch = std::max(own.start, source.start) < own.end;
        return;
    }
    if (next.kind == Continuation::Kind::diverged) return diverge_at(copy, next.offset, source.start);
    if (copy->kept_from() < own.end) {
        const bool is_protected = copy->guards.is_protected;
        return give_back(copy, is_protected ? MirrorPhase::stopped : MirrorPhase::waiting,
                         fmt::format("{}; {}", needs_restart,
                                     is_protected ? protection_advice : "it waits until its table has them"));
    }
    if (own.end > Offset(0)) copier_->traffic().skipped_offsets += static_cast<std::uint64_t>(next.offset - own.end);
    copier_->truncate(copy, next.offset, fmt::format("the source's log begins at offset {}", next.offset));
    release(copy);
}

void Link::diverge_at(const CopyPtr& copy, Offset offset, Offset source_start) {
    // A protected topic gives up only a tail, and only one that the brokers can save.
    const storage::Log& log = copy->partition->log();
    // A truncation may empty a compacted log, whose older values are then copied again.
    const bool empties = source_start >= offset || log.config().cleanup_compact;
    const bool loses_all = empties && log.log_start() < std::min(source_start, log.log_end());
    if (copy->guards.is_protected && (loses_all || std::max(offset, log.log_start()) < log.local_start()))
        return give_back(
            copy, MirrorPhase::stopped,
            fmt::format("{}; {}", loses_all ? needs_restart : "it must remove remote records, which cannot be saved",
                        protection_advice));
    copy->common_end = offset;
    std::string problem = fmt::format("the source lacks the records from offset {} on", offset);
    if (copy->topic.state != metadata::MirrorState::restoring)
        return give_back(copy, MirrorPhase::diverged, std::move(problem));
    copier_->truncate(copy, offset, std::move(problem));
    release(copy);
}

Task<Outcome<Bytes>> Link::with_epoch_starts(CopyPtr copy, ByteView records, std::vector<EpochGap> gaps) {
    for (EpochGap& gap : gaps) {
        while (const auto epoch = gap.question()) {
            const EpochQuestions questions{{copy->name, {copy->source_epoch, *epoch}}};
            MOLDAU_CO_TRY(responses, co_await ask_epoch_ends(*session_, questions));
            const SourceOffset& end = responses.at(copy->name);
            if (end.error != ErrorCode::none)
                co_return std::unexpected(client::failure_of(end.error, "OffsetForLeaderEpoch"));
            gap.on_response({end.epoch, end.offset});
        }
    }
    co_return fill_epoch_gaps(records, gaps);
}

// Sources without topic ids show only by this that a topic was created again.
bool Link::ends_with_first_of(const Copy& copy, ByteView records) {
    const storage::Log& log = copy.partition->log();
    const Offset end = log.log_end();
    const protocol::BatchView theirs = protocol::parse_batch(records).batch;
    if (theirs.base_offset() >= end || log.log_start() == end) return true;  // compaction or retention has removed it
    const auto slice = log.read({.from = end - 1, .up_to = end, .at_least_one = true});
    std::array<std::uint8_t, protocol::batch_layout::header_bytes> header{};
    if (!slice || !slice->file || slice->file->read_at(header, slice->position) != header.size()) return true;
    const protocol::BatchView ours{ByteView(header)};
    if (ours.is_placeholder() || theirs.is_placeholder()) return true;
    if (ours.base_offset() != theirs.base_offset() || ours.last_offset() != theirs.last_offset()) return false;
    const bool may_be_rewritten = log.config().cleanup_compact || ours.count() != theirs.count() ||
                                  ours.has_delete_horizon() || theirs.has_delete_horizon();
    return may_be_rewritten || ours.crc() == theirs.crc();
}

}  // namespace moldau::mirror
