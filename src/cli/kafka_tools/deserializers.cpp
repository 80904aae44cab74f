#include "kafka_tools/deserializers.h"

#include <algorithm>
#include <bit>
#include <map>

#include <moldau/base/number.h>
#include <moldau/base/utf8.h>

#include "kafka_tools/java_numbers.h"

namespace moldau::cli {
namespace {

constexpr std::string_view common_package = "org.apache.kafka.common.serialization.";
constexpr std::string_view streams_package = "org.apache.kafka.streams.kstream.";

template <class Integer>
Result<Integer> integer_in(ByteView bytes) {
    if (bytes.size() == sizeof(Integer)) return load_big_endian<Integer>(bytes.data());
    return fail(Errc::invalid,
                fmt::format("the deserializer needs {} bytes, but got {}", sizeof(Integer), bytes.size()));
}

template <class Integer>
Result<std::string> integer_text(ByteView bytes) {
    MOLDAU_TRY(value, integer_in<Integer>(bytes));
    return std::to_string(value);
}

template <class Bits, class Number>
Result<std::string> real_text(ByteView bytes) {
    MOLDAU_TRY(bits, integer_in<Bits>(bytes));
    return java_number_text(std::bit_cast<Number>(bits));
}

Result<std::string> boolean_text(ByteView bytes) {
    MOLDAU_TRY(value, integer_in<std::int8_t>(bytes));
    if (value != 0 && value != 1) return fail(Errc::invalid, fmt::format("the byte {} is not a boolean", value));
    return value == 1 ? "true" : "false";
}

/// Java replaces the longest beginning of a character that is not completed by one U+FFFD.
Result<std::string> string_text(ByteView bytes) {
    std::string_view rest = text_of(bytes);
    if (is_utf8(rest)) return std::string(rest);
    std::string text;
    while (!rest.empty()) {
        const auto length = static_cast<std::size_t>(std::max(std::countl_one(static_cast<unsigned char>(rest[0])), 1));
        std::size_t taken = std::min(length, rest.size());
        const auto can_be_completed = [&](std::size_t size) {
            return is_utf8(std::string(rest.substr(0, size)).append(length - size, '\x80'));
        };
        const bool is_whole = is_utf8(rest.substr(0, taken));
        while (!is_whole && taken > 1 && !can_be_completed(taken)) --taken;
        text += is_whole ? rest.substr(0, taken) : "\xEF\xBF\xBD";
        rest.remove_prefix(taken);
    }
    return text;
}

Result<std::string> bytes_text(ByteView bytes) {
    std::string text;
    for (const std::uint8_t byte : bytes)
        text += byte >= ' ' && byte <= '~' && byte != '\\' ? std::string(1, static_cast<char>(byte))
                                                           : fmt::format("\\x{:02X}", byte);
    return text;
}

Result<std::string> uuid_text(ByteView bytes) {
    std::string text = lower_case(text_of(bytes));
    if (text.size() == 36 && std::ranges::count(text, '-') == 4 &&
        text.find_first_not_of("0123456789abcdef-") == std::string::npos)
        return text;
    return fail(Errc::invalid, "the bytes are not the text of a UUID");
}

Result<Deserializer> plain_deserializer(std::string_view name, const std::string& key) {
    static const std::map<std::string_view, Result<std::string> (*)(ByteView)> known{
        {"BooleanDeserializer", boolean_text},
        // Java prints the address of the array, which no script can rely on.
        {"ByteArrayDeserializer", [](ByteView bytes) -> Result<std::string> { return std::string(text_of(bytes)); }},
        {"ByteBufferDeserializer",
         [](ByteView bytes) -> Result<std::string> {
             return fmt::format("java.nio.HeapByteBuffer[pos=0 lim={0} cap={0}]", bytes.size());
         }},
        {"BytesDeserializer", bytes_text},
        {"DoubleDeserializer", real_text<std::int64_t, double>},
        {"FloatDeserializer", real_text<std::int32_t, float>},
        {"IntegerDeserializer", integer_text<std::int32_t>},
        {"LongDeserializer", integer_text<std::int64_t>},
        {"ShortDeserializer", integer_text<std::int16_t>},
        {"StringDeserializer", string_text},
        {"UUIDDeserializer", uuid_text}};
    if (name.starts_with(common_package))
        if (const auto found = known.find(name.substr(common_package.size())); found != known.end())
            return Deserializer(found->second);
    return fail(
        Errc::invalid,
        fmt::format("{}={} is not supported, because this program runs no Java classes. It supports the deserializers "
                    "of {}, such as LongDeserializer. For a schema registry, use 'moldau consume --decode'",
                    key, name, common_package.substr(0, common_package.size() - 1)));
}

/// Reads the setting for the inner class, which names a serde under both of its keys.
Result<Deserializer> take_inner(ToolProperties& properties, const std::string& key) {
    const std::string inner_key = key + ".windowed.inner.deserializer.class";
    const std::string serde =
        properties.take(inner_key).value_or(properties.take(key + ".windowed.inner.class.serde").value_or(""));
    const std::size_t begin = serde.find('$');
    if (begin == std::string::npos || !serde.ends_with("Serde"))
        return fail(Errc::invalid,
                    fmt::format("{} must name a serde, such as {}Serdes$StringSerde", inner_key, common_package));
    const std::string type = serde.substr(begin + 1, serde.size() - begin - 1 - std::string_view("Serde").size());
    return plain_deserializer(fmt::format("{}{}Deserializer", common_package, type), inner_key);
}

/// The key of a time window ends with the window's start. That of a session ends with its end and its start.
Result<Deserializer> take_windowed(ToolProperties& properties, const std::string& key, bool is_session) {
    MOLDAU_TRY(inner, take_inner(properties, key));
    const auto size_ms = parse_number<std::int64_t>(trimmed(properties.take(key + ".window.size.ms").value_or("")));
    if (!is_session && size_ms.value_or(0) <= 0) return fail(Errc::invalid, key + ".window.size.ms is missing");
    return [inner, is_session, size = size_ms.value_or(0)](ByteView bytes) -> Result<std::string> {
        const std::size_t window_bytes = is_session ? 16 : 8;
        if (bytes.size() < window_bytes) return fail(Errc::invalid, "the key is too short for a windowed key");
        MOLDAU_TRY(text, inner(bytes.first(bytes.size() - window_bytes)));
        const auto start = load_big_endian<std::int64_t>(bytes.last(8).data());
        const std::int64_t end = is_session                 ? load_big_endian<std::int64_t>(bytes.last(16).data())
                                 : start > INT64_MAX - size ? INT64_MAX
                                                            : start + size;
        return fmt::format("[{}@{}/{}]", text, start, end);
    };
}

}  // namespace

Result<Deserializer> take_deserializer(ToolProperties& properties, const std::string& key) {
    const std::string name(trimmed(properties.take(key).value_or("")));
    if (name.empty()) return Deserializer();
    for (const std::string_view window : {"Time", "Session"})
        if (name == fmt::format("{}{}WindowedDeserializer", streams_package, window))
            return take_windowed(properties, key, window == "Session");
    return plain_deserializer(name, key);
}

}  // namespace moldau::cli
