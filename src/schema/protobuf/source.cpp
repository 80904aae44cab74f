#include "protobuf/source.h"

#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <moldau/base/base64.h>
#include <moldau/schema/limits.h>

namespace moldau::schema::protobuf {
namespace {

class FirstSyntaxError final : public pb::io::ErrorCollector {
 public:
    void AddError(int line, int column, const std::string& message) override {
        if (text.empty()) text = fmt::format("line {}, column {}: {:.500}", line + 1, column + 1, message);
    }

    std::string text;
};

struct Tokens {
    explicit Tokens(std::string_view text) : input(text.data(), static_cast<int>(text.size())) {}

    pb::io::ArrayInputStream input;
    FirstSyntaxError error;
    pb::io::Tokenizer tokenizer{&input, &error};
};

struct Brackets {
    std::size_t count = 0;
    std::size_t depth = 0;
    bool are_paired = true;
};

/// Pairs them exactly, because the parser skips stray brackets, which would otherwise hide the real depth.
Brackets count_brackets(pb::io::Tokenizer& tokenizer) {
    constexpr std::string_view opening = "{<[(";
    constexpr std::string_view closing = "}>])";
    Brackets brackets;
    std::string expected;
    while (brackets.are_paired && tokenizer.Next()) {
        if (tokenizer.current().type != pb::io::Tokenizer::TYPE_SYMBOL) continue;
        const char symbol = tokenizer.current().text[0];
        if (opening.contains(symbol)) {
            expected += closing[opening.find(symbol)];
            ++brackets.count;
            brackets.depth = std::max(brackets.depth, expected.size());
        } else if (closing.contains(symbol)) {
            brackets.are_paired = expected.ends_with(symbol);
            if (brackets.are_paired) expected.pop_back();
        }
    }
    return brackets;
}

std::unexpected<Error> too_deep() {
    return fail(Errc::invalid,
                fmt::format("the schema is nested deeper than the limit of {} levels", max_protobuf_depth));
}

std::unexpected<Error> editions_are_unsupported() {
    return fail(Errc::invalid, "Protobuf editions are not supported; use syntax = \"proto3\" or \"proto2\"");
}

/// The tokenizer ends a comment only at a line feed, so it would skip the rest of a file that has carriage returns
/// alone.
std::string with_line_feeds(std::string_view text) {
    std::string lines(text);
    for (std::size_t i = 0; i < lines.size(); ++i)
        if (lines[i] == '\r' && !text.substr(i + 1).starts_with('\n')) lines[i] = '\n';
    return lines;
}

Result<pb::FileDescriptorProto> read_text(std::string_view text) {
    Tokens scan(text);
    if (scan.tokenizer.Next() && scan.tokenizer.current().text == "edition") return editions_are_unsupported();
    Tokens check(text);
    const Brackets brackets = count_brackets(check.tokenizer);
    if (brackets.depth > max_protobuf_depth) return too_deep();
    if (!brackets.are_paired) {
        const pb::io::Tokenizer::Token& token = check.tokenizer.current();
        check.error.AddError(token.line, token.column, fmt::format("\"{}\" closes no open bracket.", token.text));
        return fail(Errc::invalid, check.error.text);
    }

    Tokens tokens(text);
    pb::compiler::Parser parser;
    parser.RecordErrorsTo(&tokens.error);
    pb::FileDescriptorProto file;
    if (!parser.Parse(&tokens.tokenizer, &file) || !tokens.error.text.empty())
        return fail(Errc::invalid, tokens.error.text);
    file.clear_source_code_info();
    return file;
}

/// Calls `visit` with each message that is a field of `part`.
void for_each_child(const pb::Message& part, const std::function<void(const pb::Message&)>& visit) {
    const pb::Reflection& reflection = *part.GetReflection();
    std::vector<const Field*> fields;
    reflection.ListFields(part, &fields);
    for (const Field* field : fields) {
        if (field->message_type() == nullptr) continue;
        if (!field->is_repeated()) visit(reflection.GetMessage(part, field));
        for (int i = 0; field->is_repeated() && i < reflection.FieldSize(part, field); ++i)
            visit(reflection.GetRepeatedMessage(part, field, i));
    }
}

std::size_t text_size(const pb::Message& part, const std::string& name) {
    const Field* field = part.GetDescriptor()->FindFieldByName(name);
    if (field == nullptr || field->type() != Field::TYPE_STRING) return 0;
    return part.GetReflection()->GetString(part, field).size();
}

}  // namespace

bool is_base64_form(std::string_view text) {
    return text.find_first_of(" ;{") == std::string_view::npos;
}

Result<pb::FileDescriptorProto> read_source(std::string_view text) {
    if (!is_base64_form(text)) return read_text(with_line_feeds(text));
    const std::optional<std::string> bytes = decode_base64(text.substr(0, text.find_last_not_of("\r\n") + 1));
    pb::FileDescriptorProto file;
    if (!bytes || !file.ParseFromString(*bytes) || file.GetReflection()->GetUnknownFields(file).field_count() > 1 ||
        (!file.has_name() && file.message_type().empty() && file.enum_type().empty()))
        return fail(Errc::invalid, "this is neither a .proto file nor a FileDescriptorProto in base64");
    if (file.syntax() == "editions") return editions_are_unsupported();
    file.clear_source_code_info();
    return file;
}

void Weight::add_option(const pb::UninterpretedOption& option) {
    Tokens tokens(option.aggregate_value());
    tokens.tokenizer.set_comment_style(pb::io::Tokenizer::SH_COMMENT_STYLE);  // as the text format reads it
    const Brackets brackets = count_brackets(tokens.tokenizer);
    option_messages_ += 1 + brackets.count;
    depth_ = std::max({depth_, brackets.depth, static_cast<std::size_t>(option.name_size())});
}

void Weight::add_part(const pb::Message& part, std::size_t name_bytes, std::size_t depth) {
    name_bytes += text_size(part, "name") + 1;
    longest_name_ = std::max({longest_name_, name_bytes, text_size(part, "type_name"), text_size(part, "extendee")});
    depth_ = std::max(depth_, depth);
    // libprotobuf compares each range with all other ranges and fields.
    const auto add_ranges = [this](std::size_t ranges, std::size_t others) {
        range_checks_ += ranges * (ranges + others);
    };
    if (const auto* message = dynamic_cast<const pb::DescriptorProto*>(&part)) {
        ++messages_;
        widest_message_ = std::max<std::size_t>(widest_message_, message->field_size());
        add_ranges(message->reserved_range_size() + message->extension_range_size(), message->field_size());
    } else if (const auto* enumeration = dynamic_cast<const pb::EnumDescriptorProto*>(&part)) {
        add_ranges(enumeration->reserved_range_size(), enumeration->value_size());
    } else if (const auto* option = dynamic_cast<const pb::UninterpretedOption*>(&part)) {
        add_option(*option);
    }
    // The options that a compiler has interpreted are unknown fields here.
    const pb::UnknownFieldSet& unknown = part.GetReflection()->GetUnknownFields(part);
    for (int i = 0; i < unknown.field_count(); ++i)
        if (unknown.field(i).type() == pb::UnknownField::TYPE_LENGTH_DELIMITED)
            option_messages_ += 1 + unknown.field(i).length_delimited().size() / 2;
    for_each_child(part, [&](const pb::Message& child) { add_part(child, name_bytes, depth + 1); });
}

Result<> Weight::add(const pb::FileDescriptorProto& file) {
    // A message in an option takes memory for all fields of its type.
    constexpr std::size_t max_option_fields = 8 * max_steps;
    add_part(file, file.package().size(), 0);
    if (depth_ > max_protobuf_depth) return too_deep();
    if (longest_name_ > max_name_bytes)
        return fail(Errc::invalid, fmt::format("a full name is longer than the limit of {} bytes", max_name_bytes));
    if (messages_ > max_protobuf_messages)
        return fail(Errc::invalid, fmt::format("the schema and its imports have more than the limit of {} messages",
                                               max_protobuf_messages));
    if (range_checks_ > max_steps || option_messages_ * widest_message_ > max_option_fields)
        return fail(Errc::invalid,
                    fmt::format("the reserved ranges or the options need more than the limit of {} steps", max_steps));
    return {};
}

void drop_unknown_options(pb::Message& part) {
    if (const Field* field = part.GetDescriptor()->FindFieldByName("uninterpreted_option"))
        part.GetReflection()->ClearField(&part, field);
    // The children of a mutable message are mutable, because only those that are set are visited.
    for_each_child(part, [](const pb::Message& child) { drop_unknown_options(const_cast<pb::Message&>(child)); });
}

}  // namespace moldau::schema::protobuf
