#pragma once
// Moldau's numbers under the names that Kafka's dashboards and alerts know (docs/reference/kafka-metrics.md).

#include <memory>

#include "../page.h"
#include "scrape.h"

namespace moldau::monitor::kafka {

/// Adds the series of Prometheus' JMX exporter, in Strimzi's and in Confluent's spelling.
void add_jmx_names(Page& page, const std::shared_ptr<const Scrape>& scrape);

/// Adds this node's share of the series of kafka_exporter.
void add_exporter_names(Page& page, const std::shared_ptr<const Scrape>& scrape);

}  // namespace moldau::monitor::kafka
