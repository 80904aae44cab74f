#pragma once
// Who may append to a partition, read it and truncate it. The state of its topic in a mirror or a restore selects one
// row of the table in access.cpp. Pure.

#include <cstdint>

namespace moldau::metadata {
enum class MirrorState : std::uint8_t;
}

namespace moldau::replication {

struct Access {
    enum class Writer : std::uint8_t {
        clients,            ///< they may also delete records
        open_transactions,  ///< only their markers
        source,             ///< of a mirror
        restore,            ///< from remote storage; retention waits for it
    };
    Writer writer = Writer::clients;
    bool fetches = false;  ///< the leader copies the source now, and may truncate its own log
    bool serves_consumers = true;
    bool reports_epoch_ends = true;

    /// Returns whether all new batches were first written in another cluster.
    bool is_foreign() const { return writer == Writer::source || writer == Writer::restore; }
};

Access access_of(metadata::MirrorState state);

}  // namespace moldau::replication
