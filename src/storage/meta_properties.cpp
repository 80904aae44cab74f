#include <fmt/format.h>

#include <moldau/base/properties.h>
#include <moldau/base/text.h>
#include <moldau/storage/checkpoint_file.h>
#include <moldau/storage/meta_properties.h>

namespace moldau::storage {
namespace {

constexpr std::string_view meta_properties_name = "meta.properties";

}  // namespace

Result<MetaProperties> decode_meta_properties(std::string_view text) {
    MOLDAU_TRY(properties, parse_properties(text));
    const auto value = [&](const char* key) -> std::optional<std::string> {
        const auto found = properties.find(key);
        if (found == properties.end()) return std::nullopt;
        return std::string(trimmed(found->second, " \t\r\f"));
    };
    if (value("version") == "0") return fail(Errc::invalid, std::string(advice_on_zookeeper_directory));
    if (value("version") != "1")
        return fail(Errc::invalid, fmt::format("version '{}' of meta.properties; only version 1 is supported",
                                               value("version").value_or("")));
    MetaProperties out;
    const auto node = value("node.id");
    const auto node_id = node ? parse_integer(*node) : std::nullopt;
    if (!node_id || *node_id < 0 || *node_id > INT32_MAX)
        return fail(Errc::invalid, fmt::format("node.id '{}' of meta.properties is not a node id", node.value_or("")));
    out.node_id = NodeId(static_cast<std::int32_t>(*node_id));
    if (!value("cluster.id")) return fail(Errc::invalid, "meta.properties has no cluster.id");
    out.cluster_id = *value("cluster.id");
    if (const auto directory = value("directory.id")) {
        out.directory_id = Uuid::parse(*directory);
        if (!out.directory_id)
            return fail(Errc::invalid,
                        fmt::format("directory.id '{}' of meta.properties is not a valid id", *directory));
    }
    return out;
}

Result<std::optional<MetaProperties>> read_meta_properties(runtime::Disk& disk, const std::string& directory) {
    const std::string path = runtime::join_path(directory, meta_properties_name);
    auto content = runtime::read_whole(disk, path);
    if (!content && content.error().code == Errc::not_found) return std::nullopt;
    if (!content) return std::unexpected(std::move(content).error().within(path));
    auto properties = decode_meta_properties(text_of(*content));
    if (!properties) return std::unexpected(std::move(properties).error().within(path));
    return *properties;
}

}  // namespace moldau::storage
