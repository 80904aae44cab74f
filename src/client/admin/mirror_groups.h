#pragma once
// The groups of this cluster while `mirror restore` replaces records.

#include <moldau/client/admin/mirror_operations.h>

namespace moldau::client {

/// Fails while a group that reads the tails has members.
runtime::Task<Outcome<>> lower_group_offsets(Session& session, DivergedTails tails);

/// Returns the groups with offsets in the topics. Fails while one has members.
runtime::Task<Outcome<std::vector<OffsetInTail>>> save_group_offsets(Session& session, const MirrorOverview& overview,
                                                                     std::vector<std::string> topics);
/// Commits those of the saved offsets that the groups lack, after their topics were replaced by the ones in `overview`.
runtime::Task<Outcome<>> return_group_offsets(Session& session, const MirrorOverview& overview,
                                              const std::vector<OffsetInTail>& saved);

}  // namespace moldau::client
