#pragma once
// Estimates how fast each reader of remote records is, so that no more is read ahead than it will soon ask for. A
// request names no reader, so it counts as that of the reader whose last response it continues. Pure; owned by the
// downloads of a shard.

#include <cstdint>
#include <map>

#include <moldau/runtime/time.h>
#include <moldau/tiering/catalogue.h>

namespace moldau::remote {

class Paces {
 public:
    /// Returns how many bytes the reader would take within a second if it never waited for the store; 0 for a new one.
    std::uint64_t on_request(const tiering::PartitionKey& partition, Offset from, runtime::TimePoint now);
    void on_response(const tiering::PartitionKey& partition, Offset from, Offset end, std::size_t size_bytes,
                     runtime::TimePoint now);
    void forget_before(runtime::TimePoint time);

 private:
    struct Reader {
        Offset from{0};  ///< of its last response
        runtime::TimePoint served_at{};
        bool has_returned = false;
        /// Sums in which old responses fade: their sizes, and the times until the next request.
        double bytes = 0;
        double pauses_s = 0;
        std::uint64_t bytes_ahead = 0;
    };
    /// By the end of the last response.
    using Readers = std::map<std::pair<tiering::PartitionKey, Offset>, Reader>;

    /// Also finds a reader that has used only a part of its last response, as share groups do.
    Readers::iterator find(const tiering::PartitionKey& partition, Offset from);

    Readers readers_;
};

}  // namespace moldau::remote
