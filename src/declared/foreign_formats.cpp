#include "foreign_formats.h"

#include <algorithm>

#include <fmt/format.h>

namespace moldau::declared {
namespace {

std::string tool_of_resource(const std::string& version, const std::string& kind) {
    if (version.contains("jikkou.io")) return "Jikkou";
    const bool would_be_read = kind.starts_with("KafkaTopic") || kind.starts_with("KafkaUser");
    // IBM Event Streams is Strimzi under another name.
    return would_be_read && !version.starts_with("kafka.strimzi.io/") && !version.starts_with("eventstreams.ibm.com/")
               ? version
               : "";
}

std::string tool_of(const YamlValue& document) {
    if (document["apiVersion"].is_set())
        return tool_of_resource(document["apiVersion"].text(),
                                document["kind"].is_set() ? document["kind"].text() : "");
    if (document["meta"].is_named() && document["spec"].is_named()) return "topicctl";
    if (document["context"].is_named() && document["projects"].is_named()) return "JulieOps";
    const auto is_topic = [](const YamlValue& entry) { return entry.is_map() && entry["partitions"].is_named(); };
    const YamlValue topics = document["topics"];
    return topics.is_map() && std::ranges::any_of(topics.entries(), is_topic) ? "kafka-gitops" : "";
}

}  // namespace

void reject_foreign_format(const YamlValue& document) {
    if (const std::string tool = tool_of(document); !tool.empty())
        document.reject(
            fmt::format("this is the format of {}, not Moldau's or Strimzi's. Apply it with its own tool; "
                        "'moldau export' then writes the cluster's state as a file for this command",
                        tool));
}

}  // namespace moldau::declared
