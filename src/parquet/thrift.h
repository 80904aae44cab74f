#pragma once
// Writes a structure in Thrift's compact protocol, which Parquet uses for page headers and the footer. Pure.

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <moldau/base/assert.h>
#include <moldau/base/varint.h>

#include "encodings.h"

namespace moldau::parquet {

/// Requires: each field's id is 1 to 15 above that of the one before.
class Thrift {
 public:
    Thrift& boolean(int id, bool value) { return begin(id, value ? true_type : false_type); }
    Thrift& i32(int id, std::integral auto value) {
        MOLDAU_ASSERT(std::in_range<std::int32_t>(value));
        return begin(id, i32_type).put(static_cast<std::int64_t>(value));
    }
    Thrift& i64(int id, std::integral auto value) { return begin(id, i64_type).put(static_cast<std::int64_t>(value)); }
    Thrift& text(int id, std::string_view value) { return begin(id, binary_type).put(value); }
    Thrift& structure(int id, const Thrift& value) { return begin(id, structure_type).put(value); }
    Thrift& list(int id, const std::vector<std::int32_t>& values) { return list(id, i32_type, values); }
    Thrift& list(int id, const std::vector<std::string>& values) { return list(id, binary_type, values); }
    Thrift& list(int id, const std::vector<Thrift>& values) { return list(id, structure_type, values); }

    /// Returns the number of appended bytes.
    std::size_t append_to(Bytes& to) const {
        to.insert(to.end(), bytes_.begin(), bytes_.end());
        to.push_back(0);
        return bytes_.size() + 1;
    }

 private:
    static constexpr std::uint8_t true_type = 1, false_type = 2, i32_type = 5, i64_type = 6, binary_type = 8,
                                  list_type = 9, structure_type = 12;

    Thrift& begin(int id, std::uint8_t type) {
        const int step = id - std::exchange(last_id_, id);
        MOLDAU_ASSERT(step >= 1 && step <= 15);
        bytes_.push_back(static_cast<std::uint8_t>(step << 4 | type));
        return *this;
    }
    Thrift& list(int id, std::uint8_t type, const auto& values) {
        constexpr std::size_t long_list = 15;
        begin(id, list_type);
        bytes_.push_back(static_cast<std::uint8_t>(std::min(values.size(), long_list) << 4 | type));
        if (values.size() >= long_list) append_varint(bytes_, values.size());
        for (const auto& value : values) put(value);
        return *this;
    }
    Thrift& put(std::int64_t value) {
        append_varint(bytes_, zigzag(value));
        return *this;
    }
    Thrift& put(std::string_view value) {
        append_varint(bytes_, value.size());
        bytes_.insert(bytes_.end(), value.begin(), value.end());
        return *this;
    }
    Thrift& put(const Thrift& value) {
        value.append_to(bytes_);
        return *this;
    }

    Bytes bytes_;
    int last_id_ = 0;
};

}  // namespace moldau::parquet
