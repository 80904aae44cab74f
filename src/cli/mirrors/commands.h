#pragma once
// The commands for mirrors.

#include <moldau/client/admin/mirrors.h>

#include "../commands.h"

namespace moldau::cli {

/// Reads the file of --source-command-config.
Outcome<> read_source_config(MirrorCommand& asked);

CommandTask mirror_command(const Context& context, const MirrorCommand& asked);

// Its parts. Each gets the overview that the command began with.

using MirrorTask = runtime::Task<Outcome<>>;
/// create, alter and delete.
MirrorTask define_mirror(const Context& context, const MirrorCommand& asked, const MirrorOverview& overview);
/// The commands that change the states of topics.
MirrorTask operate_mirror(const Context& context, const MirrorCommand& asked, const MirrorOverview& overview);
void list_mirrors(const Context& context, const MirrorOverview& overview);
void describe_mirror(const Context& context, const MirrorCommand& asked, const MirrorOverview& overview,
                     const std::vector<std::string>& topics);

/// "0.3 s", or "-" if nothing is copied.
std::string mirror_lag_text(std::optional<std::int64_t> lag_ms);

}  // namespace moldau::cli
