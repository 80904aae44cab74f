#include <moldau/metadata/configs.h>
#include <moldau/metadata/single_node.h>

namespace moldau::metadata {

namespace {

constexpr std::string_view offsets_key = "offsets.topic.replication.factor";
constexpr std::string_view transactions_key = "transaction.state.log.replication.factor";

BrokerConfig config_of(const Properties& file) {
    const Image no_dynamic_settings;
    return ConfigView(no_dynamic_settings, no_node, file).broker();
}

/// Expected nodes may not have registered yet, and a topic would keep its one replica after they have.
bool is_alone(const Image& image, const Properties& file) {
    return image.brokers.size() <= 1 && !expects_other_nodes(file);
}

std::size_t count_elements(const Properties& file, std::string_view key) {
    const auto found = file.find(key);
    return found == file.end() ? 0 : parse_list(found->second).size();
}

}  // namespace

std::size_t configured_controllers(const Properties& file) {
    return std::max(count_elements(file, "controller.quorum.voters"),
                    count_elements(file, "controller.quorum.bootstrap.servers"));
}

bool expects_other_nodes(const Properties& file) {
    return count_elements(file, "process.roles") == 1 || configured_controllers(file) > 1;
}

std::int16_t internal_topic_replicas(const Image& image, const Properties& file, std::string_view key) {
    if (is_alone(image, file) && !file.contains(key)) return 1;
    const Image no_dynamic_settings;
    return static_cast<std::int16_t>(
        parse_integer(ConfigView(no_dynamic_settings, no_node, file).broker_value(key).value()));
}

std::vector<std::string> unreachable_replication_factors(const Properties& file) {
    std::vector<std::string> sentences;
    if (expects_other_nodes(file)) return sentences;
    const BrokerConfig config = config_of(file);
    const auto add = [&sentences](std::string_view key, std::int16_t factor, std::string_view consequence) {
        sentences.push_back(fmt::format("{}={} needs {} brokers: with one, {}. For a single node set it to 1", key,
                                        factor, factor, consequence));
    };
    if (file.contains(offsets_key) && config.offsets_topic_replication_factor > 1)
        add(offsets_key, config.offsets_topic_replication_factor, "no consumer group works");
    if (file.contains(transactions_key) && config.transaction_topic_replication_factor > 1)
        add(transactions_key, config.transaction_topic_replication_factor, "no transaction works");
    if (config.default_replication_factor > 1)
        add("default.replication.factor", config.default_replication_factor,
            "a topic can only be created with an explicit replication factor of 1");
    return sentences;
}

}  // namespace moldau::metadata
