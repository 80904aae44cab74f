#include "yaml_tree.h"

#include <algorithm>
#include <istream>
#include <map>
#include <optional>
#include <set>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/parser.h>

#include <fmt/format.h>

#include <moldau/base/base64.h>
#include <moldau/base/utf8.h>

namespace moldau::declared {
namespace {

constexpr std::size_t expanded_bytes_per_node = 16;
constexpr std::string_view binary_tag = "tag:yaml.org,2002:binary";

/// Aliases multiply a file. This limits the result, and no file without aliases reaches it.
std::size_t max_expanded_bytes_of(std::string_view text) {
    return std::max<std::size_t>(256 << 20, expanded_bytes_per_node * text.size());
}

/// A value takes about 150 bytes of memory, however short it is.
constexpr std::size_t max_yaml_values = 3'000'000;
/// Above the size of a schema, because those in a quoted text count too.
constexpr std::size_t max_buffered_separators = 1'200'000;

/// Gives the parser a text. yaml-cpp buffers all of a value in brackets before it reports the first part, so this ends
/// the text if too many separators come between two reports.
class YamlInput final : public std::streambuf {
 public:
    explicit YamlInput(std::string text) : text_(std::move(text)) { setg(text_.data(), text_.data(), text_.data()); }

    bool is_cut() const { return separators_ > max_buffered_separators; }
    void on_value() { separators_ = 0; }

 protected:
    int_type underflow() override {
        const std::string_view piece =
            std::string_view(text_).substr(static_cast<std::size_t>(egptr() - eback()), 4096);
        separators_ += static_cast<std::size_t>(
            std::ranges::count_if(piece, [](char c) { return c == ',' || c == ':' || c == '[' || c == '{'; }));
        if (piece.empty() || is_cut()) return traits_type::eof();
        setg(eback(), egptr(), egptr() + piece.size());
        return traits_type::to_int_type(piece.front());
    }

 private:
    std::string text_;
    std::size_t separators_ = 0;
};

/// Throws YAML::ParserException, which is the only way to stop the parser.
class TreeBuilder final : public YAML::EventHandler {
 public:
    TreeBuilder(YamlInput& input, bool allows_any_bytes, std::size_t max_expanded_bytes)
        : input_(input), allows_any_bytes_(allows_any_bytes), max_expanded_bytes_(max_expanded_bytes) {}

    std::vector<YamlPtr> documents;

    /// Returns the line of the last value before a failure.
    int last_line() const { return last_line_; }

    void OnDocumentStart(const YAML::Mark& mark) override {
        // The parser returns empty documents for ever if a document begins with a comma.
        if (mark.pos == document_start_) throw YAML::ParserException(mark, "unexpected character");
        document_start_ = mark.pos;
        anchors_.clear();
    }
    void OnDocumentEnd() override {}
    void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override { add({.line = mark.line + 1}, anchor, mark); }
    void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
        const auto found = anchors_.find(anchor);
        if (found == anchors_.end()) throw YAML::ParserException(mark, "an alias refers to a value that contains it");
        attach(found->second, mark);
    }
    void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                  const std::string& value) override {
        if (tag == binary_tag)
            return add({.kind = YamlNode::Kind::text, .line = mark.line + 1, .text = decode_binary(value, mark)},
                       anchor, mark);
        check_tag(tag, mark);
        if (!allows_any_bytes_ && !is_utf8(value))
            throw YAML::ParserException(
                mark, "this is not UTF-8; convert the file, such as with iconv -f WINDOWS-1252 -t UTF-8");
        add({.kind = YamlNode::Kind::text, .line = mark.line + 1, .text = value}, anchor, mark);
    }
    void OnSequenceStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                         YAML::EmitterStyle::value /*style*/) override {
        begin(YamlNode::Kind::list, mark, tag, anchor);
    }
    void OnMapStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                    YAML::EmitterStyle::value /*style*/) override {
        begin(YamlNode::Kind::map, mark, tag, anchor);
    }
    void OnSequenceEnd() override { end(); }
    void OnMapEnd() override { end(); }

 private:
    struct Unfinished {
        YamlNode node;
        YAML::anchor_t anchor;
        YAML::Mark mark;
    };

    static void check_tag(const std::string& tag, const YAML::Mark& mark) {
        const bool is_plain = tag.size() <= 1 || (tag.starts_with("tag:yaml.org,2002:") && tag != binary_tag);
        if (!is_plain) throw YAML::ParserException(mark, "tags are not supported; quote a value that begins with '!'");
    }

    static std::string decode_binary(std::string text, const YAML::Mark& mark) {
        std::erase_if(text, [](char c) { return c == ' ' || c == '\n'; });
        std::optional<std::string> bytes = decode_base64(text);
        if (!bytes) throw YAML::ParserException(mark, "a value after !!binary must be base64");
        return std::move(*bytes);
    }

    [[noreturn]] static void reject(const YamlNode& node, const std::string& message) {
        YAML::Mark mark;
        mark.line = node.line - 1;
        throw YAML::ParserException(mark, message);
    }

    /// Checks the keys, and replaces the key "<<" by those keys of its maps that `map` lacks.
    static void finish_map(YamlNode& map) {
        std::set<std::string_view> names;
        for (const YamlPtr& key : map.keys) {
            if (key->kind != YamlNode::Kind::text) reject(*key, "a key must be a string");
            if (!names.insert(key->text).second) reject(*key, fmt::format("the key '{}' appears twice", key->text));
        }
        if (!names.contains("<<")) return;
        const auto index = std::ranges::find(map.keys, "<<", &YamlNode::text) - map.keys.begin();
        const YamlPtr key = map.keys[index];
        const YamlPtr merged = map.values[index];
        map.keys.erase(map.keys.begin() + index);
        map.values.erase(map.values.begin() + index);
        for (const YamlPtr& source : merged->kind == YamlNode::Kind::list ? merged->values : std::vector{merged}) {
            if (source->kind != YamlNode::Kind::map) reject(*key, "'<<' needs a map, or a list of maps");
            for (std::size_t i = 0; i < source->keys.size(); ++i) {
                if (!names.insert(source->keys[i]->text).second) continue;
                map.keys.push_back(source->keys[i]);
                map.values.push_back(source->values[i]);
            }
        }
    }

    void begin(YamlNode::Kind kind, const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor) {
        check_tag(tag, mark);
        unfinished_.push_back({{.kind = kind, .line = mark.line + 1}, anchor, mark});
    }

    void end() {
        Unfinished last = std::move(unfinished_.back());
        unfinished_.pop_back();
        if (last.node.kind == YamlNode::Kind::map) finish_map(last.node);
        add(std::move(last.node), last.anchor, last.mark);
    }

    void add(YamlNode node, YAML::anchor_t anchor, const YAML::Mark& mark) {
        const std::size_t own_bytes = expanded_bytes_per_node + node.text.size();
        node.expanded_bytes += own_bytes;
        // Its children have been counted.
        total_bytes_ -= node.expanded_bytes - own_bytes;
        const auto shared = std::make_shared<const YamlNode>(std::move(node));
        if (anchor != YAML::NullAnchor) anchors_[anchor] = shared;
        attach(shared, mark);
    }

    void attach(const YamlPtr& node, const YAML::Mark& mark) {
        last_line_ = std::max(last_line_, mark.line + 1);
        ++values_;
        if (input_.is_cut() || values_ > max_yaml_values)
            throw YAML::ParserException(
                mark, fmt::format("the file has more than {} keys and values; split it", max_yaml_values));
        input_.on_value();
        total_bytes_ += node->expanded_bytes;
        if (total_bytes_ > max_expanded_bytes_)
            throw YAML::ParserException(
                mark, fmt::format("with its aliases the file is larger than {} MiB", max_expanded_bytes_ >> 20));
        if (unfinished_.empty()) {
            if (node->kind != YamlNode::Kind::null) documents.push_back(node);
            return;
        }
        YamlNode& parent = unfinished_.back().node;
        parent.expanded_bytes += node->expanded_bytes;
        const bool is_key = parent.kind == YamlNode::Kind::map && parent.keys.size() == parent.values.size();
        (is_key ? parent.keys : parent.values).push_back(node);
    }

    YamlInput& input_;
    std::size_t values_ = 0;
    bool allows_any_bytes_;
    std::size_t max_expanded_bytes_;
    std::vector<Unfinished> unfinished_;
    std::map<YAML::anchor_t, YamlPtr> anchors_;
    std::size_t total_bytes_ = 0;
    int document_start_ = -1;
    int last_line_ = 1;
};

/// Returns the text with line feeds as its only line ends, and one at its end.
std::string with_line_feeds(std::string_view text) {
    std::string result;
    result.reserve(text.size() + 1);
    for (std::size_t i = 0; i < text.size(); ++i)
        if (!text.substr(i).starts_with("\r\n")) result += text[i] == '\r' ? '\n' : text[i];
    if (!result.ends_with('\n')) result += '\n';
    return result;
}

struct WrongLine {
    int line;
    std::string_view message;
};

/// Finds characters that yaml-cpp would take for the end of the file.
std::optional<WrongLine> find_control_character(std::string_view text) {
    const auto found = std::ranges::find_if(text, [](unsigned char c) { return c < ' ' && c != '\n' && c != '\t'; });
    if (found == text.end()) return std::nullopt;
    return WrongLine{static_cast<int>(std::count(text.begin(), found, '\n')) + 1, "the line has a control character"};
}

std::string_view line_at(std::string_view text, int line) {
    for (; line > 1 && text.contains('\n'); --line) text.remove_prefix(text.find('\n') + 1);
    return text.substr(0, text.find('\n'));
}

/// Replaces the parser's messages for the usual mistakes.
WrongLine explain(const YAML::Exception& error, std::string_view text, int last_line) {
    const int line = error.mark.line + 1;
    const std::string_view content = line_at(text, line);
    if (error.msg == YAML::ErrorMsg::DOC_IN_SCALAR) return {last_line, "a quote in or after this line is not closed"};
    if (content.substr(0, content.find_first_not_of(" \t")).contains('\t'))
        return {line, "YAML is indented by spaces, not by tabs"};
    if (content.starts_with("```")) return {line, "this Markdown code fence is not YAML; remove it"};
    if (content.contains("\u00a0") || line_at(text, last_line).contains("\u00a0"))
        return {content.contains("\u00a0") ? line : last_line, "the line has a no-break space; type it again"};
    if (error.msg == YAML::ErrorMsg::ALIAS_NOT_FOUND || error.msg == YAML::ErrorMsg::UNKNOWN_ANCHOR)
        return {line, "the alias is not defined; quote a value that begins with a star, as in '*'"};
    if (error.msg == YAML::ErrorMsg::END_OF_MAP || error.msg == YAML::ErrorMsg::END_OF_SEQ ||
        error.msg == YAML::ErrorMsg::MAP_VALUE)
        return {line, "the line does not fit the lines before it; check the indentation, and quote values with ': '"};
    if (error.msg == YAML::ErrorMsg::END_OF_MAP_FLOW || error.msg == YAML::ErrorMsg::END_OF_SEQ_FLOW)
        return {last_line, "a bracket is not closed, or a comma is missing"};
    return {line, error.msg};
}

}  // namespace

Result<std::vector<YamlPtr>> parse_yaml(const std::string& name, std::string_view bytes, YamlOptions options) {
    const auto wrong = [&](const WrongLine& mistake) {
        return fail(Errc::invalid,
                    fmt::format("{}:{}: {}", name, options.first_line - 1 + mistake.line, mistake.message));
    };
    const std::string text = with_line_feeds(bytes);
    if (const auto mistake = find_control_character(text)) return wrong(*mistake);
    // Without the marker, an open quote would swallow the rest of the file, and --prune would delete that rest.
    YamlInput input(text + "...\n");
    std::istream stream(&input);
    TreeBuilder builder(input, options.allows_any_bytes, max_expanded_bytes_of(text));
    try {
        YAML::Parser parser(stream);
        while (parser.HandleNextDocument(builder)) continue;
    } catch (const YAML::Exception& error) {
        if (!input.is_cut()) return wrong(explain(error, text, builder.last_line()));
    }
    if (input.is_cut())
        return wrong(
            {builder.last_line(), fmt::format("a value has more than {} commas, colons and brackets; split the file",
                                              max_buffered_separators)});
    return std::move(builder.documents);
}

}  // namespace moldau::declared
