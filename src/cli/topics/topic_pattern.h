#pragma once
// Topics as Kafka's tools take them: names, regular expressions, lists with commas, and partitions behind a colon.
// Pure.

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/result.h>

#include "plans.h"

namespace moldau::cli {

/// Whether the text has to be a regular expression: it holds one of \ ^ $ * + ? ( ) [ ] { } |. The dot of "orders.v1"
/// stands for itself alone.
bool is_pattern(std::string_view topic);

/// Returns the regular expression for a text that looks like a glob of the shell, such as "orders-*".
std::optional<std::string> regex_of_glob(std::string_view text);

using TopicMatcher = std::function<bool(const std::string& topic)>;

/// Returns what a name or a pattern matches: whole names. Errc::invalid for what is no regular expression.
Result<TopicMatcher> matcher_of(const std::string& topic);

/// Splits "orders,logs-.*" at its commas. Those within brackets stay; within round ones they become "|", as Kafka's
/// tools read them. Errc::invalid if no topic is named.
Result<std::vector<std::string>> split_topics(std::string_view text);
/// Splits in the same way, and rejects the patterns that matcher_of() would reject.
Result<std::vector<std::string>> parse_topics(std::string_view text);

/// Reads "orders", "orders:0,1", "orders:0,refunds:2-4,logs" or ":0". As in kafka-get-offsets, 2-4 are the partitions 2
/// and 3, 5- those from 5 on, and -3 those below 3. No topic before the colon stands for all.
Result<std::vector<PartitionFilter>> parse_partition_filters(std::string_view text);

}  // namespace moldau::cli
