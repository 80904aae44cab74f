#pragma once
// Separated values as spreadsheets, editors and Kafka's tools save them. Pure.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/result.h>

namespace moldau::cli {

struct Row {
    std::size_t line = 0;            ///< where it begins, from 1 on
    std::vector<std::string> cells;  ///< without blanks around them, and without empty ones at the end
};

/// Reads rows with commas, semicolons or tabs between their cells; a first line "sep=;" names the separator. A cell may
/// be quoted, and then hold separators, line ends and doubled quotes. Any line end counts, also within one text. Rows
/// without content are left out. Errc::invalid names the line.
Result<std::vector<Row>> parse_rows(std::string_view text);

/// Reads a whole number, also as "12.0". Errc::invalid names the value, and for one that a spreadsheet
/// changed how to save it.
Result<std::int64_t> parse_whole_cell(std::string_view cell);

}  // namespace moldau::cli
