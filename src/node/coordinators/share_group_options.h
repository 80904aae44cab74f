#pragma once
// Reads the broker's settings for the members of share groups.

#include <moldau/coordinator/group_machine.h>
#include <moldau/metadata/configs.h>

namespace moldau::node {

coordinator::ShareGroupOptions share_group_options(const metadata::ConfigView& config);

}  // namespace moldau::node
