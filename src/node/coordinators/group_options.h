#pragma once
// Reads the broker's settings for consumer, share and streams groups.

#include <moldau/coordinator/group_machine.h>
#include <moldau/metadata/configs.h>

namespace moldau::node {

coordinator::ConsumerGroupOptions consumer_group_options(const metadata::ConfigView& config);
coordinator::ShareGroupOptions share_group_options(const metadata::ConfigView& config);
coordinator::StreamsGroupOptions streams_group_options(const metadata::ConfigView& config);

}  // namespace moldau::node
