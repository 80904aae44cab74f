#include <moldau/base/base64.h>
#include <moldau/base/utf8.h>

#include "findings.h"
#include "records/binary.h"
#include "records/calendar.h"
#include "records/decimal.h"
#include "records/json_printer.h"
#include "records/protobuf_records.h"

namespace moldau::schema::protobuf {
namespace {

/// One occurrence of a field in a record. The default is the zero of every type.
struct Occurrence {
    int number = 0;
    WireType wire_type = WireType::varint;
    std::uint64_t bits = 0;
    ByteView bytes{};
    std::size_t position = 0;  ///< among the fields of its message
};
using Occurrences = std::span<const Occurrence>;

std::optional<Occurrence> take_occurrence(ByteView& input, std::size_t depth);

/// Returns the content of a group whose start has been taken.
std::optional<ByteView> take_group(ByteView& input, int number, std::size_t depth) {
    const ByteView start = input;
    while (depth < max_protobuf_depth) {
        const std::size_t size = start.size() - input.size();
        const std::optional<Occurrence> inner = take_occurrence(input, depth + 1);
        if (!inner) break;
        if (inner->wire_type != WireType::group_end) continue;
        if (inner->number == number) return start.first(size);
        break;
    }
    return std::nullopt;
}

std::optional<std::uint64_t> take_bits(ByteView& input, WireType wire_type) {
    if (wire_type == WireType::fixed32) return take_fixed<std::uint32_t>(input);
    if (wire_type == WireType::fixed64) return take_fixed<std::uint64_t>(input);
    return wire_type == WireType::varint ? take_varint(input) : std::nullopt;
}

std::optional<Occurrence> take_occurrence(ByteView& input, std::size_t depth) {
    const std::uint64_t number_and_type = take_varint(input).value_or(0);
    if (number_and_type >> 3 == 0 || number_and_type >> 3 > Field::kMaxNumber) return std::nullopt;
    Occurrence found{static_cast<int>(number_and_type >> 3), WireType(number_and_type & 7)};
    if (found.wire_type == WireType::group_end) return found;
    if (found.wire_type == WireType::sized || found.wire_type == WireType::group) {
        const auto bytes = found.wire_type == WireType::group ? take_group(input, found.number, depth)
                                                              : take_bytes(input, take_varint(input).value_or(-1));
        if (!bytes) return std::nullopt;
        found.bytes = *bytes;
        return found;
    }
    const std::optional<std::uint64_t> bits = take_bits(input, found.wire_type);
    if (!bits) return std::nullopt;
    found.bits = *bits;
    return found;
}

/// The fields of one message.
class Content {
 public:
    void add(Occurrence occurrence) {
        occurrence.position = all_.size();
        all_.push_back(occurrence);
    }
    /// Requires: before the other calls.
    void sort() {
        if (std::ranges::is_sorted(all_, {}, &Occurrence::number)) return;
        std::ranges::sort(all_, {}, [](const Occurrence& each) { return std::pair(each.number, each.position); });
    }
    Occurrences all() const { return all_; }
    Occurrences of(int number) const { return std::ranges::equal_range(all_, number, {}, &Occurrence::number); }
    Occurrence last(int number) const { return of(number).empty() ? Occurrence() : of(number).back(); }

 private:
    std::vector<Occurrence> all_;
};

Result<const pb::Descriptor*> take_message(const pb::FileDescriptor& file, ByteView& path) {
    const std::int64_t length = take_zigzag(path).value_or(-1);
    const pb::Descriptor* message = nullptr;
    // A length of 0 stands for the first message.
    for (std::int64_t level = 0; level < std::max<std::int64_t>(length, 1); ++level) {
        const std::int64_t index = length == 0 ? 0 : take_zigzag(path).value_or(-1);
        if (length < 0 || index < 0 || index >= (level == 0 ? file.message_type_count() : message->nested_type_count()))
            return fail(Errc::invalid, "the prefix names a message that the schema does not have");
        message =
            level == 0 ? file.message_type(static_cast<int>(index)) : message->nested_type(static_cast<int>(index));
    }
    return message;
}

/// `Sink` is ValueSink, or JsonPrinter so that decode() and check() need no virtual calls.
template <class Sink>
class Decoder {
 public:
    explicit Decoder(Findings& findings) : findings_(findings) {}

    Decoded run(const Payload& payload, Sink& out) {
        const Occurrence whole{.bytes = payload.data};
        const bool is_valid = write_message(*payload.message, {&whole, 1}, out, {});
        return {is_valid, has_unknown_fields_};
    }

 private:
    bool malformed(const Path& path) { return findings_.reject(path, "the data ends early, or has another schema"); }

    /// A message that occurs several times is the merge of its `parts`.
    bool read_content(const pb::Descriptor& message, Occurrences parts, const Path& path, Content& content) {
        for (const Occurrence& part : parts) {
            for (ByteView input = part.bytes; !input.empty();) {
                const std::optional<Occurrence> found = take_occurrence(input, 0);
                if (!found || found->wire_type == WireType::group_end) return malformed(path);
                const Field* field = message.FindFieldByNumber(found->number);
                if (field != nullptr && found->wire_type != wire_type_of(*field) &&
                    !(found->wire_type == WireType::sized && field->is_packable()))
                    return findings_.reject(path.field(field->name()), "the data has another type");
                if (!findings_.step()) return false;
                has_unknown_fields_ |= field == nullptr;
                content.add(*found);
            }
        }
        content.sort();
        return true;
    }

    bool write_message(const pb::Descriptor& message, Occurrences parts, Sink& out, const Path& path) {
        if (depth_ >= max_protobuf_depth) return findings_.pass_limit("levels", max_protobuf_depth);
        Content content;
        if (!findings_.step(message.field_count() / 8) || !read_content(message, parts, path, content)) return false;
        ++depth_;
        const bool verdict = write_content(message, content, out, path);
        --depth_;
        return verdict;
    }

    bool write_content(const pb::Descriptor& message, const Content& content, Sink& out, const Path& path) {
        const Special special = special_form(message);
        if (special == Special::wrapper) return write_field(*message.field(0), content, out, path);
        if (special == Special::value) return write_dynamic_value(message, content, out, path);
        Json* json = out.json();
        if (special != Special::none && json != nullptr && write_as_text(special, content, *json)) return true;

        out.begin_structure();
        std::vector<const Field*> chosen(message.real_oneof_decl_count());
        for (std::size_t i = 0; i < chosen.size(); ++i)
            chosen[i] = last_of(*message.oneof_decl(static_cast<int>(i)), content);
        for (int i = 0; i < message.field_count(); ++i) {
            const Field& field = *message.field(i);
            const pb::OneofDescriptor* oneof = field.real_containing_oneof();
            if (oneof != nullptr && chosen[oneof->index()] != &field) continue;
            if (field.has_presence() && content.of(field.number()).empty()) continue;
            if (!write_field(field, content, out.field(i, field.name()), path.field(field.name()))) return false;
        }
        if (json != nullptr) write_unknown(message, content, *json);
        return out.end_structure(path);
    }

    /// Returns the member that the record sets last; null if it sets none.
    static const Field* last_of(const pb::OneofDescriptor& oneof, const Content& content) {
        const Field* last = nullptr;
        for (int i = 0; i < oneof.field_count(); ++i) {
            const Occurrences found = content.of(oneof.field(i)->number());
            if (!found.empty() && (last == nullptr || found.back().position > content.last(last->number()).position))
                last = oneof.field(i);
        }
        return last;
    }

    /// Writes extensions and fields of later versions by their numbers, so that no data is hidden.
    static void write_unknown(const pb::Descriptor& message, const Content& content, Json& out) {
        for (Occurrences rest = content.all(); !rest.empty();) {
            const Occurrences same = content.of(rest[0].number);
            rest = rest.subspan(same.size());
            if (message.FindFieldByNumber(same[0].number) != nullptr) continue;
            out.key(std::to_string(same[0].number)).begin_array();
            for (const Occurrence& each : same) {
                const bool has_bytes = each.wire_type == WireType::sized || each.wire_type == WireType::group;
                has_bytes ? out.value(base64(each.bytes)) : out.value(each.bits);
            }
            out.end_array();
        }
    }

    /// Returns false, and writes nothing, if the value is out of range.
    static bool write_as_text(Special special, const Content& content, Json& out) {
        if (special == Special::decimal) {
            const auto number =
                Decimal::from_bytes(content.last(1).bytes, static_cast<std::int32_t>(content.last(3).bits));
            if (number) out.json(number->text());
            return number.has_value();
        }
        const auto seconds = static_cast<std::int64_t>(content.last(1).bits);
        const std::int64_t nanos = static_cast<std::int32_t>(content.last(2).bits);
        std::optional<std::string> text;
        if (special == Special::timestamp) {
            text = time_text({seconds, nanos}, TimeForm::universal);
        } else if (std::abs(nanos) < nanos_per_second && (seconds == 0 || nanos == 0 || (seconds < 0) == (nanos < 0))) {
            text =
                fmt::format("{}{}{}s", seconds == 0 && nanos < 0 ? "-" : "", seconds, fraction_text(std::abs(nanos)));
        }
        if (text) out.value(*text);
        return text.has_value();
    }

    bool write_dynamic_value(const pb::Descriptor& message, const Content& content, Sink& out, const Path& path) {
        const Field* kind = message.oneof_decl_count() > 0 ? last_of(*message.oneof_decl(0), content) : nullptr;
        if (kind != nullptr && kind->enum_type() == nullptr) return write_field(*kind, content, out, path);
        out.null();
        return true;
    }

    bool write_field(const Field& field, const Content& content, Sink& out, const Path& path) {
        const Occurrences found = content.of(field.number());
        if (field.is_map()) return write_map(*field.message_type(), found, out, path);
        if (field.is_repeated()) return write_list(field, found, out, path);
        if (field.message_type() != nullptr) return write_message(*field.message_type(), found, out, path);
        return write_scalar(field, content.last(field.number()), out, path);
    }

    bool write_list(const Field& field, Occurrences found, Sink& out, const Path& path) {
        out.begin_list();
        std::size_t index = 0;
        for (const Occurrence& each : found) {
            if (field.message_type() != nullptr) {
                if (!write_message(*field.message_type(), {&each, 1}, out.item(), path.item(index++))) return false;
            } else if (each.wire_type == wire_type_of(field)) {
                if (!write_scalar(field, each, out.item(), path.item(index++))) return false;
            } else {
                for (ByteView packed = each.bytes; !packed.empty();) {
                    const std::optional<std::uint64_t> bits = take_bits(packed, wire_type_of(field));
                    if (!bits) return malformed(path);
                    if (!write_scalar(field, {.bits = *bits}, out.item(), path.item(index++))) return false;
                }
            }
        }
        out.end_list();
        return true;
    }

    bool write_map(const pb::Descriptor& entry, Occurrences found, Sink& out, const Path& path) {
        const Field& key_field = *entry.field(0);
        out.begin_map();
        for (const Occurrence& each : found) {
            Content content;
            if (!findings_.step(0) || !read_content(entry, {&each, 1}, path, content)) return false;
            const Occurrence key = content.last(1);
            const std::string name = key_text(key_field, key);
            if (!is_utf8(name)) return findings_.reject(path, "a key is not UTF-8");
            Sink& value = out.entry(name, integer_of(key_field, key.bits));
            if (!write_field(*entry.field(1), content, value, path.field(name))) return false;
        }
        out.end_map();
        return true;
    }

    static std::string key_text(const Field& field, const Occurrence& key) {
        if (field.type() == Field::TYPE_STRING) return std::string(text_of(key.bytes));
        if (field.type() == Field::TYPE_BOOL) return key.bits != 0 ? "true" : "false";
        return integer_text(integer_of(field, key.bits));
    }

    /// Also for a bool.
    static Int128 integer_of(const Field& field, std::uint64_t bits) {
        const auto low_bits = static_cast<std::uint32_t>(bits);
        if (field.type() == Field::TYPE_SINT32) return unzigzag(low_bits);
        if (field.type() == Field::TYPE_SINT64) return unzigzag(bits);
        switch (field.cpp_type()) {
            case Field::CPPTYPE_BOOL:
                return bits != 0 ? 1 : 0;
            case Field::CPPTYPE_UINT32:
                return low_bits;
            case Field::CPPTYPE_UINT64:
                return bits;
            case Field::CPPTYPE_INT64:
                return static_cast<std::int64_t>(bits);
            default:
                return static_cast<std::int32_t>(low_bits);
        }
    }

    bool write_scalar(const Field& field, const Occurrence& value, Sink& out, const Path& path) {
        const pb::EnumValueDescriptor* symbol =
            field.enum_type() != nullptr ? field.enum_type()->FindValueByNumber(static_cast<int>(value.bits)) : nullptr;
        if (symbol != nullptr) {
            out.text(symbol->name());
        } else if (field.type() == Field::TYPE_STRING) {
            if (!is_utf8(text_of(value.bytes))) return findings_.reject(path, "the string is not UTF-8");
            out.text(text_of(value.bytes));
        } else if (field.type() == Field::TYPE_BYTES) {
            out.bytes(value.bytes);
        } else if (field.type() == Field::TYPE_FLOAT) {
            out.real(std::bit_cast<float>(static_cast<std::uint32_t>(value.bits)));
        } else if (field.type() == Field::TYPE_DOUBLE) {
            out.real(std::bit_cast<double>(value.bits));
        } else if (field.type() == Field::TYPE_BOOL) {
            out.boolean(value.bits != 0);
        } else if (field.cpp_type() == Field::CPPTYPE_INT64 || field.cpp_type() == Field::CPPTYPE_UINT64) {
            out.wide_integer(integer_of(field, value.bits));
        } else {
            out.integer(static_cast<std::int64_t>(integer_of(field, value.bits)));
        }
        return findings_.step(0);
    }

    Findings& findings_;
    std::size_t depth_ = 0;
    bool has_unknown_fields_ = false;
};

}  // namespace

Result<Payload> find_payload(const pb::FileDescriptor& file, const Framed& record) {
    ByteView data = record.data;
    ByteView header = record.header_rest.value_or(ByteView());
    MOLDAU_TRY(message, take_message(file, record.header_rest ? header : data));
    return Payload{message, data};
}

std::string message_name(const pb::FileDescriptor& file, const Framed& record) {
    const Result<Payload> payload = find_payload(file, record);
    return payload ? std::string(payload->message->full_name()) : "";
}

Decoded decode_payload(const Payload& payload, ValueSink& out, Findings& findings) {
    return Decoder<ValueSink>(findings).run(payload, out);
}

Result<std::string> decode_record(const pb::FileDescriptor& file, const Framed& record) {
    MOLDAU_TRY(payload, find_payload(file, record));
    return print_record([&](JsonPrinter& out, Findings& findings) {
        return Decoder<JsonPrinter>(findings).run(payload, out).is_valid;
    });
}

}  // namespace moldau::schema::protobuf
