#pragma once
// Lists what an attachment and a restore would change in this cluster. On the first shard.

#include <moldau/protocol/messages/describe_mirrors.h>

#include "sync/round.h"

namespace moldau::mirror {

/// This cluster, which the preview asks as a client.
struct PreviewSite {
    client::Session& session;
    metadata::ConfigView config;
};

/// `topics`: the writable ones that would be attached, with their settings at the source. `groups`: the selected ones
/// of the source. Requires: the source's session has the metadata of the topics.
runtime::Task<Outcome<>> list_changes(client::Session& source, const PreviewSite& here, const metadata::Image& image,
                                      const Selection& selection, const std::map<std::string, SourceSettings>& topics,
                                      const std::vector<client::ListedGroup>& groups,
                                      protocol::DescribeMirrorsResponse& response);

}  // namespace moldau::mirror
