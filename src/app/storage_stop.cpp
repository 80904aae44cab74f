#include "storage_stop.h"

#include <moldau/base/log.h>
#include <moldau/runtime/holding.h>

namespace moldau::app {

runtime::Task<void> StorageStop::await(runtime::Task<void> stop) {
    runtime::spawn(shard_, runtime::run_holding(std::move(stop), stopping_.enter()));
    const bool has_stopped = co_await stopping_.close(runtime::after(shard_.now(), storage_timeout));
    if (has_stopped) co_return;
    is_abandoned_ = true;
    log::warn("the stop goes on without {}: a call to the storage has not ended within {} s; check its mount", part_,
              storage_timeout.count());
}

}  // namespace moldau::app
