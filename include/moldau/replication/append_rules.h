#pragma once
// Decides whether a leader appends a batch. Pure. The first fact that applies decides, and the order of the facts is
// the reason why retries are safe: see append_rules.cpp.

#include <cstdint>

namespace moldau::replication {

enum class AppendVerdict : std::uint8_t {
    append,
    duplicate,  ///< success, with the offsets of the original
    read_only,
    not_serving,
    not_now,  ///< the client looks for the leader, and retries
    disk_full,
    too_large,
    vetoed,
    too_few_replicas,
    doubtful_leader,
    gap,
    wrong_producer,
};

/// These are known before the batch is read.
struct RequestFacts {
    bool is_read_only = false;  ///< the topic is a mirror's copy
    bool serves = true;
    bool has_own_epoch = true;  ///< a promotion has got its leader epoch, and has aborted the source's transactions
    bool has_unsynced_truncation = false;
    bool has_room = true;
};

struct BatchFacts {
    bool is_too_large = false;
    bool is_duplicate = false;
    bool is_vetoed = false;        ///< by the check of its schemas
    bool is_leaving = false;       ///< the broker hands its leaderships over
    bool is_frozen = false;        ///< for the switch of a mirror
    bool lacks_replicas = false;   ///< for acks=all
    bool doubts_sequence = false;  ///< the sequence is wrong, but another broker may lead by now
    bool leaves_gap = false;       ///< which the producer is about to fill
    bool breaks_producer_rule = false;
    bool awaits_deletion = false;  ///< of its topic, which may still be refused
};

AppendVerdict admit_request(const RequestFacts& facts);
AppendVerdict judge_batch(const BatchFacts& facts);

}  // namespace moldau::replication
