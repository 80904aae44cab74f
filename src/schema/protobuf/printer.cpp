#include "protobuf/printer.h"

#include <fmt/ranges.h>

#include <moldau/schema/limits.h>

#include "protobuf/options.h"

namespace moldau::schema::protobuf {
namespace {

std::string default_json_name(std::string_view name) {
    std::string result;
    for (std::size_t i = 0; i < name.size(); ++i) {
        if (name[i] == '_') continue;
        const bool starts_word = i > 0 && name[i - 1] == '_' && name[i] >= 'a' && name[i] <= 'z';
        result += starts_word ? static_cast<char>(name[i] - 'a' + 'A') : name[i];
    }
    return result;
}

std::string default_text(const Field& field) {
    switch (field.cpp_type()) {
        case Field::CPPTYPE_INT32:
            return std::to_string(field.default_value_int32());
        case Field::CPPTYPE_INT64:
            return std::to_string(field.default_value_int64());
        case Field::CPPTYPE_UINT32:
            return std::to_string(field.default_value_uint32());
        case Field::CPPTYPE_UINT64:
            return std::to_string(field.default_value_uint64());
        case Field::CPPTYPE_FLOAT:
            return fmt::format("{}", field.default_value_float());
        case Field::CPPTYPE_DOUBLE:
            return fmt::format("{}", field.default_value_double());
        case Field::CPPTYPE_BOOL:
            return field.default_value_bool() ? "true" : "false";
        case Field::CPPTYPE_ENUM:
            return field.default_value_enum()->name();
        default:
            return string_literal(field.default_value_string());
    }
}

std::string range_text(int first, int last, int maximum) {
    if (first == last) return std::to_string(first);
    return fmt::format("{} to {}", first, last == maximum ? "max" : std::to_string(last));
}

std::string in_brackets(const std::vector<std::string>& assignments) {
    return assignments.empty() ? "" : fmt::format(" [{}]", fmt::join(assignments, ", "));
}

/// Whether a field's type cannot begin with this word.
bool is_keyword(std::string_view word) {
    constexpr std::string_view keywords =
        " double float int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 sfixed64 bool string bytes"
        " group map optional required repeated message enum oneof option reserved extend extensions stream ";
    return keywords.contains(fmt::format(" {} ", word));
}

/// Whether the field's declaration also declares its type.
bool declares_type(const Field& field) {
    return field.is_map() || field.type() == Field::TYPE_GROUP;
}

class Printer {
 public:
    Printer(const pb::FileDescriptor& file, Order order) : file_(file), order_(order), options_(*file.pool()) {}

    std::string run() {
        line(fmt::format("syntax = \"{}\";", is_proto3() ? "proto3" : "proto2"));
        if (!file_.package().empty()) line(fmt::format("package {};", file_.package()));
        print_imports();
        print_options(file_.options());
        const auto extensions = items_of(file_, &pb::FileDescriptor::extension, file_.extension_count());
        Nested nested(messages_of(file_), extensions);
        paragraph();
        print_nested(nested, Nested::all);
        for (int i = 0; i < file_.enum_type_count(); ++i) print_enum(*file_.enum_type(i));
        print_extensions(extensions, file_.package());
        paragraph();
        for (int i = 0; i < file_.service_count(); ++i) print_service(*file_.service(i));
        return std::move(out_);
    }

 private:
    /// The messages of one scope that fields do not declare. The entries of maps and groups have indexes too, so each
    /// message must follow the same number of such fields as before.
    struct Nested {
        static constexpr std::size_t all = -1;

        Nested(const std::vector<const pb::Descriptor*>& messages, const std::vector<const Field*>& fields) {
            std::set<const pb::Descriptor*> implicit;
            for (const Field* field : fields)
                if (declares_type(*field)) implicit.insert(field->message_type());
            for (std::size_t i = 0; i < messages.size(); ++i)
                if (!implicit.contains(messages[i])) waiting.emplace_back(i - waiting.size(), messages[i]);
        }

        std::deque<std::pair<std::size_t, const pb::Descriptor*>> waiting;  ///< with the number of implicit ones before
        std::size_t implicit_printed = 0;
    };

    bool is_proto3() const { return file_.syntax() == pb::FileDescriptor::SYNTAX_PROTO3; }

    void line(std::string_view text) {
        if (out_.size() > max_schema_bytes) return;  // the caller rejects it
        if (std::exchange(is_new_paragraph_, false) && !out_.ends_with("{\n")) out_ += '\n';
        out_.append(2 * depth_, ' ').append(text) += '\n';
    }
    void paragraph() { is_new_paragraph_ = true; }

    void open(std::string_view head) {
        line(fmt::format("{} {{", head));
        ++depth_;
    }

    void close() {
        --depth_;
        is_new_paragraph_ = false;
        if (!out_.ends_with("{\n")) return line("}");
        out_.insert(out_.size() - 1, "}");
    }

    /// Returns the shortest name by which `scope` finds the type. Types of other packages keep their package.
    template <class Type>
    std::string name_in(std::string_view scope, const Type& type) const {
        const std::string_view full_name = type.full_name();
        const bool is_local = type.file()->package() == file_.package();
        for (std::size_t start = is_local ? full_name.rfind('.') + 1 : 0;;
             start = full_name.rfind('.', start - 2) + 1) {
            if (resolves_to(full_name.substr(start), scope, full_name)) return std::string(full_name.substr(start));
            if (start == 0) return fmt::format(".{}", full_name);
        }
    }

    /// The innermost scope that has the first part of `name` decides.
    bool resolves_to(std::string_view name, std::string_view scope, std::string_view full_name) const {
        const std::string_view first = name.substr(0, name.find('.'));
        if (is_keyword(first)) return false;
        for (; !scope.empty(); scope = scope.substr(0, scope.contains('.') ? scope.rfind('.') : 0))
            if (file_.pool()->FindFileContainingSymbol(fmt::format("{}.{}", scope, first)) != nullptr)
                return fmt::format("{}.{}", scope, name) == full_name;
        return name == full_name;
    }

    std::string type_text(const Field& field, std::string_view scope) const {
        if (field.is_map()) {
            const pb::Descriptor& entry = *field.message_type();
            return fmt::format("map<{}, {}>", entry.field(0)->type_name(), type_text(*entry.field(1), scope));
        }
        if (field.message_type() != nullptr) return name_in(scope, *field.message_type());
        return field.enum_type() != nullptr ? name_in(scope, *field.enum_type()) : std::string(field.type_name());
    }

    template <class Item>
    std::vector<const Item*> ordered(std::vector<const Item*> items, std::size_t fixed = 0) const {
        const auto key = [](const Item* item) { return std::pair(item->number(), item->index()); };
        if (order_ == Order::sorted) std::ranges::sort(items.begin() + fixed, items.end(), {}, key);
        return items;
    }

    void print_imports() {
        std::vector<std::pair<std::string, std::string_view>> imports;
        const auto exported = items_of(file_, &pb::FileDescriptor::public_dependency, file_.public_dependency_count());
        for (int i = 0; i < file_.dependency_count(); ++i) {
            const bool is_public = std::ranges::find(exported, file_.dependency(i)) != exported.end();
            imports.emplace_back(file_.dependency(i)->name(), is_public ? "public " : "");
        }
        if (order_ == Order::sorted) std::ranges::sort(imports);
        paragraph();
        for (const auto& [path, modifier] : imports) line(fmt::format("import {}{};", modifier, string_literal(path)));
    }

    void print_options(const pb::Message& options) {
        paragraph();
        for (const std::string& assignment : options_.assignments(options)) line(fmt::format("option {};", assignment));
        paragraph();
    }

    /// `end_offset` turns the end of a range into its last number.
    template <class Type>
    void print_reserved(const Type& type, int end_offset, int maximum) {
        std::vector<std::pair<int, int>> ranges;
        for (int i = 0; i < type.reserved_range_count(); ++i)
            ranges.emplace_back(type.reserved_range(i)->start, type.reserved_range(i)->end - end_offset);
        std::vector<std::string> names;
        for (int i = 0; i < type.reserved_name_count(); ++i) names.push_back(string_literal(type.reserved_name(i)));
        if (order_ == Order::sorted) {
            std::ranges::sort(ranges);
            std::ranges::sort(names);
        }
        std::vector<std::string> numbers;
        for (const auto& [first, last] : ranges) numbers.push_back(range_text(first, last, maximum));
        for (const auto* list : {&numbers, &names})
            if (!list->empty()) line(fmt::format("reserved {};", fmt::join(*list, ", ")));
    }

    void print_nested(Nested& nested, std::size_t implicit_count) {
        for (; !nested.waiting.empty() && nested.waiting.front().first <= implicit_count; nested.waiting.pop_front())
            print_message("message " + std::string(nested.waiting.front().second->name()),
                          *nested.waiting.front().second);
    }

    /// Prints the messages that must precede the field.
    void make_way(const Field& field, Nested& nested) {
        if (declares_type(field)) print_nested(nested, nested.implicit_printed++);
    }

    void print_message(std::string_view head, const pb::Descriptor& message) {
        const auto extensions = items_of(message, &pb::Descriptor::extension, message.extension_count());
        std::vector<const Field*> declarations = fields_of(message);
        declarations.insert(declarations.end(), extensions.begin(), extensions.end());
        Nested nested(messages_of(message), declarations);

        open(head);
        print_reserved(message, 1, Field::kMaxNumber);
        print_options(message.options());
        std::vector<const pb::OneofDescriptor*> oneofs;
        std::set<const pb::OneofDescriptor*> seen;
        for (const Field* field : ordered(fields_of(message))) {
            if (const pb::OneofDescriptor* oneof = field->real_containing_oneof()) {
                if (seen.insert(oneof).second) oneofs.push_back(oneof);
                continue;
            }
            make_way(*field, nested);
            print_field(*field, message.full_name());
        }
        paragraph();
        for (const pb::OneofDescriptor* oneof : oneofs) print_oneof(*oneof, nested);
        paragraph();
        for (int i = 0; i < message.extension_range_count(); ++i) {
            const pb::Descriptor::ExtensionRange& range = *message.extension_range(i);
            line(fmt::format("extensions {};", range_text(range.start, range.end - 1, Field::kMaxNumber)));
        }
        paragraph();
        print_nested(nested, Nested::all);
        for (int i = 0; i < message.enum_type_count(); ++i) print_enum(*message.enum_type(i));
        print_extensions(extensions, message.full_name());
        close();
    }

    void print_oneof(const pb::OneofDescriptor& oneof, Nested& nested) {
        for (const Field* field : fields_of(oneof)) make_way(*field, nested);
        open(fmt::format("oneof {}", oneof.name()));
        print_options(oneof.options());
        for (const Field* field : ordered(fields_of(oneof))) print_field(*field, oneof.containing_type()->full_name());
        close();
    }

    void print_field(const Field& field, std::string_view scope) {
        std::string_view label = field.has_optional_keyword() ? "optional " : "";
        if (field.is_required()) label = "required ";
        if (field.is_repeated() && !field.is_map()) label = "repeated ";
        std::vector<std::string> options;
        if (field.has_default_value()) options.push_back("default = " + default_text(field));
        if (field.json_name() != default_json_name(field.name()))
            options.push_back("json_name = " + string_literal(field.json_name()));
        std::ranges::move(options_.assignments(field.options()), std::back_inserter(options));
        const std::string tail = fmt::format("= {}{}", field.number(), in_brackets(options));

        if (field.type() != Field::TYPE_GROUP)
            return line(fmt::format("{}{} {} {};", label, type_text(field, scope), field.name(), tail));
        // A descriptor can use a group twice, which a text cannot. The text then fails to parse.
        const bool is_first_use = printed_groups_.insert(field.message_type()).second && depth_ < max_protobuf_depth;
        const std::string head = fmt::format("{}group {} {}", label, field.message_type()->name(), tail);
        is_first_use ? print_message(head, *field.message_type()) : line(head);
    }

    void print_extensions(const std::vector<const Field*>& extensions, std::string_view scope) {
        paragraph();
        for (std::size_t i = 0; i < extensions.size();) {
            const pb::Descriptor* extended = extensions[i]->containing_type();
            open("extend " + name_in(scope, *extended));
            for (; i < extensions.size() && extensions[i]->containing_type() == extended; ++i)
                print_field(*extensions[i], scope);
            close();
        }
    }

    void print_enum(const pb::EnumDescriptor& type) {
        open(fmt::format("enum {}", type.name()));
        print_reserved(type, 0, std::numeric_limits<int>::max());
        print_options(type.options());
        // The first value stays first, because it is the default.
        for (const auto* value : ordered(items_of(type, &pb::EnumDescriptor::value, type.value_count()), 1))
            line(fmt::format("{} = {}{};", value->name(), value->number(),
                             in_brackets(options_.assignments(value->options()))));
        close();
    }

    void print_service(const pb::ServiceDescriptor& service) {
        open(fmt::format("service {}", service.name()));
        print_options(service.options());
        for (const auto* method : items_of(service, &pb::ServiceDescriptor::method, service.method_count())) {
            const std::string head = fmt::format(
                "rpc {} ({}{}) returns ({}{})", method->name(), method->client_streaming() ? "stream " : "",
                name_in(service.full_name(), *method->input_type()), method->server_streaming() ? "stream " : "",
                name_in(service.full_name(), *method->output_type()));
            if (options_.assignments(method->options()).empty()) {
                line(head + ";");
                continue;
            }
            open(head);
            print_options(method->options());
            close();
        }
        close();
    }

    const pb::FileDescriptor& file_;
    Order order_;
    OptionPrinter options_;
    std::set<const pb::Descriptor*> printed_groups_;
    std::string out_;
    std::size_t depth_ = 0;
    bool is_new_paragraph_ = false;
};

}  // namespace

std::string canonical_text(const pb::FileDescriptor& file, Order order) {
    return Printer(file, order).run();
}

}  // namespace moldau::schema::protobuf
