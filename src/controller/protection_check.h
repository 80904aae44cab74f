#pragma once
// Rejects a change of settings after which a protected topic would lose records that it keeps today. It compares the
// settings in force, so it covers each way to change them: a new value, a removed one, and a default of the cluster.

#include <moldau/metadata/configs.h>

#include "api_error.h"

namespace moldau::controller {

/// `changed`: the resource whose settings differ between the two images. `config`: the controller's own view.
ApiError check_protection(const metadata::Image& before, const metadata::Image& after,
                          const metadata::ConfigView& config, const metadata::ConfigResource& changed);

}  // namespace moldau::controller
