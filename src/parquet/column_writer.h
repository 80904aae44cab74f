#pragma once
// Turns the values of one column into compressed pages of version 1. Pure; owned by a FileWriter.

#include <string>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include <moldau/parquet/statistics.h>

#include "thrift.h"

namespace moldau::parquet {

struct Levels {
    std::uint32_t repetition = 0;  ///< the depth of the list that a value continues; 0 begins a row
    std::uint32_t definition = 0;  ///< the number of optional or repeated fields on its path that are present
};

class ColumnWriter {
 public:
    ColumnWriter(const Field& field, std::vector<std::string> path, Levels highest);

    /// Requires: the value is null exactly if its definition level is below the highest.
    void add(const Value& value, Levels levels);
    /// Appends all pages to `file`, and returns their ColumnChunk. No value may follow.
    Thrift finish(Bytes& file);

    std::int32_t id() const { return id_; }
    const std::vector<std::string>& path() const { return path_; }
    const Statistics& statistics() const { return statistics_; }
    std::size_t uncompressed_bytes() const { return uncompressed_bytes_; }
    std::size_t memory_bytes() const;

 private:
    void add_text(const Value& value);
    void end_page();
    /// Appends the page's values to `body`, and returns their encoding.
    std::int32_t encode_values(Bytes& body);
    void append_page(Bytes& to, bool is_dictionary, const Thrift& details, ByteView body);
    Thrift encode_statistics() const;

    std::int32_t id_;
    Storage storage_;
    std::vector<std::string> path_;
    Levels highest_;
    Statistics statistics_;

    // Of the open page.
    std::vector<std::uint32_t> repetitions_;
    std::vector<std::uint32_t> definitions_;
    std::vector<std::uint32_t> indexes_;  ///< into the dictionary
    std::vector<std::uint64_t> numbers_;  ///< the bits of values that have at most eight bytes
    Bytes plain_;                         ///< other values, unless they are sure to be in the dictionary
    std::size_t page_bytes_ = 0;          ///< of its strings or binaries, as if they were all plain

    bool uses_dictionary_;  ///< for the open page
    boost::unordered_flat_map<std::string, std::uint32_t> dictionary_;
    Bytes dictionary_page_;
    std::size_t dictionary_entries_ = 0;  ///< in that page, once a data page refers to it

    std::vector<Bytes> pages_;  ///< separate, because a growing buffer would be copied
    std::size_t pages_bytes_ = 0;
    std::size_t uncompressed_bytes_ = 0;
};

}  // namespace moldau::parquet
