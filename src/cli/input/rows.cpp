#include "input/rows.h"

#include <algorithm>
#include <array>
#include <optional>

#include <fmt/format.h>

#include <moldau/base/json.h>
#include <moldau/base/number.h>

#include "output/csv.h"

namespace moldau::cli {

namespace {

constexpr std::string_view no_break_space = "\xC2\xA0";

bool ends_line(char c) {
    return c == '\n' || c == '\r';
}

class RowParser {
 public:
    explicit RowParser(std::string_view text) : rest_(text) {
        if (!take_separator_line()) separator_ = most_frequent_separator(rest_);
    }

    Result<std::vector<Row>> parse() && {
        std::vector<Row> rows;
        while (!rest_.empty()) {
            Row row{line_, {}};
            MOLDAU_CHECK(take_row(row));
            while (!row.cells.empty() && row.cells.back().empty()) row.cells.pop_back();
            if (!row.cells.empty()) rows.push_back(std::move(row));
        }
        return rows;
    }

 private:
    /// "sep=;" is for Excel alone.
    bool take_separator_line() {
        constexpr std::size_t length = 5;
        const std::string_view line = rest_.substr(0, rest_.find_first_of("\r\n"));
        if (line.size() != length || !line.starts_with("sep=")) return false;
        separator_ = line.back();
        rest_.remove_prefix(length);
        take_line_end();
        return true;
    }

    /// The one that most rows hold twice or more, as rows of three cells do.
    static char most_frequent_separator(std::string_view text) {
        constexpr std::string_view separators = ",;\t";
        std::array<std::size_t, separators.size()> rows{};
        std::array<std::size_t, separators.size()> in_row{};
        bool is_quoted = false;
        const auto end_row = [&] {
            for (std::size_t i = 0; i < rows.size(); ++i) rows[i] += in_row[i] >= 2 ? 1 : 0;
            in_row = {};
        };
        for (const char c : text) {
            if (c == '"') is_quoted = !is_quoted;
            if (is_quoted) continue;
            if (ends_line(c)) end_row();
            if (const std::size_t found = separators.find(c); found != std::string_view::npos) ++in_row[found];
        }
        end_row();
        return separators[static_cast<std::size_t>(std::ranges::max_element(rows) - rows.begin())];
    }

    Result<> take_row(Row& row) {
        while (true) {
            skip_blanks();
            if (rest_.starts_with('"')) {
                MOLDAU_CHECK(take_quoted(row.cells.emplace_back()));
            } else {
                take_plain(row.cells.emplace_back());
            }
            if (!rest_.starts_with(separator_)) break;
            rest_.remove_prefix(1);
        }
        if (rest_.empty() || take_line_end()) return {};
        return fail(Errc::invalid,
                    fmt::format("line {}: there is text after the closing quote of '{}'", row.line, row.cells.back()));
    }

    void take_plain(std::string& cell) {
        const auto* const end = std::ranges::find_if(rest_, [this](char c) { return c == separator_ || ends_line(c); });
        std::string_view text(rest_.begin(), end);
        rest_.remove_prefix(text.size());
        while (true) {
            if (text.ends_with(' ') || text.ends_with('\t'))
                text.remove_suffix(1);
            else if (text.ends_with(no_break_space))
                text.remove_suffix(no_break_space.size());
            else
                break;
        }
        cell = text_of_csv_cell(text);
    }

    Result<> take_quoted(std::string& cell) {
        const std::size_t first_line = line_;
        rest_.remove_prefix(1);
        while (true) {
            const std::size_t quote = rest_.find('"');
            if (quote == std::string_view::npos)
                return fail(Errc::invalid, fmt::format("line {}: a quote is not closed", first_line));
            line_ += static_cast<std::size_t>(std::ranges::count(rest_.substr(0, quote), '\n'));
            cell += rest_.substr(0, quote);
            rest_.remove_prefix(quote + 1);
            if (!rest_.starts_with('"')) break;
            cell += '"';
            rest_.remove_prefix(1);
        }
        cell = std::string(text_of_csv_cell(cell));
        skip_blanks();
        return {};
    }

    void skip_blanks() {
        while (true) {
            if (rest_.starts_with(' ') || (rest_.starts_with('\t') && separator_ != '\t'))
                rest_.remove_prefix(1);
            else if (rest_.starts_with(no_break_space))
                rest_.remove_prefix(no_break_space.size());
            else
                return;
        }
    }

    bool take_line_end() {
        if (rest_.empty() || !ends_line(rest_.front())) return false;
        rest_.remove_prefix(rest_.starts_with("\r\n") ? 2 : 1);
        ++line_;
        return true;
    }

    std::string_view rest_;
    std::size_t line_ = 1;
    char separator_ = ',';
};

}  // namespace

Result<std::vector<Row>> parse_rows(std::string_view text) {
    return RowParser(text).parse();
}

Result<std::int64_t> parse_whole_cell(std::string_view cell) {
    std::string_view digits = cell;
    for (const std::string_view zeros : {".0", ",0"})
        if (digits.size() > zeros.size() && digits.ends_with(zeros)) digits.remove_suffix(zeros.size());
    if (const auto number = parse_number<std::int64_t>(digits)) return *number;
    // Digits with the separators of thousands and decimals, plain and no-break spaces, apostrophes and exponents.
    const bool was_formatted =
        cell.find_first_of("0123456789") == 0 && cell.find_first_of(".,' eE\xC2\xE2") != std::string_view::npos &&
        cell.find_first_not_of("0123456789.,' +eE\xC2\xA0\xE2\x80\xAF") == std::string_view::npos;
    return fail(Errc::invalid,
                fmt::format("'{}' is not a whole number{}", cell,
                            was_formatted
                                ? "; format the column as a number without decimals, thousands separators and exponents"
                                : ""));
}

}  // namespace moldau::cli
