// From JSON to the types of an Avro schema. Defaults and namespaces are not validated here, because older registries
// and Avro libraries accept invalid ones, and such schemas are in use.

#include <cctype>
#include <cmath>

#include <moldau/base/number.h>

#include "avro/types.h"
#include "findings.h"

namespace moldau::schema::avro {
namespace {

std::optional<Kind> kind_named(std::string_view name, Kind first, Kind last) {
    for (int kind = std::to_underlying(first); kind <= std::to_underlying(last); ++kind)
        if (kind_name(Kind(kind)) == name) return Kind(kind);
    return std::nullopt;
}

std::optional<Kind> primitive_named(std::string_view name) {
    return kind_named(name, Kind::null, Kind::string);
}

/// Accepts letters outside of ASCII, as Avro's Java library does.
bool is_valid_name(std::string_view name) {
    const auto is_part = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_' || c >= 0x80; };
    return !name.empty() && (name[0] < '0' || name[0] > '9') && std::ranges::all_of(name, is_part);
}

std::string qualify(std::string_view name, std::string_view space) {
    if (name.contains('.')) space = namespace_of(name);
    return space.empty() ? std::string(simple_name_of(name)) : fmt::format("{}.{}", space, simple_name_of(name));
}

std::optional<int> int_attribute(const JsonNode& node, std::string_view name) {
    const JsonNode* value = node.find(name);
    return value != nullptr && value->is_number() ? parse_number<int>(value->text) : std::nullopt;
}

std::optional<DecimalType> decimal_of(const Type& type) {
    const int precision = int_attribute(*type.source, "precision").value_or(0);
    const int scale = type.source->find("scale") == nullptr ? 0 : int_attribute(*type.source, "scale").value_or(-1);
    if (precision < 1 || precision > max_decimal_digits || scale < 0 || scale > precision) return std::nullopt;
    const bool fits_fixed = type.kind == Kind::fixed && type.size <= max_decimal_digits / 2 &&
                            precision <= (8.0 * static_cast<double>(type.size) - 1) * std::log10(2.0);
    if (type.kind != Kind::bytes && !fits_fixed) return std::nullopt;
    return DecimalType{precision, scale};
}

void read_logical_type(Type& type) {
    static constexpr std::tuple<std::string_view, Kind, TimeType> times[] = {
        {"date", Kind::int32, {TimeForm::date, 1}},
        {"time-millis", Kind::int32, {TimeForm::time, 1'000}},
        {"time-micros", Kind::int64, {TimeForm::time, 1'000'000}},
        {"timestamp-millis", Kind::int64, {TimeForm::universal, 1'000}},
        {"timestamp-micros", Kind::int64, {TimeForm::universal, 1'000'000}},
        {"timestamp-nanos", Kind::int64, {TimeForm::universal, 1'000'000'000}},
        {"local-timestamp-millis", Kind::int64, {TimeForm::local, 1'000}},
        {"local-timestamp-micros", Kind::int64, {TimeForm::local, 1'000'000}},
        {"local-timestamp-nanos", Kind::int64, {TimeForm::local, 1'000'000'000}}};
    const std::string* logical = type.source->find_string("logicalType");
    if (logical == nullptr) return;
    if (*logical == "decimal") type.decimal = decimal_of(type);
    type.is_uuid = *logical == "uuid" && type.kind == Kind::fixed && type.size == 16;
    for (const auto& [name, kind, time] : times)
        if (*logical == name && type.kind == kind) type.time = time;
}

class Parser {
 public:
    Parser(const std::vector<const Types*>& referenced, Origin origin, Types& types) : origin_(origin), types_(types) {
        for (const Types* each : referenced) referenced_.insert(each->names.begin(), each->names.end());
    }

    Result<> run(const JsonNode& document) { return findings_.result(read_type(document, {}, {}, types_.root)); }

 private:
    /// `space`: the enclosing namespace.
    bool read_type(const JsonNode& node, std::string_view space, const Path& path, const Type*& result) {
        if (node.is_array()) return read_union(add(Kind::choice, node, result), space, path);
        const std::string* name = node.is_string() ? &node.text : node.find_string("type");
        if (name == nullptr)
            return findings_.reject(
                path, "a type is a name, an array, or an object with a name in \"type\"; this is {}", excerpt(node));
        std::optional<Kind> kind = kind_named(*name, Kind::null, node.is_object() ? Kind::map : Kind::string);
        if (node.is_object() && *name == "error") kind = Kind::record;
        if (!kind) return find_named(*name, space, path, result);

        Type& type = add(*kind, node, result);
        if (!read_details(type, space, path) || !check_decimal(node, path)) return false;
        read_logical_type(type);
        return true;
    }

    Type& add(Kind kind, const JsonNode& node, const Type*& result) {
        Type& type = types_.all.emplace_back(Type{.kind = kind, .source = &node});
        result = &type;
        return type;
    }

    bool find_named(std::string_view name, std::string_view space, const Path& path, const Type*& result) {
        for (const std::string& full_name : {qualify(name, space), qualify(name, {})})
            for (const Names* names : {&types_.names, &referenced_})
                if (const auto found = names->find(full_name); found != names->end()) {
                    result = found->second;
                    return true;
                }
        if (kind_named(name, Kind::null, Kind::map))
            return findings_.reject(path, R"(the type '{0}' needs an object of its own: "type": {{"type": "{0}", …}})",
                                    name);
        return findings_.reject(path,
                                "the type '{}' is not defined; use null, boolean, int, long, float, double, bytes or "
                                "string, define it before its first use, or add a reference",
                                name);
    }

    bool read_details(Type& type, std::string_view space, const Path& path) {
        switch (type.kind) {
            case Kind::record:
                return read_name(type, space, path) && read_fields(type, path);
            case Kind::enumeration:
                return read_name(type, space, path) && read_symbols(type, path);
            case Kind::fixed:
                return read_name(type, space, path) && read_size(type, path);
            case Kind::array:
                return read_element(type, "items", space, path);
            case Kind::map:
                return read_element(type, "values", space, path);
            default:
                return true;
        }
    }

    bool check_name(std::string_view name, const Path& path) {
        return is_valid_name(name) || (origin_ == Origin::registry && !name.empty()) ||
               findings_.reject(path, "'{}' is no valid name; use letters, digits and _, and no digit first", name);
    }

    /// Libraries disagree on a scale such as "2": some apply it, and others ignore it or the whole logical type.
    bool check_decimal(const JsonNode& node, const Path& path) {
        const std::string* logical = node.find_string("logicalType");
        if (origin_ == Origin::registry || logical == nullptr || *logical != "decimal") return true;
        for (const std::string_view key : {"precision", "scale"})
            if (const JsonNode* value = node.find(key); value != nullptr && !int_attribute(node, key))
                return findings_.reject(path,
                                        "the \"{}\" of a decimal must be a whole number without quotes; this is {}",
                                        key, excerpt(*value));
        return true;
    }

    bool read_strings(const JsonNode& node, std::string_view key, const Path& path,
                      std::vector<std::string_view>& out) {
        const JsonNode* list = node.find(key);
        if (list == nullptr) return true;
        if (!list->is_array() || !std::ranges::all_of(list->children, &JsonNode::is_string))
            return findings_.reject(path, "\"{}\" must be an array of strings", key);
        for (const JsonNode& item : list->children) out.push_back(item.text);
        return true;
    }

    bool read_name(Type& type, std::string_view space, const Path& path) {
        const std::string* name = type.source->find_string("name");
        if (name == nullptr) return findings_.reject(path, "the {} needs a \"name\"", kind_name(type.kind));
        if (const std::string* own_space = type.source->find_string("namespace")) space = *own_space;
        type.full_name = qualify(*name, space);
        if (type.full_name.size() > max_name_bytes) return findings_.pass_limit("bytes in a name", max_name_bytes);
        if (!check_name(simple_name_of(type.full_name), path)) return false;
        if (primitive_named(type.full_name))
            return findings_.reject(path, "'{}' is the name of a primitive type", *name);
        if (!types_.names.emplace(type.full_name, &type).second)
            return findings_.reject(path, "'{}' is defined twice; write only its name the second time", type.full_name);

        std::vector<std::string_view> aliases;
        if (!read_strings(*type.source, "aliases", path, aliases)) return false;
        if (!findings_.step(aliases.size() * (type.full_name.size() / 8))) return false;
        for (const std::string_view alias : aliases)
            type.aliases.push_back(qualify(alias, namespace_of(type.full_name)));
        return true;
    }

    bool read_fields(Type& record, const Path& path) {
        const JsonNode* fields = record.source->find("fields");
        if (fields == nullptr || !fields->is_array())
            return findings_.reject(path, "the record '{}' needs an array \"fields\"", record.full_name);
        for (const JsonNode& node : fields->children) {
            const std::string* name = node.find_string("name");
            if (name == nullptr) return findings_.reject(path, "a field of '{}' has no \"name\"", record.full_name);
            if (!record.indexes.emplace(*name, record.fields.size()).second)
                return findings_.reject(path.field(*name), "'{}' has two fields of this name", record.full_name);
            record.fields.push_back({.name = *name, .default_value = node.find("default"), .source = &node});
            if (!read_field(record.fields.back(), namespace_of(record.full_name), path.field(*name))) return false;
        }
        return true;
    }

    bool read_field(Field& field, std::string_view space, const Path& path) {
        const JsonNode* type = field.source->find("type");
        if (type == nullptr) return findings_.reject(path, "it needs a \"type\"");
        const JsonNode* order = field.source->find("order");
        if (order != nullptr && order->text != "ascending" && order->text != "descending" && order->text != "ignore")
            return findings_.reject(path, "\"order\" must be ascending, descending or ignore");
        return check_name(field.name, path) && read_strings(*field.source, "aliases", path, field.aliases) &&
               read_type(*type, space, path, field.type);
    }

    bool read_symbols(Type& type, const Path& path) {
        if (type.source->find("symbols") == nullptr)
            return findings_.reject(path, "the enum '{}' needs \"symbols\"", type.full_name);
        if (!read_strings(*type.source, "symbols", path, type.symbols)) return false;
        for (const std::string_view symbol : type.symbols) {
            if (!check_name(symbol, path)) return false;
            if (!type.indexes.emplace(symbol, type.indexes.size()).second)
                return findings_.reject(path, "the enum '{}' has the symbol {} twice", type.full_name, symbol);
        }
        type.default_symbol = type.source->find_string("default");
        return type.default_symbol == nullptr || type.indexes.contains(*type.default_symbol) ||
               findings_.reject(path, "the default {} is no symbol of '{}'", *type.default_symbol, type.full_name);
    }

    bool read_size(Type& type, const Path& path) {
        const int size = int_attribute(*type.source, "size").value_or(-1);
        if (size < 0) return findings_.reject(path, "the fixed '{}' needs a \"size\" in bytes", type.full_name);
        type.size = static_cast<std::size_t>(size);
        return true;
    }

    bool read_element(Type& type, std::string_view key, std::string_view space, const Path& path) {
        const JsonNode* element = type.source->find(key);
        if (element == nullptr) return findings_.reject(path, "the {} needs \"{}\"", kind_name(type.kind), key);
        return read_type(*element, space, path.any_item(), type.element);
    }

    bool read_union(Type& type, std::string_view space, const Path& path) {
        for (const JsonNode& node : type.source->children) {
            if (node.is_array()) return findings_.reject(path, "a union cannot contain a union; merge the two");
            const Type* branch = nullptr;
            if (!read_type(node, space, path, branch)) return false;
            if (!type.indexes.emplace(branch->label(), type.branches.size()).second)
                return findings_.reject(path, "the union contains {} twice", branch->label());
            type.branches.push_back(branch);
        }
        return true;
    }

    Origin origin_;
    Types& types_;
    Names referenced_;
    Findings findings_;
};

}  // namespace

Result<> parse_types(const JsonNode& document, const std::vector<const Types*>& referenced, Origin origin,
                     Types& types) {
    return Parser(referenced, origin, types).run(document);
}

}  // namespace moldau::schema::avro
