#include "json_tree.h"

#include <numeric>

#include <boost/json/basic_parser_impl.hpp>
#include <fmt/format.h>

#include <moldau/base/utf8.h>
#include <moldau/schema/limits.h>

namespace moldau::schema {
namespace {

void sort_keys(JsonNode& object) {
    object.by_key.resize(object.children.size());
    std::iota(object.by_key.begin(), object.by_key.end(), 0U);
    std::ranges::sort(object.by_key, {},
                      [&](std::uint32_t i) { return std::pair(std::string_view(object.children[i].key), i); });
}

void index_members(JsonNode& object) {
    sort_keys(object);
    std::set<std::uint32_t> replaced;
    for (std::size_t i = 1; i < object.by_key.size(); ++i)
        if (object.children[object.by_key[i - 1]].key == object.children[object.by_key[i]].key)
            replaced.insert(object.by_key[i - 1]);
    if (replaced.empty()) return;
    std::vector<JsonNode> members;
    for (std::uint32_t i = 0; i < object.children.size(); ++i)
        if (!replaced.contains(i)) members.push_back(std::move(object.children[i]));
    object.children = std::move(members);
    sort_keys(object);
}

/// The handler of Boost's parser.
class TreeBuilder {
 public:
    using Code = boost::json::error_code;
    using Text = boost::json::string_view;
    using Kind = JsonNode::Kind;
    static constexpr std::size_t max_object_size = -1, max_array_size = -1, max_key_size = -1, max_string_size = -1;

    /// `root`: null to check the text only.
    explicit TreeBuilder(JsonNode* root) : root_(root) {}

    bool on_document_begin(Code&) { return true; }
    bool on_document_end(Code&) { return true; }
    bool on_object_begin(Code& code) { return add(Kind::object, {}, code); }
    bool on_array_begin(Code& code) { return add(Kind::array, {}, code); }
    bool on_object_end(std::size_t, Code&) { return close(); }
    bool on_array_end(std::size_t, Code&) { return close(); }
    bool on_key_part(Text part, std::size_t, Code&) { return append(key_, part); }
    bool on_key(Text part, std::size_t, Code&) { return append(key_, part); }
    bool on_string_part(Text part, std::size_t, Code&) { return append(text_, part); }
    bool on_string(Text part, std::size_t, Code& code) { return add(Kind::string, part, code); }
    bool on_number_part(Text part, Code&) { return append(text_, part); }
    bool on_int64(std::int64_t, Text part, Code& code) { return add(Kind::number, part, code); }
    bool on_uint64(std::uint64_t, Text part, Code& code) { return add(Kind::number, part, code); }
    bool on_double(double, Text part, Code& code) { return add(Kind::number, part, code); }
    bool on_bool(bool value, Code& code) { return add(Kind::boolean, value ? "true" : "false", code); }
    bool on_null(Code& code) { return add(Kind::null, "null", code); }
    bool on_comment_part(Text, Code&) { return true; }
    bool on_comment(Text, Code&) { return true; }

 private:
    bool append(std::string& target, Text part) const {
        if (root_ != nullptr) target.append(part.data(), part.size());
        return true;
    }

    bool add(Kind kind, Text last_part, Code& code) {
        if (root_ == nullptr) return true;
        if (++values_ > max_json_values) {
            code = boost::json::error::array_too_large;
            return false;
        }
        append(text_, last_part);
        JsonNode& node = open_.empty() ? *root_ : open_.back()->children.emplace_back();
        node.kind = kind;
        node.text = std::exchange(text_, {});
        node.key = std::exchange(key_, {});
        if (kind == Kind::array || kind == Kind::object) open_.push_back(&node);
        return true;
    }

    bool close() {
        if (root_ == nullptr) return true;
        if (open_.back()->is_object()) index_members(*open_.back());
        open_.pop_back();
        return true;
    }

    JsonNode* root_;
    std::vector<JsonNode*> open_;
    std::string key_;
    std::string text_;
    std::size_t values_ = 0;
};

/// Names the line only if there are several.
std::string place_of(std::string_view text, std::size_t offset) {
    const std::string_view before = text.substr(0, offset);
    const std::size_t column = before.size() - (before.rfind('\n') + 1) + 1;
    const std::string line = text.contains('\n') ? fmt::format("line {}, ", std::ranges::count(before, '\n') + 1) : "";
    const std::string_view rest = text.substr(before.size(), 12);
    const std::string found(rest.begin(), std::ranges::find_if(rest, [](char c) { return c < ' ' || c > '~'; }));
    return fmt::format("{}column {}{}", line, column, found.empty() ? "" : fmt::format(", before '{}'", found));
}

Result<> run_parser(std::string_view text, Comments comments, JsonNode* root) {
    boost::json::parse_options options;
    options.max_depth = max_json_depth;
    options.allow_comments = comments == Comments::allowed;
    boost::json::basic_parser<TreeBuilder> parser(options, root);
    boost::json::error_code code;
    const std::size_t size = parser.write_some(false, text.empty() ? "" : text.data(), text.size(), code);
    if (code == boost::json::error::too_deep)
        return fail(Errc::invalid,
                    fmt::format("the JSON is nested deeper than the limit of {} levels", max_json_depth));
    if (code == boost::json::error::array_too_large)
        return fail(Errc::invalid, fmt::format("the JSON has more values than the limit of {}", max_json_values));
    if (!code && size == text.size()) return {};
    return fail(Errc::invalid, fmt::format("this is not JSON: {} at {}", code ? code.message() : "text after the end",
                                           place_of(text, size)));
}

}  // namespace

const JsonNode* JsonNode::find(std::string_view name) const {
    const auto found = std::ranges::lower_bound(by_key, name, {},
                                                [this](std::uint32_t i) { return std::string_view(children[i].key); });
    return found != by_key.end() && children[*found].key == name ? &children[*found] : nullptr;
}

const std::string* JsonNode::find_string(std::string_view name) const {
    const JsonNode* member = find(name);
    return member != nullptr && member->is_string() ? &member->text : nullptr;
}

Result<JsonNode> parse_json_tree(std::string_view text, Comments comments) {
    JsonNode root;
    MOLDAU_CHECK(run_parser(text, comments, &root));
    return root;
}

Result<std::string> compact_json(std::string_view text) {
    MOLDAU_CHECK(run_parser(text, Comments::rejected, nullptr));
    std::string compact;
    compact.reserve(text.size());
    bool is_in_string = false;
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (text[i] == '"') is_in_string = !is_in_string;
        if (is_in_string || text[i] > ' ') compact += text[i];
        if (text[i] == '\\') compact += text[++i];
    }
    return compact;
}

void write_json(const JsonNode& node, Order order, Json& out) {
    if (node.is_string()) {
        out.value(node.text);
    } else if (node.is_array()) {
        out.begin_array();
        for (const JsonNode& item : node.children) write_json(item, order, out);
        out.end_array();
    } else if (node.is_object()) {
        out.begin_object();
        for (std::size_t i = 0; i < node.children.size(); ++i) {
            const JsonNode& member = node.children[order == Order::as_written ? i : node.by_key[i]];
            write_json(member, order, out.key(member.key));
        }
        out.end_object();
    } else if (order == Order::by_value && node.is_number() && node.text.find_first_of(".eE") != std::string::npos) {
        out.json(fmt::to_string(std::strtod(node.text.c_str(), nullptr)));
    } else {
        out.json(node.text);
    }
}

std::string json_text(const JsonNode& node, Order order) {
    Json out;
    write_json(node, order, out);
    return out.take();
}

std::string excerpt(const JsonNode& node) {
    constexpr std::size_t max_bytes = 60;
    if (node.is_array()) return "an array";
    if (node.is_object()) return "an object";
    const std::size_t size = utf8_prefix(node.text, max_bytes).size();
    const std::string text = node.text.substr(0, size) + (size < node.text.size() ? "..." : "");
    return node.is_string() ? Json().value(text).take() : text;
}

}  // namespace moldau::schema
