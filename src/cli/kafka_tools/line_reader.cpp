#include "kafka_tools/line_reader.h"

#include <fmt/format.h>
#include <re2/re2.h>

namespace moldau::cli {
namespace {

class KafkaLineReader final : public ToolLineReader {
 public:
    explicit KafkaLineReader(ToolProperties& properties)
        : parses_key_(properties.take_switch("parse.key")),
          parses_headers_(properties.take_switch("parse.headers")),
          ignores_errors_(properties.take_switch("ignore.error")),
          key_separator_(properties.take("key.separator").value_or("\t")),
          headers_delimiter_(properties.take("headers.delimiter").value_or("\t")),
          header_key_separator_(properties.take("headers.key.separator").value_or(":")),
          null_marker_(properties.take("null.marker")),
          headers_separator_(properties.take("headers.separator").value_or(","), RE2::Quiet) {}

    Result<> check() const {
        if (!headers_separator_.ok())
            return fail(Errc::invalid, "headers.separator is not a regular expression: " + headers_separator_.error());
        using Setting = std::pair<std::string_view, std::optional<std::string>>;
        const Setting delimiter{"headers.delimiter", headers_delimiter_};
        const Setting separator{"headers.separator", headers_separator_.pattern()};
        const Setting header_key{"headers.key.separator", header_key_separator_};
        const Setting marker{"null.marker", null_marker_};
        for (const auto& [one, other] : {std::pair(delimiter, separator),
                                         {delimiter, header_key},
                                         {separator, header_key},
                                         {marker, {"key.separator", key_separator_}},
                                         {marker, separator},
                                         {marker, delimiter},
                                         {marker, header_key}})
            if (one.second == other.second)
                return fail(Errc::invalid, fmt::format("{} and {} may not be equal", one.first, other.first));
        return {};
    }

    Result<> parse(std::string_view line, LineRecord& record) const override {
        MOLDAU_TRY(headers, take_part(parses_headers_, line, headers_delimiter_, "headers.delimiter"));
        MOLDAU_TRY(key, take_part(parses_key_, line, key_separator_, "key.separator"));
        record.key = key ? null_or(*key) : std::nullopt;
        record.value = null_or(line);
        return headers && headers != null_marker_ ? add_headers(*headers, record) : Result<>();
    }

 private:
    std::optional<ByteView> null_or(std::string_view text) const {
        return text == null_marker_ ? std::nullopt : std::optional(bytes_of(text));
    }

    /// Removes the text up to the separator from the line, and returns it.
    Result<std::optional<std::string_view>> take_part(bool is_wanted, std::string_view& line,
                                                      const std::string& separator, std::string_view name) const {
        const std::size_t end = is_wanted ? line.find(separator) : std::string_view::npos;
        if (end == std::string_view::npos && (!is_wanted || ignores_errors_)) return std::nullopt;
        if (end == std::string_view::npos)
            return fail(Errc::invalid, fmt::format("it has no {} {:?}", name, separator));
        const std::string_view part = line.substr(0, end);
        line.remove_prefix(end + separator.size());
        return part;
    }

    /// Splits as Java's Pattern.split(), which drops empty parts at the end.
    std::vector<std::string_view> split_headers(std::string_view text) const {
        std::vector<std::string_view> parts;
        re2::StringPiece match;
        while (headers_separator_.Match({text.data(), text.size()}, 0, text.size(), RE2::UNANCHORED, &match, 1) &&
               !match.empty()) {
            parts.emplace_back(text.data(), match.data());
            text.remove_prefix(parts.back().size() + match.size());
        }
        const bool is_split = !parts.empty();
        parts.push_back(text);
        while (is_split && !parts.empty() && parts.back().empty()) parts.pop_back();
        return parts;
    }

    Result<> add_headers(std::string_view text, LineRecord& record) const {
        for (std::string_view pair : split_headers(text)) {
            MOLDAU_TRY(name, take_part(true, pair, header_key_separator_, "headers.key.separator"));
            if (name && name == null_marker_) return fail(Errc::invalid, "the name of a header is the null.marker");
            record.headers.push_back({name.value_or(pair), name ? null_or(pair) : std::nullopt});
        }
        return {};
    }

    const bool parses_key_;
    const bool parses_headers_;
    const bool ignores_errors_;
    const std::string key_separator_;
    const std::string headers_delimiter_;
    const std::string header_key_separator_;
    const std::optional<std::string> null_marker_;
    const RE2 headers_separator_;
};

}  // namespace

Result<std::shared_ptr<const ToolLineReader>> make_line_reader(ToolProperties properties) {
    auto reader = std::make_shared<KafkaLineReader>(properties);
    MOLDAU_CHECK(reader->check());
    return reader;
}

}  // namespace moldau::cli
