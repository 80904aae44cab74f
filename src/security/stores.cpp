#include <algorithm>

#include <fmt/format.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>
#include <openssl/x509v3.h>

#include <moldau/base/text_encoding.h>
#include <moldau/security/jaas.h>
#include <moldau/security/stores.h>

#include "jks.h"

namespace moldau::security {
namespace {

struct StoreReading {
    const std::string& store_password;
    const std::string* key_password;  ///< null: keys are skipped
    Store store{};
    std::vector<Key> keys{};

    /// As in Java, a key in a trust store makes its own certificate trusted, but not the issuers that come with it.
    bool is_trust_store() const { return key_password == nullptr; }
    bool wants_key() const { return key_password != nullptr; }
    /// Skips an unreadable key after the first one, because it may be for another program with another password.
    Result<> add_key(Result<Key> key) {
        if (!key && keys.empty()) return std::unexpected(std::move(key).error());
        if (key && *key) keys.push_back(std::move(*key));
        return {};
    }
    Result<> add_certificate(X509* certificate) {
        if (certificate == nullptr) return fail(Errc::invalid, "a certificate is damaged");
        store.certificates.emplace_back(certificate);
        return {};
    }
};

std::unexpected<Error> wrong_key_password() {
    return fail(Errc::invalid, "the key's password is wrong or missing; see ssl.key.password");
}

Result<Key> open_jks_key(const JksEntry& entry, const std::string& password) {
    MOLDAU_TRY(der, recover_jks_key(entry.protected_key, password));
    return Key(d2i_PrivateKey_bio(reader_of(der).get(), nullptr));
}

Result<> read_jks(std::string_view content, StoreReading& reading) {
    MOLDAU_TRY(entries, parse_jks(content, reading.store_password));
    for (const JksEntry& entry : entries) {
        if (!entry.protected_key.empty() && reading.wants_key())
            MOLDAU_CHECK(reading.add_key(open_jks_key(entry, *reading.key_password)));
        for (const std::string& der : entry.certificates) {
            MOLDAU_CHECK(reading.add_certificate(d2i_X509_bio(reader_of(der).get(), nullptr)));
            if (reading.is_trust_store()) break;
        }
    }
    return {};
}

/// Returns a context with RC2, which Java before 8u301 and OpenSSL 1 used for PKCS12. TLS never sees it.
OSSL_LIB_CTX* legacy_context() {
    static OSSL_LIB_CTX* const context = [] {
        OSSL_LIB_CTX* created = OSSL_LIB_CTX_new();
        OSSL_PROVIDER_load(created, "default");
        OSSL_PROVIDER_load(created, "legacy");
        return created;
    }();
    return context;
}

void free_bags(STACK_OF(PKCS12_SAFEBAG) * bags) {
    sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
}

void free_safes(STACK_OF(PKCS7) * safes) {
    sk_PKCS7_pop_free(safes, PKCS7_free);
}

using Bags = Owned<STACK_OF(PKCS12_SAFEBAG), free_bags>;

Bags open_safe(PKCS7* safe, const std::string& password) {
    if (PKCS7_type_is_data(safe)) return Bags(PKCS12_unpack_p7data(safe));
    if (!PKCS7_type_is_encrypted(safe) || safe->d.encrypted == nullptr) return nullptr;
    const PKCS7_ENC_CONTENT& content = *safe->d.encrypted->enc_data;
    if (content.enc_data == nullptr) return nullptr;
    const auto decrypt = [&](OSSL_LIB_CTX* context) {
        return Bags(static_cast<STACK_OF(PKCS12_SAFEBAG)*>(
            PKCS12_item_decrypt_d2i_ex(content.algorithm, ASN1_ITEM_rptr(PKCS12_SAFEBAGS), password.c_str(), -1,
                                       content.enc_data, 1, context, nullptr)));
    };
    Bags bags = decrypt(nullptr);
    return bags ? std::move(bags) : decrypt(legacy_context());
}

bool is_key(const PKCS12_SAFEBAG* bag) {
    const int type = PKCS12_SAFEBAG_get_nid(bag);
    return type == NID_keyBag || type == NID_pkcs8ShroudedKeyBag;
}

/// Returns whether the bag belongs to a key, or has the mark that keytool gives trusted certificates.
bool is_entry(const PKCS12_SAFEBAG* bag) {
    const Owned<ASN1_OBJECT, ASN1_OBJECT_free> trusted(OBJ_txt2obj("2.16.840.1.113894.746875.1.1", 1));
    return PKCS12_SAFEBAG_get0_attr(bag, NID_localKeyID) != nullptr ||
           X509at_get_attr_by_OBJ(PKCS12_SAFEBAG_get0_attrs(bag), trusted.get(), -1) >= 0;
}

Result<> read_bag(const PKCS12_SAFEBAG* bag, StoreReading& reading) {
    const int type = PKCS12_SAFEBAG_get_nid(bag);
    if (type == NID_certBag) return reading.add_certificate(PKCS12_SAFEBAG_get1_cert(bag));
    if (!reading.wants_key()) return {};
    if (type == NID_keyBag) return reading.add_key(Key(EVP_PKCS82PKEY(PKCS12_SAFEBAG_get0_p8inf(bag))));
    if (type != NID_pkcs8ShroudedKeyBag) return {};
    // keytool ignores a separate password for keys of a PKCS12 file.
    for (const std::string* password : {reading.key_password, &reading.store_password}) {
        const Owned<PKCS8_PRIV_KEY_INFO, PKCS8_PRIV_KEY_INFO_free> info(
            PKCS12_decrypt_skey(bag, password->c_str(), -1));
        if (info) return reading.add_key(Key(EVP_PKCS82PKEY(info.get())));
    }
    return reading.add_key(wrong_key_password());
}

Result<> read_pkcs12(PKCS12* file, StoreReading& reading) {
    const std::string& password = reading.store_password;
    const auto wrong_password = fail(Errc::invalid, "the store's password is wrong or missing");
    if (PKCS12_mac_present(file) != 0 && !password.empty() && PKCS12_verify_mac(file, password.c_str(), -1) != 1)
        return wrong_password;
    const Owned<STACK_OF(PKCS7), free_safes> safes(PKCS12_unpack_authsafes(file));
    std::vector<Bags> opened;
    std::vector<const PKCS12_SAFEBAG*> all;
    for (int i = 0; i < sk_PKCS7_num(safes.get()); ++i) {
        const Bags& bags = opened.emplace_back(open_safe(sk_PKCS7_value(safes.get(), i), password));
        if (!bags && !password.empty() && OSSL_PROVIDER_available(legacy_context(), "legacy") == 0)
            return fail(Errc::unsupported,
                        "the store's cipher needs OpenSSL's legacy provider, which is not installed; export the store "
                        "again with a current keytool or openssl");
        if (!bags) return wrong_password;
        for (int k = 0; k < sk_PKCS12_SAFEBAG_num(bags.get()); ++k)
            all.push_back(sk_PKCS12_SAFEBAG_value(bags.get(), k));
    }
    if (reading.is_trust_store() && std::ranges::any_of(all, is_key)) std::erase_if(all, std::not_fn(is_entry));
    for (const PKCS12_SAFEBAG* bag : all) MOLDAU_CHECK(read_bag(bag, reading));
    return {};
}

/// Returns a block in the layout that OpenSSL expects. In a properties file it is on one line, with blanks for the
/// line breaks; in YAML it is indented.
std::string tidy_block(std::string_view label, std::string_view body) {
    constexpr std::string_view blanks = " \t\r\n";
    constexpr std::size_t line_bytes = 64;
    std::string headers;
    std::string data;
    for (std::size_t at = 0; (at = body.find_first_not_of(blanks, at)) != std::string_view::npos;) {
        const std::string_view word = body.substr(at, body.find_first_of(blanks, at) - at);
        at += word.size();
        if (word.ends_with(':')) {  // Proc-Type and DEK-Info of an encrypted key in the old format
            headers += std::string(word) + " ";
        } else if (headers.ends_with(' ')) {
            headers += std::string(word) + "\n";
        } else {
            data += word;
        }
    }
    std::string block = fmt::format("-----BEGIN {}-----\n{}{}", label, headers, headers.empty() ? "" : "\n");
    for (std::size_t at = 0; at < data.size(); at += line_bytes) block += data.substr(at, line_bytes) + "\n";
    return block + fmt::format("-----END {}-----\n", label);
}

/// Without this callback OpenSSL would ask at the terminal.
int give_password(char* buffer, int size, int /*is_writing*/, void* password) {
    const auto& text = *static_cast<const std::string*>(password);
    return static_cast<int>(text.copy(buffer, static_cast<std::size_t>(size)));
}

Result<Key> open_pem_key(const std::string& block, std::string password) {
    Key key(PEM_read_bio_PrivateKey(reader_of(block).get(), nullptr, give_password, &password));
    if (key) return key;
    return block.contains("ENCRYPTED") ? wrong_key_password() : fail(Errc::invalid, "the private key is damaged");
}

Result<> read_pem(std::string_view text, StoreReading& reading) {
    constexpr std::string_view begin = "-----BEGIN ";
    constexpr std::string_view dashes = "-----";
    for (std::size_t at = 0; (at = text.find(begin)) != std::string_view::npos;) {
        text.remove_prefix(at + begin.size());
        const std::size_t label_end = text.find(dashes);
        const std::size_t end =
            text.find("-----END ", label_end == std::string_view::npos ? 0 : label_end + dashes.size());
        if (end == std::string_view::npos) return fail(Errc::invalid, "a PEM block has no END line");
        const std::string_view label = text.substr(0, label_end);
        const std::string block = tidy_block(label, text.substr(0, end).substr(label_end + dashes.size()));
        text.remove_prefix(end);
        std::string password = reading.wants_key() ? *reading.key_password : "";
        if (label.ends_with("CERTIFICATE")) {
            MOLDAU_CHECK(reading.add_certificate(
                PEM_read_bio_X509_AUX(reader_of(block).get(), nullptr, give_password, &password)));
        } else if (label.ends_with("PRIVATE KEY") && reading.wants_key()) {
            MOLDAU_CHECK(reading.add_key(open_pem_key(block, password)));
        }
    }
    return {};
}

Result<> read_any_format(std::string_view content, StoreReading& reading) {
    if (is_jks(content)) return read_jks(content, reading);
    if (const Owned<PKCS12, PKCS12_free> file{d2i_PKCS12_bio(reader_of(content).get(), nullptr)})
        return read_pkcs12(file.get(), reading);
    if (X509* single = d2i_X509_bio(reader_of(content).get(), nullptr)) return reading.add_certificate(single);
    // Some programs write a zero byte after PEM.
    const std::string text = decode_text(content, Charset::unchecked).value_or(std::string(content));
    if (!text.contains("-----BEGIN ")) return fail(Errc::invalid, "it is neither PEM nor PKCS12 nor JKS");
    return read_pem(text, reading);
}

Result<> read_store(std::string_view content, StoreReading& reading) {
    const Result<> read = read_any_format(content, reading);
    ERR_clear_error();
    MOLDAU_CHECK(read);
    if (reading.store.certificates.empty()) return fail(Errc::invalid, "it holds no certificate");
    return {};
}

/// Returns the matching certificate that expires last, or null. A renewed one may be in a store beside the old one.
template <class Matches>
X509* find_latest(const std::vector<Certificate>& all, Matches matches) {
    X509* latest = nullptr;
    for (const Certificate& each : all)
        if (matches(each.get()) && (latest == nullptr || expiry_of(each.get()) > expiry_of(latest)))
            latest = each.get();
    ERR_clear_error();
    return latest;
}

Certificate shared_copy(X509* certificate) {
    X509_up_ref(certificate);
    return Certificate(certificate);
}

}  // namespace

std::vector<Certificate> with_issuers(X509* certificate, const std::vector<Certificate>& candidates) {
    std::vector<Certificate> chain;
    while (certificate != nullptr) {
        chain.push_back(shared_copy(certificate));
        certificate = find_latest(candidates, [&](X509* each) {
            const auto is_same = [each](const Certificate& known) { return X509_cmp(known.get(), each) == 0; };
            return std::ranges::none_of(chain, is_same) && X509_check_issued(each, chain.back().get()) == X509_V_OK;
        });
    }
    return chain;
}

Result<std::vector<Store>> read_all_keys(std::string_view content, const std::string& store_password,
                                         const std::string& key_password) {
    StoreReading reading{store_password, key_password.empty() ? &store_password : &key_password};
    MOLDAU_CHECK(read_store(content, reading));
    if (reading.keys.empty()) return fail(Errc::invalid, "it holds no private key");
    const std::vector<Certificate>& all = reading.store.certificates;
    std::vector<Store> stores;
    for (Key& key : reading.keys)
        if (X509* own = find_latest(all, [&key](X509* each) { return X509_check_private_key(each, key.get()) == 1; }))
            stores.push_back({std::move(key), with_issuers(own, all)});
    if (stores.empty()) return fail(Errc::invalid, "no certificate belongs to the private key");
    return stores;
}

Result<Store> read_key_store(std::string_view content, const std::string& store_password,
                             const std::string& key_password) {
    MOLDAU_TRY(stores, read_all_keys(content, store_password, key_password));
    return std::move(stores.front());
}

Result<Store> read_trust_store(std::string_view content, const std::string& password) {
    StoreReading reading{password, nullptr};
    MOLDAU_CHECK(read_store(content, reading));
    return std::move(reading.store);
}

std::string to_pem(const X509* certificate) {
    return written_by([certificate](BIO* out) { PEM_write_bio_X509(out, certificate); });
}

}  // namespace moldau::security
