#include "metadata_hash.h"

#include <algorithm>
#include <string>
#include <vector>

#include "utf16.h"
#include "xxh3.h"

namespace moldau::coordinator {
namespace {

/// Numbers and texts in the order of bytes in which Kafka's hash function takes them.
class HashInput {
 public:
    template <class Number>
    HashInput& add(Number number) {
        for (std::size_t i = 0; i < sizeof(Number); ++i) bytes_.push_back(static_cast<std::uint8_t>(number >> (8 * i)));
        return *this;
    }
    HashInput& add_text(std::string_view text) {
        std::uint32_t units = 0;
        for_each_utf16_unit(text, [&](std::uint32_t unit) {
            add(static_cast<std::uint16_t>(unit));
            ++units;
        });
        return add(units);
    }
    bool is_empty() const { return bytes_.empty(); }
    std::uint64_t hash() const { return xxh3(bytes_); }

 private:
    Bytes bytes_;
};

std::uint64_t hash_of(const metadata::Image& image, const metadata::Topic& topic) {
    constexpr std::uint8_t format = 0;
    HashInput input;
    input.add(format);
    for (const std::size_t half : {0, 8}) input.add(load_big_endian<std::uint64_t>(&topic.id.bytes[half]));
    input.add_text(topic.name);
    input.add(static_cast<std::uint32_t>(topic.partitions.size()));
    std::vector<std::string_view> racks;
    for (const auto& [index, partition] : topic.partitions) {
        input.add(static_cast<std::uint32_t>(index.value()));
        racks.clear();
        for (const NodeId replica : partition.replicas) {
            const metadata::BrokerRegistration* broker = image.find_broker(replica);
            if (broker != nullptr && broker->rack) racks.push_back(*broker->rack);
        }
        std::ranges::sort(racks);
        for (const std::string_view rack : racks) input.add(utf16_length(rack)).add_text(rack);
    }
    return input.hash();
}

}  // namespace

std::uint64_t hash_of_topics(const metadata::Image& image, const std::set<std::string_view>& names) {
    HashInput input;
    for (const std::string_view name : names)
        if (const metadata::TopicPtr topic = image.find_topic(name)) input.add(hash_of(image, *topic));
    return input.is_empty() ? 0 : input.hash();
}

}  // namespace moldau::coordinator
