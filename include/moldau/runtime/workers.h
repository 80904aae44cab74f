#pragma once
// Threads for logins, which derive keys and wait for other servers. They are apart from the disk's pool, so that a slow
// identity provider delays neither a shard nor a flush.

#include <type_traits>
#include <utility>

#include <moldau/runtime/async.h>

namespace moldau::runtime {

class Workers {
 public:
    virtual ~Workers() = default;
    /// From any thread.
    virtual void post(Work& work) = 0;
};

/// Runs `callable` on a worker and brings its result home. Without workers it runs in place. Requires: on `home`.
template <class F>
Task<std::invoke_result_t<F&>> run_on_worker(Workers* workers, Shard& home, F callable) {
    return detail::call_by(workers, &Workers::post, home, std::move(callable));
}

}  // namespace moldau::runtime
