#pragma once

#include <memory>

#include <moldau/runtime/workers.h>

namespace moldau::posix {

/// `name`: of the threads, which start on demand. Destroy the pool after Shards::join() and before the Shards.
std::unique_ptr<runtime::Workers> make_workers(const char* name, unsigned max_threads);

}  // namespace moldau::posix
