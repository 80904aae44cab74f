#pragma once
// The metrics of mirrors, in Prometheus' text format. Pure.

#include <map>
#include <memory>
#include <string>

#include <moldau/protocol/messages/describe_mirrors.h>

#include "fetch/copy.h"

namespace moldau::mirror {

using TrafficByMirror = std::map<std::string, std::shared_ptr<MirrorTraffic>>;

/// `report`: of this broker.
std::string mirror_metrics(const protocol::DescribeMirrorsResponse& report, const TrafficByMirror& traffic);

}  // namespace moldau::mirror
