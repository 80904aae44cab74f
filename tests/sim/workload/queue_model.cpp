#include "queue_model.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace moldau::sim {
namespace {

std::string describe_job(const QueueModel::Record& record) {
    return fmt::format("queue: offset {} of partition {} (record {} of producer {})", record.offset, record.partition,
                       record.id.number, record.id.producer);
}

bool is_same_leader_epoch(const QueueModel::Exchange& one, const QueueModel::Exchange& other) {
    return one.life == other.life && one.lowest_epoch == other.highest_epoch && other.lowest_epoch == one.highest_epoch;
}

}  // namespace

QueueModel::Broken QueueModel::delivered(const Record& record, const Delivery& delivery) {
    History& history = histories_[record];
    if (delivery.count < 1 || delivery.count > rules_.count_limit)
        return fmt::format("{} is delivered with count {}, the limit is {}", describe_job(record), delivery.count,
                           rules_.count_limit);
    if (const auto& confirmation = history.confirmation;
        confirmation && delivery.fetch.sent_at >= confirmation->received_at &&
        (delivery.fetch.life == confirmation->life || delivery.fetch.lowest_epoch >= confirmation->highest_epoch))
        return fmt::format("{} is delivered by life {} after life {} has confirmed its end", describe_job(record),
                           delivery.fetch.life, confirmation->life);
    for (const Delivery& earlier : history.deliveries) {
        if (may_reload() || !is_same_leader_epoch(earlier.fetch, delivery.fetch)) continue;
        const bool is_later = delivery.fetch.sent_at >= earlier.fetch.received_at;
        if (delivery.count == earlier.count || (is_later && delivery.count < earlier.count))
            return fmt::format("{} is delivered with count {} after count {} in leader epoch {}", describe_job(record),
                               delivery.count, earlier.count, delivery.fetch.lowest_epoch);
    }
    history.deliveries.push_back(delivery);
    Offset& first = first_delivered_.try_emplace(record.partition, record.offset).first->second;
    first = std::min(first, record.offset);
    return {};
}

QueueModel::Broken QueueModel::was_held(const Record& record, const Delivery& delivery,
                                        runtime::TimePoint until) const {
    const auto is_second_holder = [&](const Delivery& other) {
        return other.count > delivery.count && other.fetch.received_at < until &&
               is_same_leader_epoch(other.fetch, delivery.fetch);
    };
    if (may_reload() || std::ranges::none_of(history_of(record).deliveries, is_second_holder)) return {};
    return fmt::format("{} has two holders in leader epoch {}", describe_job(record), delivery.fetch.lowest_epoch);
}

void QueueModel::rejecting(const Record& record) {
    History& history = histories_[record];
    history.may_be_rejected = history.was_ever_rejected = true;
}

void QueueModel::confirmed(const Record& record, const Exchange& exchange) {
    if (auto& confirmation = histories_[record].confirmation; !confirmation) confirmation = exchange;
}

void QueueModel::reset() {
    was_reset_ = true;
    for (auto& [record, history] : histories_)
        history = {.deliveries = {}, .confirmation = {}, .was_ever_rejected = history.was_ever_rejected};
}

const QueueModel::History& QueueModel::history_of(const Record& record) const {
    static const History none;
    const auto found = histories_.find(record);
    return found == histories_.end() ? none : found->second;
}

QueueModel::Broken QueueModel::check_letter(const Record& record, const Letter& letter) const {
    if (letter.copy && *letter.copy != record.id)
        return fmt::format("{} has a dead letter with another value", describe_job(record));
    if (letter.count >= rules_.count_limit || history_of(record).was_ever_rejected) return {};
    return fmt::format("{} has a dead letter, but was neither rejected nor exhausted", describe_job(record));
}

QueueModel::Broken QueueModel::check_whole(const std::vector<Record>& records,
                                           const std::vector<Letter>& letters) const {
    std::multimap<std::pair<std::int32_t, Offset>, Letter> unmatched;
    for (const Letter& letter : letters) unmatched.emplace(std::pair(letter.partition, letter.offset), letter);
    for (const Record& record : records) {
        const auto [begin, end] = unmatched.equal_range({record.partition, record.offset});
        for (auto each = begin; each != end; ++each)
            if (Broken broken = check_letter(record, each->second); !broken.empty()) return broken;
        const bool has_letter = begin != end;
        unmatched.erase(begin, end);

        const auto first = first_delivered_.find(record.partition);
        const bool is_before_start = first == first_delivered_.end() || record.offset < first->second;
        if (rules_.starts_at_latest && !was_reset_ && is_before_start) continue;
        const History& history = history_of(record);
        if (history.may_be_accepted || (rules_.has_dead_letters ? has_letter : history.may_be_rejected)) continue;
        return fmt::format("{} is finished after {} deliveries, but was not accepted and has no dead letter",
                           describe_job(record), history.deliveries.size());
    }
    if (unmatched.empty()) return {};
    const Letter& letter = unmatched.begin()->second;
    return fmt::format("queue: offset {} of partition {} has a dead letter, but no record", letter.offset,
                       letter.partition);
}

}  // namespace moldau::sim
