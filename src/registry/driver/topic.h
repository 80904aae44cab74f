#pragma once
// The topic _schemas as a port: brokers in production, memory in tests. On the registry's shard. An operation that
// fails with Code::no_leader may be repeated. Each returns within a few seconds.

#include <span>
#include <vector>

#include <moldau/base/ids.h>
#include <moldau/runtime/shard.h>

#include "core/problem.h"
#include "core/records.h"

namespace moldau::registry {

struct Page {
    /// The records that were read before are gone, because the topic was deleted or truncated. Read from 0 again.
    bool is_restart = false;
    std::vector<std::pair<Offset, Record>> records{};
    Offset next{0};  ///< where to read on
    Offset end{0};   ///< of the committed records when the read began
};

enum class Appended : std::uint8_t {
    committed,
    conflict,  ///< the log ends elsewhere; nothing was written
};

/// Identifies the registry's cluster. The topic's id counts too, because clusters may share their own ids.
struct Identity {
    std::string cluster_id{};  ///< empty before the first read
    TopicId topic_id{};        ///< zero without the topic
};

class Topic {
 public:
    virtual ~Topic() = default;

    /// Reads some committed records. A missing topic is empty. Requires: one read at a time, and `from` is the `next`
    /// of the previous page.
    virtual runtime::Task<Outcome<Page>> read(Offset from) = 0;

    /// Fails if the last read may have come from a broker that was cut off, and so may have missed records.
    virtual runtime::Task<Outcome<>> prove_current() = 0;

    /// Creates the topic if it is missing, and checks that it is safe to write to it.
    virtual runtime::Task<Outcome<>> prepare_writes() = 0;

    /// Appends one batch if the log ends at `expected_end`. After a failure the batch may still be committed.
    /// Requires: one append at a time.
    virtual runtime::Task<Outcome<Appended>> append(Offset expected_end, std::span<const Record> records) = 0;

    virtual Identity identity() const { return {}; }

    /// Fails the operations in progress and all later ones.
    virtual void close() = 0;
};

}  // namespace moldau::registry
