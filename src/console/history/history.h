#pragma once
// The last hour of one figure, such as the rate of records, for many topics or groups. Pure.

#include <array>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <moldau/base/ids.h>
#include <moldau/base/json.h>

namespace moldau::console {

class History {
 public:
    static constexpr std::size_t max_samples = 120;
    /// Bounds the memory to about 3 MB. A series that has only zeros takes none.
    static constexpr std::size_t max_series = 5000;
    static constexpr std::size_t max_name_bytes = 512;

    /// By the name of the series; `nullopt` if unknown.
    using Values = std::map<std::string, std::optional<double>>;

    /// Adds a sample in which all other series are 0. Without `values`, all are unknown.
    void add(Timestamp time, const std::optional<Values>& values);
    /// Writes the sums of these series as [{x: time, y: sum}, …]. A sum with an unknown part is null.
    void write_sums(Json& json, const std::vector<std::string>& names) const;
    std::size_t series_count() const { return series_.size(); }

 private:
    struct Sample {
        Timestamp time;
        std::size_t slot;
        float others;  ///< the value of the series that are not stored: 0, or unknown if some had no room
    };
    struct Series {
        std::array<float, max_samples> slots{};  ///< NaN if unknown
        std::size_t last_use = 0;                ///< the number of its last sample other than 0
    };

    Series* find_or_add(const std::string& name);

    std::deque<Sample> samples_;
    std::size_t sample_count_ = 0;  ///< ever added
    std::map<std::string, Series> series_;
};

struct Histories {
    History records;  ///< per second, by topic
    History bytes;    ///< the same
    History lags;     ///< by lag_series_of()
};

/// No topic has a slash in its name.
inline std::string lag_series_of(const std::string& group, const std::string& topic) {
    return topic + "/" + group;
}

}  // namespace moldau::console
