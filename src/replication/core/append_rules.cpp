#include <moldau/replication/append_rules.h>

namespace moldau::replication {

// These come before the search for duplicates, so each refusal of a writable topic must be one that clients retry.
AppendVerdict admit_request(const RequestFacts& facts) {
    if (facts.is_read_only) return AppendVerdict::read_only;
    if (!facts.serves) return AppendVerdict::not_serving;
    if (!facts.has_own_epoch || facts.has_unsynced_truncation) return AppendVerdict::not_now;
    return facts.has_room ? AppendVerdict::append : AppendVerdict::disk_full;
}

AppendVerdict judge_batch(const BatchFacts& facts) {
    if (facts.is_too_large) return AppendVerdict::too_large;
    // A producer takes each refusal below for "not stored", and may send the records again under new sequences.
    if (facts.is_duplicate) return AppendVerdict::duplicate;
    if (facts.is_vetoed) return AppendVerdict::vetoed;
    if (facts.is_leaving || facts.awaits_deletion) return AppendVerdict::not_now;
    if (facts.is_frozen) return AppendVerdict::read_only;
    if (facts.lacks_replicas) return AppendVerdict::too_few_replicas;
    // A producer ends at a wrong sequence. So that comes last, after each harmless reason for a missing batch.
    if (facts.doubts_sequence) return AppendVerdict::doubtful_leader;
    if (facts.leaves_gap) return AppendVerdict::gap;
    return facts.breaks_producer_rule ? AppendVerdict::wrong_producer : AppendVerdict::append;
}

}  // namespace moldau::replication
