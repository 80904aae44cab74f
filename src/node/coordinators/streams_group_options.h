#pragma once
// Reads the broker's settings of streams groups.

#include <moldau/coordinator/group_machine.h>
#include <moldau/metadata/configs.h>

namespace moldau::node {

coordinator::StreamsGroupOptions streams_group_options(const metadata::ConfigView& config);

}  // namespace moldau::node
