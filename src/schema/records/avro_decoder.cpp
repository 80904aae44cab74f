#include <moldau/base/utf8.h>
#include <moldau/schema/wire.h>

#include "findings.h"
#include "records/avro_records.h"
#include "records/binary.h"
#include "records/json_printer.h"

namespace moldau::schema::avro {
namespace {

/// `Sink` is ValueSink, or JsonPrinter so that decode() and check() need no virtual calls.
template <class Sink>
class Decoder {
 public:
    Decoder(ByteView data, Findings& findings) : input_(data), findings_(findings) {}

    bool run(const Type& type, Sink& out) {
        const Path top;
        if (type.kind == Kind::bytes) return write_bytes(type, input_, out, top);
        return read(type, out, top) &&
               (input_.empty() || findings_.reject(top, "{} bytes follow the record", input_.size()));
    }

 private:
    bool truncated(const Path& path) { return findings_.reject(path, "the data ends early, or has another schema"); }

    bool read(const Type& type, Sink& out, const Path& path) {
        if (!findings_.step(0)) return false;
        if (path.depth() > max_json_depth) return findings_.pass_limit("levels", max_json_depth);
        switch (type.kind) {
            case Kind::null:
                out.null();
                return true;
            case Kind::boolean:
                return read_boolean(out, path);
            case Kind::int32:
            case Kind::int64:
                return read_integer(type, out, path);
            case Kind::float32:
                return read_real<float>(out, path);
            case Kind::float64:
                return read_real<double>(out, path);
            case Kind::string:
            case Kind::bytes:
            case Kind::fixed: {
                const auto bytes = type.kind == Kind::fixed ? take_bytes(input_, type.size) : take_sized();
                return bytes ? write_bytes(type, *bytes, out, path) : truncated(path);
            }
            case Kind::record:
                return read_record(type, out, path);
            case Kind::enumeration:
                return read_symbol(type, out, path);
            case Kind::array:
            case Kind::map:
                return read_blocks(type, out, path);
            case Kind::choice:
                return read_union(type, out, path);
        }
        std::unreachable();
    }

    std::optional<ByteView> take_sized() {
        const std::optional<std::int64_t> size = take_zigzag(input_);
        return size ? take_bytes(input_, static_cast<std::uint64_t>(*size)) : std::nullopt;
    }

    bool read_boolean(Sink& out, const Path& path) {
        const auto byte = take_fixed<std::uint8_t>(input_);
        if (!byte) return truncated(path);
        out.boolean(*byte == 1);
        return *byte <= 1 || findings_.reject(path, "the byte {} is no boolean", *byte);
    }

    bool read_integer(const Type& type, Sink& out, const Path& path) {
        const std::optional<std::int64_t> number = take_zigzag(input_);
        if (!number) return truncated(path);
        if (type.kind == Kind::int32 && !std::in_range<std::int32_t>(*number))
            return findings_.reject(path, "{} is too large for an int", *number);
        if (type.time) return out.time(*number, *type.time, path);
        out.integer(*number);
        return true;
    }

    template <class T>
    bool read_real(Sink& out, const Path& path) {
        const std::optional<T> number = take_fixed<T>(input_);
        if (!number) return truncated(path);
        out.real(*number);
        return true;
    }

    bool write_bytes(const Type& type, ByteView bytes, Sink& out, const Path& path) {
        if (type.kind == Kind::string) {
            if (!is_utf8(text_of(bytes))) return findings_.reject(path, "the string is not UTF-8");
            out.text(text_of(bytes));
        } else if (type.decimal) {
            return out.decimal(bytes, type.decimal->scale, path);
        } else if (type.is_uuid) {
            out.text(guid_text(*take_fixed<Guid>(bytes)));
        } else {
            out.bytes(bytes);
        }
        return true;
    }

    bool read_record(const Type& type, Sink& out, const Path& path) {
        out.begin_structure();
        std::size_t index = 0;
        for (const Field& field : type.fields)
            if (!read(*field.type, out.field(index++, field.name), path.field(field.name))) return false;
        return out.end_structure(path);
    }

    bool read_index(std::size_t count, std::string_view noun, const Path& path, std::size_t& index) {
        const std::optional<std::int64_t> number = take_zigzag(input_);
        if (!number) return truncated(path);
        index = static_cast<std::size_t>(*number);
        return index < count || findings_.reject(path, "there is no {} {}", noun, *number);
    }

    bool read_symbol(const Type& type, Sink& out, const Path& path) {
        std::size_t index = 0;
        if (!read_index(type.symbols.size(), "symbol", path, index)) return false;
        out.text(type.symbols[index]);
        return true;
    }

    bool read_union(const Type& type, Sink& out, const Path& path) {
        std::size_t index = 0;
        if (!read_index(type.branches.size(), "branch", path, index)) return false;
        const Type& branch = *type.branches[index];
        if (branch.kind == Kind::null || !type.has_labeled_values()) return read(branch, out, path);
        // The structure has a field for each branch besides null.
        const auto null = type.indexes.find("null");
        if (null != type.indexes.end() && null->second < index) --index;
        out.begin_structure();
        return read(branch, out.field(index, branch.label()), path.field(branch.label())) && out.end_structure(path);
    }

    bool read_blocks(const Type& type, Sink& out, const Path& path) {
        const bool is_map = type.kind == Kind::map;
        const Type& element = *type.element;
        is_map ? out.begin_map() : out.begin_list();
        for (std::size_t index = 0;;) {
            const std::optional<std::int64_t> header = take_zigzag(input_);
            // A negative count is followed by the size of the block.
            if (!header || (*header < 0 && !take_zigzag(input_))) return truncated(path);
            if (*header == 0) break;
            const auto bits = static_cast<std::uint64_t>(*header);
            std::uint64_t count = *header < 0 ? ~bits + 1 : bits;
            if (count > max_record_bytes) return findings_.pass_limit("bytes of JSON", max_record_bytes);
            for (; count > 0; --count)
                if (!(is_map ? read_entry(element, out, path) : read(element, out.item(), path.item(index++))))
                    return false;
        }
        is_map ? out.end_map() : out.end_list();
        return true;
    }

    bool read_entry(const Type& type, Sink& out, const Path& path) {
        const std::optional<ByteView> key = take_sized();
        if (!key) return truncated(path);
        if (!is_utf8(text_of(*key))) return findings_.reject(path, "a key is not UTF-8");
        return read(type, out.entry(text_of(*key), 0), path.field(text_of(*key)));
    }

    ByteView input_;
    Findings& findings_;
};

}  // namespace

Result<std::string> decode_record(const Type& type, ByteView data) {
    return print_record(
        [&](JsonPrinter& out, Findings& findings) { return Decoder<JsonPrinter>(data, findings).run(type, out); });
}

bool decode_record(const Type& type, ByteView data, ValueSink& out, Findings& findings) {
    return Decoder<ValueSink>(data, findings).run(type, out);
}

}  // namespace moldau::schema::avro
