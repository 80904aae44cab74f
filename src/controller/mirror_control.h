#pragma once
// The controller's rules for mirrors (ADR 0019). A topic changes its state only as follows:
//
//   from               to          command          leader epochs
//   (new topic)        mirroring                    begin a margin above the source's
//   none, promoted,
//   frozen             mirroring   attach           + 1
//   mirroring        ↔ paused      pause, resume    + 1
//   mirroring        ↔ restoring   restore          + 1
//   mirroring          promoted    promote          all rise to one epoch, a margin above both clusters'
//   none, promoted   ↔ frozen      switch           + 1

#include <string>
#include <vector>

#include <moldau/controller/controller.h>

#include "config_control.h"

namespace moldau::controller {

/// Checks those `changes` that concern mirrors, and corrects them. `epoch_records` gets the new leader epochs, which
/// must follow the settings in the same batch.
ApiError apply_mirror_rules(const metadata::Image& image, const metadata::ConfigResource& resource, bool creating,
                            std::vector<ConfigChange>& changes, Records& epoch_records);

/// Appends the records that replace a mirrored topic by an empty one with a new id, so that every replica begins again,
/// also one that is away. Requires: the topic exists.
ApiError copy_topic_again(const metadata::Image& image, const metadata::ConfigView& config, const std::string& name,
                          std::vector<ConfigChange> changes, const RandomBits& random, Records& records);

/// Rejects a change of a setting that the topic gets from its mirror's source.
ApiError check_no_mirror_owns(const metadata::Image& image, const std::string& topic, const Records& made);

/// Appends a record by which a promoted topic remembers that it gets compacted. A later comparison then reads its
/// records, also if the policy has changed back.
void note_compaction(const metadata::Image& image, const std::string& topic, Records& made);

/// Returns whether a broker that knows nothing of mirrors could let clients write where they must not.
bool has_read_only_topic(const metadata::Image& image);

}  // namespace moldau::controller
