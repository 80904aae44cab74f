#pragma once
// Java's format of properties files, in which server.properties and meta.properties are written: a key, then '=', ':'
// or a blank, then the value; backslash escapes and continued lines; '#' and '!' begin comments. Pure.

#include <map>
#include <string>
#include <string_view>

#include <moldau/base/result.h>
#include <moldau/base/text_encoding.h>

namespace moldau {

/// Keys and values in UTF-8.
using Properties = std::map<std::string, std::string, std::less<>>;

inline std::string property_of(const Properties& properties, std::string_view key, std::string_view otherwise = "") {
    const auto found = properties.find(key);
    return std::string(found == properties.end() ? otherwise : found->second);
}

/// Reads `bytes` as java.util.Properties does, but without a byte order mark, and UTF-16 as such. Apache Kafka reads
/// its configuration as ISO-8859-1. The last of several lines with one key counts. Errc::invalid names the line.
Result<Properties> parse_properties(std::string_view bytes, Charset charset = Charset::latin_1);

/// Reads UTF-8, or else ISO-8859-1, because librdkafka's files have the first and those of Java's tools the second.
Result<Properties> parse_client_properties(std::string_view bytes);

}  // namespace moldau
