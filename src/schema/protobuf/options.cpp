#include "protobuf/options.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/text_format.h>

#include <moldau/base/utf8.h>

namespace moldau::schema::protobuf {
namespace {

std::string value_as_written(const pb::UninterpretedOption& option) {
    if (option.has_identifier_value()) return option.identifier_value();
    if (option.has_positive_int_value()) return std::to_string(option.positive_int_value());
    if (option.has_negative_int_value()) return std::to_string(option.negative_int_value());
    if (option.has_double_value()) return fmt::format("{:#}", option.double_value());
    if (option.has_string_value()) return string_literal(option.string_value());
    return fmt::format("{{ {} }}", option.aggregate_value());
}

std::string assignment_as_written(const pb::Message& dynamic_option) {
    pb::UninterpretedOption option;
    option.ParsePartialFromString(dynamic_option.SerializePartialAsString());
    std::string name;
    for (const pb::UninterpretedOption::NamePart& part : option.name()) {
        if (!name.empty()) name += '.';
        name += part.is_extension() ? fmt::format("({})", part.name_part()) : part.name_part();
    }
    return fmt::format("{} = {}", name, value_as_written(option));
}

/// `index`: -1 unless the field is repeated.
std::string assignment(const pb::Message& options, const Field& field, int index) {
    const pb::Reflection& reflection = *options.GetReflection();
    if (field.name() == "uninterpreted_option" && index >= 0 && field.message_type() != nullptr)
        return assignment_as_written(reflection.GetRepeatedMessage(options, &field, index));
    std::string value;
    if (field.cpp_type() == Field::CPPTYPE_STRING) {
        value = string_literal(index < 0 ? reflection.GetString(options, &field)
                                         : reflection.GetRepeatedString(options, &field, index));
    } else {
        pb::TextFormat::Printer printer;
        printer.SetSingleLineMode(true);
        printer.SetHideUnknownFields(true);
        printer.PrintFieldValueToString(options, &field, index, &value);
        if (field.message_type() != nullptr) value = fmt::format("{{ {}}}", value);
    }
    return field.is_extension() ? fmt::format("({}) = {}", field.full_name(), value)
                                : fmt::format("{} = {}", field.name(), value);
}

}  // namespace

std::string string_literal(std::string_view bytes) {
    const bool is_text = is_utf8(bytes);
    std::string literal = "\"";
    for (const char c : bytes) {
        const auto byte = static_cast<unsigned char>(c);
        if (c == '"' || c == '\\') literal += '\\';
        if (byte < 0x20 || (byte >= 0x7F && !is_text)) {
            literal += c == '\n' ? "\\n" : fmt::format("\\{:03o}", byte);
        } else {
            literal += c;
        }
    }
    return literal + '"';
}

std::vector<std::string> OptionPrinter::assignments(const pb::Message& options) {
    const std::string bytes = options.SerializePartialAsString();
    if (bytes.empty()) return {};
    // Custom options are unknown fields until they are read with the definitions of the pool.
    std::unique_ptr<pb::Message> dynamic;
    if (const pb::Descriptor* type = pool_.FindMessageTypeByName(options.GetDescriptor()->full_name())) {
        dynamic.reset(factory_.GetPrototype(type)->New());
        pb::io::CodedInputStream input(reinterpret_cast<const std::uint8_t*>(bytes.data()),
                                       static_cast<int>(bytes.size()));
        input.SetExtensionRegistry(&pool_, &factory_);
        if (!dynamic->ParsePartialFromCodedStream(&input)) dynamic.reset();
    }
    const pb::Message& known = dynamic ? *dynamic : options;
    std::vector<const Field*> fields;
    known.GetReflection()->ListFields(known, &fields);
    std::ranges::sort(fields, {}, [](const Field* field) {
        return std::pair(field->name() == "uninterpreted_option", field->number());
    });
    std::vector<std::string> assignments;
    for (const Field* field : fields) {
        if (!field->is_repeated()) assignments.push_back(assignment(known, *field, -1));
        for (int i = 0; field->is_repeated() && i < known.GetReflection()->FieldSize(known, field); ++i)
            assignments.push_back(assignment(known, *field, i));
    }
    return assignments;
}

}  // namespace moldau::schema::protobuf
