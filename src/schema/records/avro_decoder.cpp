#include <moldau/base/base64.h>
#include <moldau/base/utf8.h>
#include <moldau/schema/wire.h>

#include "findings.h"
#include "records/avro_records.h"
#include "records/binary.h"
#include "records/decimal.h"

namespace moldau::schema::avro {
namespace {

class Decoder {
 public:
    explicit Decoder(ByteView data) : input_(data) {}

    Result<std::string> run(const Type& type) {
        const Path top;
        bool verdict = type.kind == Kind::bytes ? write_bytes(type, std::exchange(input_, {}), top) : read(type, top);
        if (verdict && !input_.empty()) verdict = findings_.reject(top, "{} bytes follow the record", input_.size());
        MOLDAU_CHECK(findings_.result(verdict && has_room()));
        return out_.take();
    }

 private:
    /// Every value adds output, so this also bounds the time for values that take no input.
    bool has_room() {
        return out_.text().size() <= max_record_bytes || findings_.pass_limit("bytes of JSON", max_record_bytes);
    }

    bool truncated(const Path& path) { return findings_.reject(path, "the data ends early, or has another schema"); }

    bool read(const Type& type, const Path& path) {
        if (!has_room()) return false;
        if (path.depth() > max_json_depth) return findings_.pass_limit("levels", max_json_depth);
        switch (type.kind) {
            case Kind::null:
                out_.null();
                return true;
            case Kind::boolean:
                return read_boolean(path);
            case Kind::int32:
            case Kind::int64:
                return read_integer(type, path);
            case Kind::float32:
                return read_real<float>(path);
            case Kind::float64:
                return read_real<double>(path);
            case Kind::string:
            case Kind::bytes:
            case Kind::fixed: {
                const auto bytes = type.kind == Kind::fixed ? take_bytes(input_, type.size) : take_sized();
                return bytes ? write_bytes(type, *bytes, path) : truncated(path);
            }
            case Kind::record:
                return read_record(type, path);
            case Kind::enumeration:
                return read_symbol(type, path);
            case Kind::array:
            case Kind::map:
                return read_blocks(type, path);
            case Kind::choice:
                return read_union(type, path);
        }
        std::unreachable();
    }

    std::optional<ByteView> take_sized() {
        const std::optional<std::int64_t> size = take_zigzag(input_);
        return size ? take_bytes(input_, static_cast<std::uint64_t>(*size)) : std::nullopt;
    }

    bool read_boolean(const Path& path) {
        const auto byte = take_fixed<std::uint8_t>(input_);
        if (!byte) return truncated(path);
        out_.value(*byte == 1);
        return *byte <= 1 || findings_.reject(path, "the byte {} is no boolean", *byte);
    }

    bool read_integer(const Type& type, const Path& path) {
        const std::optional<std::int64_t> number = take_zigzag(input_);
        if (!number) return truncated(path);
        if (type.kind == Kind::int32 && !std::in_range<std::int32_t>(*number))
            return findings_.reject(path, "{} is too large for an int", *number);
        std::optional<std::string> time;
        if (type.time) {
            const std::int64_t ticks = type.time->form == TimeForm::date ? *number * seconds_per_day : *number;
            time = time_text(Instant::from_ticks(ticks, type.time->ticks_per_second), type.time->form);
        }
        time ? out_.value(*time) : out_.value(*number);
        return true;
    }

    template <class T>
    bool read_real(const Path& path) {
        const std::optional<T> number = take_fixed<T>(input_);
        if (!number) return truncated(path);
        write_real(*number, out_);
        return true;
    }

    bool write_bytes(const Type& type, ByteView bytes, const Path& path) {
        if (type.kind == Kind::string) {
            if (!is_utf8(text_of(bytes))) return findings_.reject(path, "the string is not UTF-8");
            out_.value(text_of(bytes));
        } else if (type.decimal) {
            const std::optional<Decimal> number = Decimal::from_bytes(bytes, type.decimal->scale);
            if (!number) return findings_.pass_limit("digits in a decimal", max_decimal_digits);
            out_.json(number->text());
        } else if (type.is_uuid) {
            out_.value(guid_text(*take_fixed<Guid>(bytes)));
        } else {
            out_.value(base64(bytes));
        }
        return true;
    }

    bool read_record(const Type& type, const Path& path) {
        out_.begin_object();
        for (const Field& field : type.fields) {
            out_.key(field.name);
            if (!read(*field.type, path.field(field.name))) return false;
        }
        out_.end_object();
        return true;
    }

    bool read_index(std::size_t count, std::string_view noun, const Path& path, std::size_t& index) {
        const std::optional<std::int64_t> number = take_zigzag(input_);
        if (!number) return truncated(path);
        index = static_cast<std::size_t>(*number);
        return index < count || findings_.reject(path, "there is no {} {}", noun, *number);
    }

    bool read_symbol(const Type& type, const Path& path) {
        std::size_t index = 0;
        if (!read_index(type.symbols.size(), "symbol", path, index)) return false;
        out_.value(type.symbols[index]);
        return true;
    }

    bool read_union(const Type& type, const Path& path) {
        std::size_t index = 0;
        if (!read_index(type.branches.size(), "branch", path, index)) return false;
        const Type& branch = *type.branches[index];
        if (branch.kind == Kind::null || !type.has_labeled_values()) return read(branch, path);
        out_.begin_object().key(branch.label());
        if (!read(branch, path.field(branch.label()))) return false;
        out_.end_object();
        return true;
    }

    bool read_blocks(const Type& type, const Path& path) {
        const bool is_map = type.kind == Kind::map;
        is_map ? out_.begin_object() : out_.begin_array();
        for (std::size_t index = 0;;) {
            const std::optional<std::int64_t> header = take_zigzag(input_);
            // A negative count is followed by the size of the block.
            if (!header || (*header < 0 && !take_zigzag(input_))) return truncated(path);
            if (*header == 0) break;
            const auto bits = static_cast<std::uint64_t>(*header);
            std::uint64_t count = *header < 0 ? ~bits + 1 : bits;
            if (count > max_record_bytes) return findings_.pass_limit("bytes of JSON", max_record_bytes);
            for (; count > 0; --count)
                if (!(is_map ? read_entry(*type.element, path) : read(*type.element, path.item(index++)))) return false;
        }
        is_map ? out_.end_object() : out_.end_array();
        return true;
    }

    bool read_entry(const Type& type, const Path& path) {
        const std::optional<ByteView> key = take_sized();
        if (!key) return truncated(path);
        if (!is_utf8(text_of(*key))) return findings_.reject(path, "a key is not UTF-8");
        out_.key(text_of(*key));
        return read(type, path.field(text_of(*key)));
    }

    ByteView input_;
    Json out_;
    Findings findings_;
};

}  // namespace

Result<std::string> decode_record(const Type& type, ByteView data) {
    return Decoder(data).run(type);
}

}  // namespace moldau::schema::avro
