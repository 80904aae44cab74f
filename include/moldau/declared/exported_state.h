#pragma once
// Reads the text of write_state() back, for backups. Pure.

#include <string>
#include <string_view>
#include <vector>

#include <moldau/client/failure.h>
#include <moldau/declared/state.h>

namespace moldau::declared {

struct ExportedState {
    ClusterState state;
    std::vector<std::string> skipped;  ///< one message for each entry that cannot be read, with its place
};

/// Also reads the texts of earlier releases. Names are taken as they stand, without the checks for an author's likely
/// mistakes. A bad entry (a topic, group, ACL, quota, subject, or setting of the cluster) costs only itself.
/// FailureKind::invalid if all entries are bad. `name` stands for the text in messages.
client::Outcome<ExportedState> read_exported_state(const std::string& name, std::string_view text);

}  // namespace moldau::declared
