#pragma once
// The commands for mirrors.

#include <moldau/base/json.h>
#include <moldau/client/admin/mirror_comparison.h>

#include "../commands.h"

namespace moldau::cli {

/// Reads the file of --source-command-config.
Outcome<> read_source_config(MirrorCommand& asked);

// Its parts. Each gets the overview that the command began with.

using MirrorTask = runtime::Task<Outcome<>>;
/// create, alter and delete.
MirrorTask define_mirror(const Context& context, const MirrorCommand& asked, const MirrorOverview& overview);
/// Returns the settings that create, alter or rejoin would save, with the source as they show it. Changes nothing.
runtime::Task<Outcome<std::pair<MirrorChanges, SourceInfo>>> check_definition(const Context& context,
                                                                              const MirrorCommand& asked,
                                                                              const MirrorOverview& overview);
/// Saves them, and waits for a round that has used them.
MirrorTask save_definition(const Context& context, const MirrorCommand& asked, const MirrorChanges& changes);
/// Shows what attach or rejoin changes in `topics` besides their states, and how that is undone.
runtime::Task<void> show_attachment(const Context& context, const MirrorCommand& asked, const MirrorChanges& changes,
                                    const std::vector<std::string>& topics, const MirrorOverview& overview, Json& json);
/// The commands that change the states of topics.
MirrorTask operate_mirror(const Context& context, const MirrorCommand& asked, const MirrorOverview& overview);
MirrorTask handle_saved_tails(const Context& context, const MirrorCommand& asked);
MirrorTask verify_mirror(const Context& context, const MirrorCommand& asked);
void list_mirrors(const Context& context, const MirrorOverview& overview);
void describe_mirror(const Context& context, const MirrorCommand& asked, const MirrorOverview& overview,
                     const std::vector<std::string>& topics);

/// "0.3 s", or "-" if nothing is copied.
std::string mirror_lag_text(std::optional<std::int64_t> lag_ms);
/// "-" if it is unknown.
std::string lag_records_text(std::optional<std::int64_t> records);
void add_differences(Json& json, std::string_view key, const std::vector<MirrorDifference>& differences);
/// Returns a function for MirrorOperation::on_waiting that shows a new reason at most every 2 s.
std::function<void(const std::string&)> waiting_notes(const Context& context);

}  // namespace moldau::cli
