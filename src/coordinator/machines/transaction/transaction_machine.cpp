#include <algorithm>
#include <limits>
#include <utility>

#include <moldau/coordinator/transaction_machine.h>
#include <moldau/metadata/feature_levels.h>

#include "late_ends.h"
#include "transaction_invariants.h"
#include "transaction_records.h"
#include "transaction_state.h"

namespace moldau::coordinator {
namespace {

using protocol::ErrorCode;

/// More wait for the next turn.
constexpr std::size_t max_transactions_a_turn = 1000;

std::int16_t server_version(const Context& context) {
    const std::int16_t* level =
        context.image ? context.image->features.find(std::string(metadata::transaction_version_feature)) : nullptr;
    return level == nullptr ? std::int16_t{0} : *level;
}

bool passes(const ListTransactions& filter, const Transaction& transaction, Timestamp now) {
    const auto accepts = [](const auto& wanted, const auto& value) {
        return wanted.empty() || std::ranges::find(wanted, value) != wanted.end();
    };
    if (transaction.state == TransactionState::dead) return false;
    if (!accepts(filter.producer_id_filters, transaction.producer_id)) return false;
    if (!filter.state_filters.empty() && std::ranges::none_of(filter.state_filters, [&](const protocol::Text& name) {
            return name == name_of(transaction.state);
        }))
        return false;
    return filter.duration_filter < 0 || now - transaction.started_at > filter.duration_filter;
}

}  // namespace

struct TransactionMachine::State {
    TransactionOptions options;
    std::map<std::string, Transaction, std::less<>> transactions{};
    std::map<Offset, std::string> ending{};  ///< by the offset of the record that decided it
    /// What records do not say of transactions that are being written.
    std::map<std::string, ProducerEpoch, std::less<>> last_epochs{};
    LateEnds late_ends{};
    std::int64_t next_timeout_check_ms = never_ms;
    std::int64_t next_expiry_check_ms = never_ms;
    std::string next_to_expire{};  ///< where the search goes on; empty: from the first

    const Transaction* find(std::string_view id) const {
        const auto found = transactions.find(id);
        return found == transactions.end() ? nullptr : &found->second;
    }
    void write(std::string_view id, const Transaction& next, const Context& context, TransactionOutput& out) {
        out.records.push_back(write_transaction(id, next, server_version(context)));
        last_epochs.insert_or_assign(std::string(id), next.last_epoch);
    }
    void give(Ticket ticket, std::string_view id, const Transition& done, const Context& context,
              TransactionOutput& out) {
        if (done.next) write(id, *done.next, context, out);
        out.answer(ticket,
                   ProducerAnswer{.error = done.error, .producer = done.producer, .needs_new_id = done.needs_new_id});
    }
    void abort_late(const Context& context, TransactionOutput& out);
    void expire_ids(const Context& context, TransactionOutput& out);
};

TransactionMachine::TransactionMachine(const TransactionOptions& options)
    : state_(std::make_unique<State>(State{.options = options})) {}
TransactionMachine::~TransactionMachine() = default;

void TransactionMachine::check_invariants() const {
    check_transaction_invariants(state_->transactions, state_->ending);
}

// Requests

void TransactionMachine::handle(Ticket ticket, const InitTransactions& request, const Caller& caller,
                                const Context& context, TransactionOutput& out) {
    const Transaction* current = state_->find(request.transactional_id);
    if (request.timeout_ms <= 0 || request.timeout_ms > state_->options.max_timeout_ms)
        return out.answer(ticket, ProducerAnswer{.error = ErrorCode::invalid_transaction_timeout});
    const Transition done = init(current, request, server_version(context), context.wall_time);
    if (done.next && done.next->is_ending())
        out.note("transaction of '{}' is aborted: client '{}' at {} takes over the transactional id",
                 request.transactional_id, caller.client_id, caller.host);
    state_->give(ticket, request.transactional_id, done, context, out);
}

void TransactionMachine::handle(Ticket ticket, const AddPartitions& request, const Caller&, const Context& context,
                                TransactionOutput& out) {
    const std::size_t count = request.partitions.size();
    const Transaction* current = state_->find(request.transactional_id);
    if (current == nullptr) return out.answer(ticket, PartitionErrors(count, ErrorCode::invalid_producer_id_mapping));
    if (!request.verify_only) {
        const Transition done = add(*current, request, context.wall_time);
        if (done.next) state_->write(request.transactional_id, *done.next, context, out);
        if (done.error == ErrorCode::none)
            state_->late_ends.note_addition(request.transactional_id, request.connection);
        return out.answer(ticket, PartitionErrors(count, done.error));
    }
    ErrorCode error = ErrorCode::none;
    if (current->producer_id != request.producer.id) {
        error = ErrorCode::invalid_producer_id_mapping;
    } else if (current->epoch != request.producer.epoch) {
        error = ErrorCode::producer_fenced;
    } else if (current->is_ending()) {
        error = ErrorCode::concurrent_transactions;
    }
    PartitionErrors errors(count, error);
    if (error == ErrorCode::none)
        std::ranges::transform(request.partitions, errors.begin(), [&](const auto& partition) {
            return current->contains(partition) ? ErrorCode::none : ErrorCode::transaction_abortable;
        });
    out.answer(ticket, std::move(errors));
}

void TransactionMachine::handle(Ticket ticket, const EndTransaction& request, const Caller& caller,
                                const Context& context, TransactionOutput& out) {
    out.must_be_current = true;  // a former coordinator would take it for a repetition, or fence the producer
    const Transaction* current = state_->find(request.transactional_id);
    if (current == nullptr) return out.answer(ticket, ProducerAnswer{.error = ErrorCode::invalid_producer_id_mapping});
    const Transition done = end(*current, request, context.wall_time);
    const bool is_ambiguous = done.next && request.client_version < epoch_bumping_version;
    if (is_ambiguous &&
        !state_->late_ends.admit(request.transactional_id, request.connection, request.client_retries)) {
        out.note("transaction of '{}' stays open until client '{}' at {} repeats its EndTxn, which may be a late one",
                 request.transactional_id, caller.client_id, caller.host);
        return out.answer(ticket, ProducerAnswer{.error = ErrorCode::coordinator_load_in_progress});
    }
    state_->give(ticket, request.transactional_id, done, context, out);
}

void TransactionMachine::handle(Ticket ticket, const FinishTransaction& request, const Caller&, const Context& context,
                                TransactionOutput& out) {
    const Transaction* current = state_->find(request.transactional_id);
    const bool is_current = current != nullptr && current->is_ending() && current->producer_id == request.producer.id &&
                            current->epoch == request.producer.epoch;
    if (is_current) state_->write(request.transactional_id, completed(*current, context.wall_time), context, out);
    out.is_repeatable = true;
    out.waits = false;
    out.answer(ticket, Finished{});
}

void TransactionMachine::handle(Ticket ticket, const DescribeTransaction& request, const Caller&, const Context&,
                                TransactionOutput& out) {
    DescribedTransaction described;
    described.transactional_id = protocol::Text(std::string(request.transactional_id));
    const Transaction* transaction = state_->find(request.transactional_id);
    if (transaction == nullptr) {
        described.error_code = ErrorCode::transactional_id_not_found;
        return out.answer(ticket, std::move(described));
    }
    described.transaction_state = protocol::Text(std::string(name_of(transaction->state)));
    described.transaction_timeout_ms = transaction->timeout_ms;
    described.transaction_start_time_ms = transaction->started_at.value();
    described.producer_id = transaction->producer_id;
    described.producer_epoch = transaction->epoch;
    for (const auto& [topic, partitions] : transaction->partitions) {
        auto& entry = described.topics.emplace_back();
        entry.topic = protocol::Text(topic);
        entry.partitions.assign(partitions.begin(), partitions.end());
    }
    out.answer(ticket, std::move(described));
}

void TransactionMachine::handle(Ticket ticket, const ListTransactions& request, const Caller&, const Context& context,
                                TransactionOutput& out) {
    ListedTransactions listed;
    for (const auto& [id, transaction] : state_->transactions) {
        if (!passes(request, transaction, context.wall_time)) continue;
        auto& entry = listed.emplace_back();
        entry.transactional_id = protocol::Text(id);
        entry.producer_id = transaction.producer_id;
        entry.transaction_state = protocol::Text(std::string(name_of(transaction.state)));
    }
    out.answer(ticket, std::move(listed));
}

// The log

Result<> TransactionMachine::replay(const LogEntry& entry, const protocol::RecordView& record) {
    if (!record.key) return fail(Errc::corrupt, "a record without key");
    MOLDAU_TRY(id, read_transactional_id(*record.key));
    if (!id) return {};
    const Offset offset = entry.offset;
    if (const Transaction* before = state_->find(*id)) state_->ending.erase(before->recorded_at);
    const auto last_epoch = state_->last_epochs.extract(*id);
    if (!record.value) {
        state_->transactions.erase(*id);
        state_->late_ends.forget(*id);
        return {};
    }
    MOLDAU_TRY(transaction, read_transaction(*record.value));
    transaction.recorded_at = offset;
    if (last_epoch) transaction.last_epoch = last_epoch.mapped();
    if (transaction.state != TransactionState::ongoing) state_->late_ends.forget(*id);
    if (transaction.is_ending()) state_->ending.emplace(offset, *id);
    state_->transactions.insert_or_assign(*std::move(id), std::move(transaction));
    return {};
}

void TransactionMachine::on_loaded(const Context& context, TransactionOutput&) {
    state_->next_timeout_check_ms = context.now_ms + state_->options.timeout_check_interval_ms;
    state_->next_expiry_check_ms = context.now_ms + state_->options.expiry_check_interval_ms;
}

void TransactionMachine::on_append_failed(std::span<const Record>, const Context&, TransactionOutput&) {
    state_->last_epochs.clear();
}

std::vector<EndedTransaction> TransactionMachine::ended(Offset from, Offset committed_end) const {
    std::vector<EndedTransaction> result;
    for (auto at = state_->ending.lower_bound(from); at != state_->ending.end() && at->first < committed_end; ++at) {
        const Transaction& transaction = *state_->find(at->second);
        result.push_back({.transactional_id = at->second,
                          .producer = {transaction.producer_id, transaction.epoch},
                          .commit = transaction.state == TransactionState::prepare_commit,
                          .version = transaction.client_version,
                          .partitions = transaction.partitions,
                          .decided_at = at->first});
    }
    return result;
}

// Time

std::int64_t TransactionMachine::next_deadline_ms() const {
    if (state_->transactions.empty()) return never_ms;
    return std::min(state_->next_timeout_check_ms, state_->next_expiry_check_ms);
}

void TransactionMachine::tick(const Context& context, TransactionOutput& out) {
    out.is_atomic = false;
    if (state_->next_timeout_check_ms <= context.now_ms) return state_->abort_late(context, out);
    if (state_->next_expiry_check_ms <= context.now_ms) state_->expire_ids(context, out);
}

void TransactionMachine::State::abort_late(const Context& context, TransactionOutput& out) {
    next_timeout_check_ms = context.now_ms + options.timeout_check_interval_ms;
    for (const auto& [id, transaction] : transactions) {
        const bool is_late = transaction.state == TransactionState::ongoing &&
                             context.wall_time - transaction.started_at > transaction.timeout_ms;
        if (!is_late) continue;
        if (out.records.size() == max_transactions_a_turn) {
            next_timeout_check_ms = context.now_ms;
            return;
        }
        write(id, fenced(transaction, server_version(context), context.wall_time), context, out);
        out.note("transaction of '{}' is aborted: it was open for longer than its timeout of {} ms", id,
                 transaction.timeout_ms);
    }
}

void TransactionMachine::State::expire_ids(const Context& context, TransactionOutput& out) {
    for (auto at = transactions.lower_bound(next_to_expire); at != transactions.end(); ++at) {
        const auto& [id, transaction] = *at;
        if (out.records.size() == max_transactions_a_turn) {
            next_to_expire = id;
            next_expiry_check_ms = context.now_ms;
            return;
        }
        const bool is_in_use = transaction.is_ending() || transaction.state == TransactionState::ongoing;
        if (!is_in_use && context.wall_time - transaction.updated_at >= options.id_expiration_ms)
            out.records.push_back(transaction_tombstone(id));
    }
    next_to_expire.clear();
    next_expiry_check_ms = context.now_ms + options.expiry_check_interval_ms;
}

}  // namespace moldau::coordinator
