#include "jks.h"

#include <moldau/base/utf8.h>
#include <moldau/protocol/reader.h>
#include <moldau/security/crypto.h>
#include <moldau/security/openssl.h>

namespace moldau::security {
namespace {

constexpr std::size_t sha1_bytes = 20;
constexpr std::uint32_t key_entry_tag = 1;
constexpr std::uint32_t certificate_entry_tag = 2;

/// Java hashes passwords as UTF-16, big-endian.
std::string java_characters(const std::string& password) {
    std::string bytes;
    for (const char16_t unit : to_utf16(password)) bytes += {static_cast<char>(unit >> 8), static_cast<char>(unit)};
    return bytes;
}

template <class Size>
std::string read_sized(protocol::Reader& reader) {
    return std::string(text_of(reader.bytes(reader.integer<Size>())));
}

}  // namespace

bool is_jks(std::string_view content) {
    return content.starts_with("\xfe\xed\xfe\xed");
}

Result<std::vector<JksEntry>> parse_jks(std::string_view content, const std::string& password) {
    protocol::Reader reader(bytes_of(content));
    reader.integer<std::uint32_t>();  // the magic number
    const bool has_types = reader.integer<std::uint32_t>() >= 2;
    std::vector<JksEntry> entries;
    for (auto count = reader.integer<std::uint32_t>(); count > 0 && reader.ok(); --count) {
        const auto tag = reader.integer<std::uint32_t>();
        if (tag != key_entry_tag && tag != certificate_entry_tag) reader.fail("unknown entry");
        read_sized<std::uint16_t>(reader);  // the alias
        reader.integer<std::int64_t>();     // the time of creation
        JksEntry& entry = entries.emplace_back();
        if (tag == key_entry_tag) entry.protected_key = read_sized<std::uint32_t>(reader);
        for (auto left = tag == key_entry_tag ? reader.integer<std::uint32_t>() : 1; left > 0 && reader.ok(); --left) {
            if (has_types) read_sized<std::uint16_t>(reader);
            entry.certificates.push_back(read_sized<std::uint32_t>(reader));
        }
    }
    if (!reader.ok() || reader.remaining() < sha1_bytes)
        return fail(Errc::invalid, "the JKS file is cut off or damaged");
    const std::string covered =
        java_characters(password) + "Mighty Aphrodite" + std::string(content.substr(0, reader.position()));
    if (!password.empty() &&
        !is_same_secret(hash(Digest::sha1, covered), content.substr(reader.position(), sha1_bytes)))
        return fail(Errc::invalid, "the store's password is wrong, or the file is damaged");
    return entries;
}

Result<std::string> recover_jks_key(std::string_view protected_key, const std::string& password) {
    // An EncryptedPrivateKeyInfo, whose data are a salt, the key, and a digest of the key.
    const unsigned char* der = bytes_of(protected_key).data();
    const Owned<X509_SIG, X509_SIG_free> info(d2i_X509_SIG(nullptr, &der, static_cast<long>(protected_key.size())));
    const ASN1_OCTET_STRING* octets = nullptr;
    if (info) X509_SIG_get0(info.get(), nullptr, &octets);
    if (octets == nullptr || octets->length <= static_cast<int>(2 * sha1_bytes))
        return fail(Errc::invalid, "the key in the JKS file is damaged");
    const std::string_view data = text_of({octets->data, static_cast<std::size_t>(octets->length)});
    const std::string_view encrypted = data.substr(sha1_bytes, data.size() - 2 * sha1_bytes);

    const std::string secret = java_characters(password);
    std::string stream;
    for (std::string block(data.substr(0, sha1_bytes)); stream.size() < encrypted.size(); stream += block)
        block = hash(Digest::sha1, secret + block);
    std::string key = exclusive_or(stream.substr(0, encrypted.size()), encrypted);
    if (!is_same_secret(hash(Digest::sha1, secret + key), data.substr(data.size() - sha1_bytes)))
        return fail(Errc::invalid, "the key's password is wrong; see ssl.key.password");
    return key;
}

}  // namespace moldau::security
