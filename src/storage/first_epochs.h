#pragma once
// A crash can take back an advance of the log start after the epochs were trimmed to it. Records without an epoch are
// never copied to remote storage, and would hold up all later ones.

#include <memory>
#include <span>

#include <moldau/storage/leader_epoch_cache.h>

#include "segment.h"

namespace moldau::storage {

/// Extends `epochs` back to `log_start`, from the batches' headers. Returns false if nothing is missing, or if they
/// cannot be read; the copy reports that.
bool restore_first_epochs(LeaderEpochCache& epochs, std::span<const std::unique_ptr<Segment>> segments,
                          Offset log_start, Bytes& scratch);

}  // namespace moldau::storage
