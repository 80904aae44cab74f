// The canonical text of an Avro schema. Unlike Avro's Parsing Canonical Form it keeps defaults, aliases and all other
// attributes.

#include "avro/types.h"

namespace moldau::schema::avro {
namespace {

/// The named types that are defined at their first use. The others stay names.
enum class Definitions { own, all, only_root };

class Printer {
 public:
    Printer(const Types& types, Order order, Definitions definitions)
        : types_(types), order_(order), definitions_(definitions) {}

    std::string run(const Type& root) {
        print(root, {});
        return out_.take();
    }

    /// Whether the text is incomplete. A chain of referenced types can be longer than the stack allows.
    bool is_too_deep() const { return is_too_deep_; }

 private:
    /// `space`: the enclosing namespace.
    void print(const Type& type, std::string_view space) {
        is_too_deep_ |= depth_ > max_json_depth;
        if (is_too_deep_) {
            out_.null();
            return;
        }
        ++depth_;
        print_type(type, space);
        --depth_;
    }

    void print_type(const Type& type, std::string_view space) {
        if (type.is_named()) return print_named(type, space);
        if (type.kind == Kind::choice) {
            out_.begin_array();
            for (const Type* branch : type.branches) print(*branch, space);
            out_.end_array();
        } else if (type.element != nullptr) {
            const std::string_view key = type.kind == Kind::array ? "items" : "values";
            out_.begin_object().field("type", kind_name(type.kind)).key(key);
            print(*type.element, space);
            print_others(*type.source, {"type", key});
            out_.end_object();
        } else if (type.source->children.size() > 1) {
            out_.begin_object().field("type", kind_name(type.kind));
            print_others(*type.source, {"type"});
            out_.end_object();
        } else {
            out_.value(kind_name(type.kind));
        }
    }

    /// Returns the shortest name that means `full_name` in `space`.
    std::string use_of(const std::string& full_name, std::string_view space) const {
        const std::string_view name = simple_name_of(full_name);
        const bool is_keyword = std::ranges::any_of(std::array{Kind::null, Kind::boolean, Kind::int32, Kind::int64,
                                                               Kind::float32, Kind::float64, Kind::bytes, Kind::string},
                                                    [name](Kind kind) { return kind_name(kind) == name; });
        if (namespace_of(full_name) == space && !is_keyword) return std::string(name);
        const Names& names = definitions_ == Definitions::own ? types_.names : printed_;
        const bool is_hidden = name == full_name && names.contains(fmt::format("{}.{}", space, name));
        return is_hidden ? "." + full_name : full_name;
    }

    bool may_define(const Type& type) const {
        if (definitions_ != Definitions::own) return definitions_ == Definitions::all || printed_.empty();
        const auto own = types_.names.find(type.full_name);
        return own != types_.names.end() && own->second == &type;
    }

    void print_named(const Type& type, std::string_view space) {
        if (!may_define(type) || !printed_.emplace(type.full_name, &type).second) {
            out_.value(use_of(type.full_name, space));
            return;
        }
        const std::string_view own_space = namespace_of(type.full_name);
        out_.begin_object().field("type", *type.source->find_string("type"));
        out_.field("name", simple_name_of(type.full_name));
        if (own_space != space) out_.field("namespace", own_space);
        print_doc(*type.source);
        if (type.kind == Kind::record) {
            out_.key("fields").begin_array();
            for (const Field& field : type.fields) print_field(field, own_space);
            out_.end_array();
            print_others(*type.source, {"type", "name", "namespace", "doc", "aliases", "fields"});
        } else if (type.kind == Kind::enumeration) {
            write_json(*type.source->find("symbols"), order_, out_.key("symbols"));
            if (type.default_symbol != nullptr) out_.field("default", *type.default_symbol);
            print_others(*type.source, {"type", "name", "namespace", "doc", "aliases", "symbols", "default"});
        } else {
            out_.field("size", type.size);
            print_others(*type.source, {"type", "name", "namespace", "doc", "aliases", "size"});
        }
        std::vector<std::string> aliases;
        for (const std::string& alias : type.aliases) {
            if (namespace_of(alias) == own_space) {
                aliases.emplace_back(simple_name_of(alias));
            } else {
                aliases.push_back(alias.contains('.') ? alias : "." + alias);
            }
        }
        print_aliases(std::move(aliases));
        out_.end_object();
    }

    void print_field(const Field& field, std::string_view space) {
        out_.begin_object().field("name", field.name).key("type");
        print(*field.type, space);
        print_doc(*field.source);
        if (field.default_value != nullptr) write_json(*field.default_value, order_, out_.key("default"));
        const std::string* order = field.source->find_string("order");
        if (order != nullptr && *order != "ascending") out_.field("order", *order);
        print_aliases({field.aliases.begin(), field.aliases.end()});
        print_others(*field.source, {"name", "type", "doc", "default", "order", "aliases"});
        out_.end_object();
    }

    void print_doc(const JsonNode& node) {
        if (const std::string* doc = node.find_string("doc")) out_.field("doc", *doc);
    }

    void print_aliases(std::vector<std::string> aliases) {
        if (aliases.empty()) return;
        if (order_ != Order::as_written) std::ranges::sort(aliases);
        out_.array_field("aliases", aliases);
    }

    void print_others(const JsonNode& node, std::initializer_list<std::string_view> printed) {
        for (std::size_t i = 0; i < node.children.size(); ++i) {
            const JsonNode& member = node.children[order_ == Order::as_written ? i : node.by_key[i]];
            if (std::ranges::find(printed, member.key) == printed.end())
                write_json(member, order_, out_.key(member.key));
        }
    }

    const Types& types_;
    Order order_;
    Definitions definitions_;
    Names printed_;
    std::size_t depth_ = 0;
    bool is_too_deep_ = false;
    Json out_;
};

/// Several references may define a name. One text can hold only one of the definitions, so they must be equal.
Result<> check_repeated_names(const Types& types) {
    std::map<std::string_view, std::vector<const Type*>> by_name;
    std::set<const Type*> seen;
    for (std::vector<const Type*> open{types.root}; !open.empty();) {
        const Type* type = open.back();
        open.pop_back();
        if (type == nullptr || !seen.insert(type).second) continue;
        if (type->is_named()) by_name[type->full_name].push_back(type);
        open.push_back(type->element);
        open.insert(open.end(), type->branches.begin(), type->branches.end());
        for (const Field& field : type->fields) open.push_back(field.type);
    }
    for (const auto& [name, definitions] : by_name) {
        if (definitions.size() == 1) continue;
        std::set<std::string> texts;
        for (const Type* type : definitions)
            texts.insert(Printer(types, Order::by_value, Definitions::only_root).run(*type));
        if (texts.size() > 1)
            return fail(Errc::invalid, fmt::format("the schema and its references define '{}' in two ways", name));
    }
    return {};
}

}  // namespace

std::string canonical_text(const Types& types, Order order) {
    return Printer(types, order, Definitions::own).run(*types.root);
}

Result<std::string> inlined_text(const Types& types, Order order) {
    MOLDAU_CHECK(check_repeated_names(types));
    Printer printer(types, order, Definitions::all);
    std::string text = printer.run(*types.root);
    if (!printer.is_too_deep()) return text;
    return fail(Errc::invalid, fmt::format("its types nest deeper than the limit of {} levels", max_json_depth));
}

}  // namespace moldau::schema::avro
