#pragma once
// The text of one scrape, written in short steps: with many partitions it is long, and its shard has other work. Holds
// copies of the numbers, so that the client may read as slowly as it likes.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <moldau/metrics/text_format.h>
#include <moldau/runtime/shard.h>

namespace moldau::monitor {

inline constexpr runtime::Chore scraping{"a scrape of /metrics", std::chrono::microseconds(2)};

class Page {
 public:
    /// Writes the sample with that index.
    using WriteSample = std::move_only_function<void(std::string& out, std::size_t index)>;

    /// Adds a metric with `count` samples. Name and help must live as long as `write`.
    void add(std::string_view name, metrics::Type type, std::string_view help, std::size_t count, WriteSample write);

    /// Adds a metric with one sample without labels.
    template <class Value>
    void add(std::string_view name, metrics::Type type, std::string_view help, Value value) {
        add(name, type, help, 1,
            [name, value](std::string& out, std::size_t /*index*/) { metrics::write_sample(out, name, {}, value); });
    }

    /// The values of one label, each with its number.
    using Labeled = std::vector<std::pair<std::string, std::uint64_t>>;

    /// Adds a gauge whose samples have the one label `key`.
    void add_labeled(std::string_view name, std::string_view help, std::string_view key, Labeled samples);

    /// Adds text with headers of its own, which is written in one step.
    void add_text(std::function<void(std::string& out)> write);

    /// Appends some of the text; false after the last.
    bool write_some(std::string& out);

 private:
    struct Metric {
        std::string_view name;
        metrics::Type type;
        std::string_view help;
        std::size_t count;
        WriteSample write;
        bool has_header = true;
    };

    std::vector<Metric> metrics_;
    std::size_t metric_ = 0;  ///< the next one, and the next of its samples
    std::size_t sample_ = 0;
};

}  // namespace moldau::monitor
