#include <ctime>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/x509v3.h>

#include <moldau/base/ip_address.h>
#include <moldau/security/stores.h>

namespace moldau::security {
namespace {

/// Java names only these attributes. It prints others as numbers, with their values in hexadecimal.
const char* keyword_of(const ASN1_OBJECT* attribute) {
    constexpr std::pair<int, const char*> keywords[] = {{NID_commonName, "CN"},
                                                        {NID_localityName, "L"},
                                                        {NID_stateOrProvinceName, "ST"},
                                                        {NID_organizationName, "O"},
                                                        {NID_organizationalUnitName, "OU"},
                                                        {NID_countryName, "C"},
                                                        {NID_streetAddress, "STREET"},
                                                        {NID_domainComponent, "DC"},
                                                        {NID_userId, "UID"}};
    for (const auto& [id, keyword] : keywords)
        if (id == OBJ_obj2nid(attribute)) return keyword;
    return nullptr;
}

std::string escape_attribute(std::string_view value) {
    const std::size_t first = value.find_first_not_of(" \r");
    const std::size_t last = value.find_last_not_of(" \r");
    std::string text;
    for (std::size_t i = 0; i < value.size(); ++i) {
        if (i < first || i > last || std::string_view(",=+<>#;\"\\").contains(value[i])) text += '\\';
        text += value[i] == '\0' ? "\\00" : std::string(1, value[i]);
    }
    return text;
}

/// Returns the bytes that `encode` allocates.
template <class Encode>
std::optional<std::string> encoded_by(Encode encode) {
    unsigned char* data = nullptr;
    const int size = encode(&data);
    if (size < 0) return std::nullopt;
    std::string bytes(text_of({data, static_cast<std::size_t>(size)}));
    OPENSSL_free(data);
    return bytes;
}

std::string print_attribute(const X509_NAME_ENTRY* entry) {
    const ASN1_OBJECT* attribute = X509_NAME_ENTRY_get_object(entry);
    const ASN1_STRING* value = X509_NAME_ENTRY_get_data(entry);
    const char* keyword = keyword_of(attribute);
    const auto text = encoded_by([value](unsigned char** out) { return ASN1_STRING_to_UTF8(out, value); });
    if (keyword != nullptr && text) return fmt::format("{}={}", keyword, escape_attribute(*text));
    std::array<char, 128> number{};
    OBJ_obj2txt(number.data(), number.size(), attribute, 1);
    const std::string der =
        encoded_by([value](unsigned char** out) { return i2d_ASN1_PRINTABLE(value, out); }).value_or("");
    return fmt::format("{}=#{:02x}", keyword != nullptr ? keyword : number.data(), fmt::join(bytes_of(der), ""));
}

Timestamp to_timestamp(const ASN1_TIME* encoded) {
    std::tm time{};
    if (ASN1_TIME_to_tm(encoded, &time) != 1) return Timestamp(0);
    return Timestamp(std::int64_t{::timegm(&time)} * 1000);
}

}  // namespace

std::string subject_of(const X509* certificate) {
    const X509_NAME* name = X509_get_subject_name(certificate);
    std::vector<std::string> parts;
    for (int i = 0, previous_set = -1; i < X509_NAME_entry_count(name); ++i) {
        const X509_NAME_ENTRY* entry = X509_NAME_get_entry(name, i);
        const int set = X509_NAME_ENTRY_set(entry);
        if (std::exchange(previous_set, set) == set) {
            parts.back() += "+" + print_attribute(entry);
        } else {
            parts.push_back(print_attribute(entry));
        }
    }
    return fmt::format("{}", fmt::join(parts.rbegin(), parts.rend(), ","));
}

Timestamp expiry_of(const X509* certificate) {
    return to_timestamp(X509_get0_notAfter(certificate));
}

std::int64_t lifetime_ms_of(const X509* certificate) {
    return expiry_of(certificate) - to_timestamp(X509_get0_notBefore(certificate));
}

std::vector<std::string> hosts_of(const X509* certificate) {
    const Owned<GENERAL_NAMES, GENERAL_NAMES_free> names(
        static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
    std::vector<std::string> hosts;
    for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
        const GENERAL_NAME* name = sk_GENERAL_NAME_value(names.get(), i);
        if (name->type != GEN_DNS && name->type != GEN_IPADD) continue;
        const ASN1_STRING* value = name->type == GEN_DNS ? name->d.dNSName : name->d.iPAddress;
        const ByteView bytes(value->data, static_cast<std::size_t>(value->length));
        if (name->type == GEN_DNS) {
            hosts.emplace_back(text_of(bytes));
        } else if (const auto address = IpAddress::from_bytes(bytes)) {
            hosts.push_back(address->to_string());
        }
    }
    return hosts;
}

}  // namespace moldau::security
