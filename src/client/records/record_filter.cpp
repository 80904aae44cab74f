#include <algorithm>
#include <array>
#include <bit>
#include <compare>
#include <span>
#include <vector>

#include <boost/json/monotonic_resource.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>
#include <re2/re2.h>

#include <moldau/base/number.h>
#include <moldau/base/utf8.h>
#include <moldau/client/record_filter.h>

namespace moldau::client {
namespace {

namespace json = boost::json;

/// Returns a regular expression that finds the text in any case, also in escaped JSON.
std::string pattern_of_text(const std::string& text) {
    const std::string escaped = is_utf8(text) ? with_unicode_escapes(text) : text;
    return "(?i)" + RE2::QuoteMeta(text) + (escaped == text ? "" : "|" + RE2::QuoteMeta(escaped));
}

Result<std::unique_ptr<RE2>> compile(std::string_view pattern) {
    RE2::Options options;
    options.set_log_errors(false);
    options.set_never_capture(true);
    options.set_max_mem(2 << 20);
    auto expression = std::make_unique<RE2>(re2::StringPiece(pattern.data(), pattern.size()), options);
    if (!expression->ok()) return fail(Errc::invalid, "the regular expression is wrong: " + expression->error());
    return expression;
}

bool occurs(const RE2& expression, std::string_view text) {
    return expression.Match(re2::StringPiece(text.data(), text.size()), 0, text.size(), RE2::UNANCHORED, nullptr, 0);
}

class PatternFilter final : public RecordFilter {
 public:
    explicit PatternFilter(std::unique_ptr<RE2> expression) : expression_(std::move(expression)) {}

    bool matches(const RecordText& record) const override {
        if ((record.value && occurs(*expression_, *record.value)) || (record.key && occurs(*expression_, *record.key)))
            return true;
        protocol::HeaderIterator headers = record.headers;
        for (protocol::HeaderView header; headers.next(header);)
            if (occurs(*expression_, header.key) || (header.value && occurs(*expression_, text_of(*header.value))))
                return true;
        return false;
    }

 private:
    std::unique_ptr<RE2> expression_;
};

/// On x86-64 and arm64 it holds every 64-bit integer exactly.
using Number = long double;

std::optional<Number> number_of(const json::value& value) {
    if (value.is_int64()) return static_cast<Number>(value.get_int64());
    if (value.is_uint64()) return static_cast<Number>(value.get_uint64());
    return value.is_double() ? std::optional<Number>(value.get_double()) : std::nullopt;
}

/// Uses the parser of the records, so that both sides of a comparison are rounded alike.
std::optional<Number> number_in(std::string_view text) {
    if (text.empty() || (text.front() != '-' && (text.front() < '0' || text.front() > '9'))) return std::nullopt;
    json::error_code error;
    const json::value value = json::parse(text, error);
    return error ? std::nullopt : number_of(value);
}

enum class Operator : std::uint8_t { unequal, at_most, at_least, equal, less, greater, like };
/// In the order of Operator. Longer ones come first, because they begin like others.
constexpr std::array<std::string_view, 7> operator_signs{"!=", "<=", ">=", "=", "<", ">", "~"};

/// The name of a member or a header, or the index of an element. `nullopt` is the wildcard, which stands for each.
using PathStep = std::optional<std::string>;

struct Condition {
    enum class Part : std::uint8_t { key, value, header, timestamp };
    Part part = Part::value;
    std::vector<PathStep> path;  ///< one step for a header
    Operator sign = Operator::equal;
    std::string text;
    std::optional<Number> number;  ///< of a text without quotes
    std::unique_ptr<RE2> expression;

    bool accepts(std::partial_ordering order) const {
        switch (sign) {
            case Operator::unequal:
                return order != 0;
            case Operator::at_most:
                return order <= 0;
            case Operator::at_least:
                return order >= 0;
            case Operator::less:
                return order < 0;
            case Operator::greater:
                return order > 0;
            default:
                return order == 0;
        }
    }

    bool holds_for_text(std::string_view actual) const {
        if (expression) return occurs(*expression, actual);
        if (!number) return accepts(actual <=> std::string_view(text));
        const std::optional<Number> other = number_in(actual);
        return accepts(other ? *other <=> *number : std::partial_ordering::unordered);
    }

    /// Returns whether the comparison holds for any value that `steps` lead to.
    bool holds_for_json(const json::value* actual, std::span<const PathStep> steps) const {
        for (; !steps.empty(); steps = steps.subspan(1)) {
            const PathStep& step = steps.front();
            if (!step) return holds_for_any_child(*actual, steps.subspan(1));
            if (const json::array* array = actual->if_array()) {
                actual = array->if_contains(parse_number<std::size_t>(*step).value_or(array->size()));
            } else {
                actual = actual->is_object() ? actual->get_object().if_contains(*step) : nullptr;
            }
            if (actual == nullptr) return false;
        }
        if (actual->is_string()) return holds_for_text(actual->get_string());
        if (actual->is_number() && number && !expression) return accepts(*number_of(*actual) <=> *number);
        return holds_for_text(json::serialize(*actual));
    }

    bool holds_for_any_child(const json::value& parent, std::span<const PathStep> steps) const {
        const auto holds = [&](const json::value& child) { return holds_for_json(&child, steps); };
        if (parent.is_array()) return std::ranges::any_of(parent.get_array(), holds);
        return parent.is_object() &&
               std::ranges::any_of(parent.get_object(), [&](const auto& member) { return holds(member.value()); });
    }

    bool holds_for_headers(protocol::HeaderIterator headers) const {
        for (protocol::HeaderView header; headers.next(header);)
            if ((!path.front() || header.key == *path.front()) &&
                holds_for_text(header.value ? text_of(*header.value) : "null"))
                return true;
        return false;
    }
};

class FieldFilter final : public RecordFilter {
 public:
    explicit FieldFilter(std::vector<Condition> conditions) : conditions_(std::move(conditions)) {}

    bool matches(const RecordText& record) const override {
        std::array<unsigned char, 8192> buffer;
        json::monotonic_resource memory(buffer.data(), buffer.size());
        std::array<std::optional<json::value>, 2> documents;  // of key and value; parsed at their first use
        return std::ranges::all_of(conditions_, [&](const Condition& condition) {
            if (condition.part == Condition::Part::header) return condition.holds_for_headers(record.headers);
            if (condition.part == Condition::Part::timestamp)
                return condition.accepts(static_cast<Number>(record.timestamp_ms) <=> condition.number.value_or(0));
            const auto text = (condition.part == Condition::Part::key ? record.key : record.value).value_or("null");
            if (condition.path.empty()) return condition.holds_for_text(text);
            std::optional<json::value>& document = documents[static_cast<std::size_t>(condition.part)];
            json::error_code ignored;  // the result is null then, which has no fields
            if (!document) document.emplace(json::parse(text, ignored, &memory, {.max_depth = 256}));
            return condition.holds_for_json(&*document, condition.path);
        });
    }

    bool reads_fields_of_key() const override { return reads_fields_of(Condition::Part::key); }
    bool reads_fields_of_value() const override { return reads_fields_of(Condition::Part::value); }

 private:
    bool reads_fields_of(Condition::Part part) const {
        return std::ranges::any_of(conditions_,
                                   [part](const Condition& each) { return each.part == part && !each.path.empty(); });
    }

    std::vector<Condition> conditions_;
};

class ConditionParser {
 public:
    ConditionParser(std::string_view text, TimeParser parse_time) : rest_(text), parse_time_(parse_time) {}

    Result<std::vector<Condition>> parse_all() {
        std::vector<Condition> conditions;
        do {
            MOLDAU_TRY(condition, parse_one());
            conditions.push_back(std::move(condition));
        } while (take("and ") || take("AND "));
        if (!rest_.empty()) return expected("'and' or the end; put a text with spaces in quotes");
        return conditions;
    }

 private:
    Result<Condition> parse_one() {
        Condition condition;
        if (take("header.")) {
            condition.part = Condition::Part::header;
            MOLDAU_TRY(name, name_or_wildcard(" !<>=~", "a header's name"));
            condition.path.push_back(std::move(name));
        } else if (take("key")) {
            condition.part = Condition::Part::key;
        } else if (take("timestamp")) {
            condition.part = Condition::Part::timestamp;
        } else if (!take("value")) {
            return expected("key, value, header.NAME or timestamp, as in: value.total > 10");
        }
        while (condition.part <= Condition::Part::value && (rest_.starts_with('.') || rest_.starts_with('['))) {
            const bool has_bracket = rest_.front() == '[';
            rest_.remove_prefix(1);
            MOLDAU_TRY(step, has_bracket ? subscript() : name_or_wildcard(" !<>=~.[]", "a field's name"));
            condition.path.push_back(std::move(step));
            if (has_bracket && !take("]")) return expected("]");
        }
        const auto* sign = std::ranges::find_if(operator_signs, [this](std::string_view each) { return take(each); });
        if (sign == operator_signs.end()) return expected("one of = != < <= > >= ~");
        condition.sign = static_cast<Operator>(sign - operator_signs.begin());
        if (condition.sign == Operator::equal && rest_.starts_with('=')) rest_.remove_prefix(1);
        // Otherwise `=~a` and `<>1` would compare with the texts "~a" and ">1".
        if (condition.sign != Operator::like && rest_.find_first_of("=<>~") == 0)
            return expected("a number or a text after one of = != < <= > >= ~");
        skip_spaces();
        const bool is_quoted = starts_with_quote();
        MOLDAU_TRY(text, word(" ", "a number or a text"));
        condition.text = std::move(text);
        if (!is_quoted) condition.number = number_in(condition.text);
        if (condition.part == Condition::Part::timestamp) {
            MOLDAU_CHECK(read_time(condition));
        } else if (condition.sign == Operator::like) {
            MOLDAU_TRY(expression, compile(condition.text));
            condition.expression = std::move(expression);
        }
        return condition;
    }

    Result<> read_time(Condition& condition) const {
        if (condition.sign == Operator::like) return fail(Errc::invalid, "a timestamp cannot be compared with ~");
        if (condition.number && (condition.text.size() == 4 || condition.text.size() == 8))
            return fail(Errc::invalid, "write a date as 2026-01-31; a number counts milliseconds since 1970");
        if (parse_time_ == nullptr)
            return condition.number ? Result<>()
                                    : fail(Errc::invalid, "compare a timestamp with milliseconds since 1970");
        MOLDAU_TRY(time_ms, parse_time_(condition.text));
        condition.number = static_cast<Number>(time_ms);
        return {};
    }

    /// Rejects the syntax of JSONPath, jq and globs, which would otherwise be a name that no record has.
    Result<PathStep> name_or_wildcard(std::string_view ends, std::string_view description) {
        if (!starts_with_quote()) {
            const std::string_view name = rest_.substr(0, rest_.find_first_of(ends));
            if (name == "*" && take("*")) return PathStep();
            if (name.find_first_of("*?()[]{}|,\\\"'") != std::string_view::npos)
                return expected(fmt::format("{} or *; put a name with such characters in quotes", description));
        }
        MOLDAU_TRY(name, word(ends, description));
        return PathStep(std::move(name));
    }

    /// Reads the text between brackets.
    Result<PathStep> subscript() {
        constexpr std::string_view description = "an index from 0, *, or a name in quotes";
        const std::string_view text = rest_.substr(0, rest_.find_first_of(" ]"));
        if (!starts_with_quote() && text != "*" && !parse_number<std::size_t>(text)) return expected(description);
        return name_or_wildcard(" ]", description);
    }

    bool starts_with_quote() const { return rest_.starts_with('"') || rest_.starts_with('\''); }

    /// Reads up to one of `ends`, or a text in single or double quotes, in which a backslash escapes the quote.
    Result<std::string> word(std::string_view ends, std::string_view description) {
        std::string text;
        if (!starts_with_quote()) {
            text = rest_.substr(0, rest_.find_first_of(ends));
            if (text.empty()) return expected(description);
            rest_.remove_prefix(text.size());
            return text;
        }
        const char quote = rest_.front();
        for (rest_.remove_prefix(1); !rest_.starts_with(quote); rest_.remove_prefix(1)) {
            if (rest_.empty()) return expected("a closing quote");
            if (rest_.starts_with('\\') && rest_.substr(1).starts_with(quote)) rest_.remove_prefix(1);
            text += rest_.front();
        }
        rest_.remove_prefix(1);
        return text;
    }

    void skip_spaces() { rest_.remove_prefix(std::min(rest_.find_first_not_of(' '), rest_.size())); }

    bool take(std::string_view token) {
        skip_spaces();
        if (!rest_.starts_with(token)) return false;
        rest_.remove_prefix(token.size());
        return true;
    }

    std::unexpected<Error> expected(std::string_view description) const {
        const std::string place = rest_.empty() ? "at its end" : fmt::format("at '{}'", rest_);
        return fail(Errc::invalid, fmt::format("the filter is wrong {}: expected {}", place, description));
    }

    std::string_view rest_;
    TimeParser parse_time_;
};

}  // namespace

Result<std::unique_ptr<RecordFilter>> parse_filter(FilterKind kind, std::string_view text, TimeParser parse_time) {
    if (text.empty()) return nullptr;
    if (kind == FilterKind::fields) {
        MOLDAU_TRY(conditions, ConditionParser(text, parse_time).parse_all());
        return std::make_unique<FieldFilter>(std::move(conditions));
    }
    MOLDAU_TRY(expression, compile(kind == FilterKind::text ? pattern_of_text(std::string(text)) : text));
    return std::make_unique<PatternFilter>(std::move(expression));
}

}  // namespace moldau::client
