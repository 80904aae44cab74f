#pragma once
// Decides how long the journal's writer gathers appends before its next write (ADR 0018). Pure.

#include <cstddef>

#include <moldau/runtime/time.h>

namespace moldau::storage {

class JournalLinger {
 public:
    explicit JournalLinger(runtime::Duration limit) : limit_(limit) {}

    /// The next write begins after `time`, or once so many `appends` wait.
    struct Wait {
        runtime::Duration time{};
        std::size_t appends = 0;
    };
    /// A write has made `written` appends durable, and `waiting` ones have arrived meanwhile.
    Wait on_written(runtime::Duration took, std::size_t written, std::size_t waiting);

 private:
    /// Returns whether to wait for the producers of this write. Waits that bring few of them back become rare.
    bool expects_return(std::size_t written, std::size_t waiting);

    runtime::Duration limit_;
    std::size_t worthwhile_appends_ = 0;  ///< in the write after such a wait
    unsigned failures_ = 0;               ///< of recent such waits
    unsigned skipped_ = 0;
    runtime::Duration under_load_{};  ///< grows while appends wait at the end of each write, and halves otherwise
};

}  // namespace moldau::storage
