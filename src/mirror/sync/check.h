#pragma once
// The questions to a source that commands ask through a broker, because only brokers have the source's login. On the
// first shard.

#include <moldau/protocol/messages/describe_mirrors.h>

#include "source.h"

namespace moldau::mirror {

struct PreviewSite;

/// Tries the mirror's settings, overridden by those of `request`, and lists the topics that they select. Fails with the
/// first wrong setting, address or login, or missing right.
runtime::Task<Outcome<>> check_source(Sessions& sessions, std::shared_ptr<const metadata::Image> image,
                                      const protocol::DescribeMirrorsRequest& request,
                                      protocol::DescribeMirrorsResponse& response,
                                      const PreviewSite* previewed = nullptr);

/// Lists the source's log ends for the mirror's copies.
runtime::Task<Outcome<>> list_source_ends(Sessions& sessions, std::shared_ptr<const metadata::Image> image,
                                          std::string mirror, protocol::DescribeMirrorsResponse& response);

}  // namespace moldau::mirror
