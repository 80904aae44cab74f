#include "jwt.h"

#include <set>
#include <span>

#include <fmt/format.h>
#include <openssl/core_names.h>
#include <openssl/ecdsa.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>

#include <moldau/base/base64.h>
#include <moldau/base/json_reader.h>
#include <moldau/config/group_principals.h>
#include <moldau/security/oauth.h>

#include "fields.h"

namespace moldau::security {
namespace {

using BigNumber = Owned<BIGNUM, BN_free>;
using ParameterBuilder = Owned<OSSL_PARAM_BLD, OSSL_PARAM_BLD_free>;

constexpr std::size_t max_token_bytes = 64 * 1024;
constexpr int min_rsa_bits = 2048;

std::optional<boost::json::value> decode_part(std::string_view part) {
    const auto text = decode_base64(part);
    if (!text) return std::nullopt;
    auto json = parse_json(*text);
    if (!json || !json->is_object()) return std::nullopt;
    return std::move(*json);
}

std::string binary_member(const boost::json::value& key, std::string_view name) {
    return decode_base64(string_member(key, name).value_or("")).value_or("");
}

BigNumber to_number(std::string_view bytes) {
    return BigNumber(BN_bin2bn(bytes_of(bytes).data(), static_cast<int>(bytes.size()), nullptr));
}

Key build_key(const char* type, const ParameterBuilder& builder) {
    const Owned<OSSL_PARAM, OSSL_PARAM_free> parameters(OSSL_PARAM_BLD_to_param(builder.get()));
    const Owned<EVP_PKEY_CTX, EVP_PKEY_CTX_free> context(EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
    EVP_PKEY* key = nullptr;
    if (!parameters || EVP_PKEY_fromdata_init(context.get()) != 1 ||
        EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.get()) != 1)
        ERR_clear_error();
    return Key(key);
}

/// Returns null for a key that cannot be used.
Key import_key(const boost::json::value& key) {
    if (string_member(key, "use").value_or("sig") != "sig") return nullptr;
    const ParameterBuilder builder(OSSL_PARAM_BLD_new());
    if (string_member(key, "kty") == "RSA") {
        const BigNumber modulus = to_number(binary_member(key, "n"));
        const BigNumber exponent = to_number(binary_member(key, "e"));
        if (BN_num_bits(modulus.get()) < min_rsa_bits || BN_num_bits(exponent.get()) < 2) return nullptr;
        OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get());
        OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get());
        return build_key("RSA", builder);
    }
    const std::string curve(string_member(key, "crv").value_or(""));
    if (string_member(key, "kty") == "OKP" && (curve == "Ed25519" || curve == "Ed448")) {
        const std::string point = binary_member(key, "x");
        OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size());
        return build_key(curve.c_str(), builder);
    }
    if (string_member(key, "kty") != "EC" || (curve != "P-256" && curve != "P-384" && curve != "P-521")) return nullptr;
    const std::string point = '\x04' + binary_member(key, "x") + binary_member(key, "y");
    OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve.c_str(), 0);
    OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size());
    return build_key("EC", builder);
}

/// A token holds the two numbers of an ECDSA signature side by side; OpenSSL takes them as DER.
std::string ecdsa_as_der(std::string_view signature) {
    const Owned<ECDSA_SIG, ECDSA_SIG_free> numbers(ECDSA_SIG_new());
    const std::size_t half = signature.size() / 2;
    ECDSA_SIG_set0(numbers.get(), to_number(signature.substr(0, half)).release(),
                   to_number(signature.substr(half)).release());
    std::string der(static_cast<std::size_t>(std::max(i2d_ECDSA_SIG(numbers.get(), nullptr), 0)), '\0');
    auto* out = reinterpret_cast<unsigned char*>(der.data());
    if (!der.empty()) i2d_ECDSA_SIG(numbers.get(), &out);
    return der;
}

bool suits_algorithm(const EVP_PKEY* key, std::string_view algorithm) {
    if (algorithm == "EdDSA") return EVP_PKEY_is_a(key, "ED25519") == 1 || EVP_PKEY_is_a(key, "ED448") == 1;
    return EVP_PKEY_is_a(key, algorithm.starts_with("ES") ? "EC" : "RSA") == 1;
}

bool is_signed_by(const Jwt& token, EVP_PKEY* key) {
    if (!suits_algorithm(key, token.algorithm)) return false;
    const bool is_ecdsa = token.algorithm.starts_with("ES");
    const std::string digest = "SHA" + token.algorithm.substr(2);
    const std::string signature = is_ecdsa ? ecdsa_as_der(token.signature) : token.signature;
    const Owned<EVP_MD_CTX, EVP_MD_CTX_free> context(EVP_MD_CTX_new());
    EVP_PKEY_CTX* options = nullptr;
    const char* digest_name = token.algorithm == "EdDSA" ? nullptr : digest.c_str();  // EdDSA has its own
    bool is_valid = EVP_DigestVerifyInit_ex(context.get(), &options, digest_name, nullptr, nullptr, key, nullptr) == 1;
    if (is_valid && token.algorithm.starts_with("PS"))
        is_valid = EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) > 0 &&
                   EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) > 0;
    is_valid = is_valid && EVP_DigestVerify(context.get(), bytes_of(signature).data(), signature.size(),
                                            bytes_of(token.signed_part).data(), token.signed_part.size()) == 1;
    ERR_clear_error();
    return is_valid;
}

bool is_accepted_algorithm(std::string_view name) {
    if (name == "EdDSA") return true;
    return name.size() == 5 && (name.starts_with("RS") || name.starts_with("PS") || name.starts_with("ES")) &&
           (name.ends_with("256") || name.ends_with("384") || name.ends_with("512"));
}

const boost::json::value* find_claim(const boost::json::object& claims, std::string_view path) {
    if (const boost::json::value* whole = claims.if_contains({path.data(), path.size()})) return whole;
    for (std::size_t dot = path.find('.'); dot != std::string_view::npos; dot = path.find('.', dot + 1))
        if (const boost::json::value* outer = claims.if_contains(path.substr(0, dot)); outer && outer->is_object())
            if (const boost::json::value* inner = find_claim(outer->get_object(), path.substr(dot + 1))) return inner;
    return nullptr;
}

/// A claim with one element may lack the array.
std::span<const boost::json::value> elements_of(const boost::json::value* claim) {
    if (claim == nullptr || claim->is_null()) return {};
    return claim->is_array() ? std::span(claim->get_array().data(), claim->get_array().size()) : std::span(claim, 1);
}

}  // namespace

bool Jwt::has_audience(std::string_view audience) const {
    return std::ranges::any_of(elements_of(claims.if_contains("aud")), [audience](const boost::json::value& each) {
        return each.is_string() && std::string_view(each.get_string()) == audience;
    });
}

bool Jwt::has_claim(std::string_view path) const {
    const boost::json::value* claim = find_claim(claims, path);
    return claim != nullptr && !claim->is_null();
}

Result<std::vector<std::string>> Jwt::groups(std::string_view claim) const {
    // Microsoft Entra ID does this for a user with more than 200 groups.
    if (find_claim(claims, fmt::format("_claim_names.{}", claim)) ||
        (claim == "groups" && claims.contains("hasgroups")))
        return fail(Errc::invalid,
                    fmt::format("the token only refers to its claim {}; let the provider send fewer groups", claim));
    std::set<std::string> principals;
    for (const boost::json::value& name : elements_of(find_claim(claims, claim))) {
        if (!name.is_string() || name.get_string().size() > max_user_name_bytes || principals.size() == max_groups)
            return fail(Errc::invalid,
                        fmt::format("the token's claim {} must list at most {} names of at most {} bytes", claim,
                                    max_groups, max_user_name_bytes));
        principals.insert(fmt::format("{}{}", metadata::group_principal_prefix, std::string_view(name.get_string())));
    }
    return std::vector(principals.begin(), principals.end());
}

std::optional<std::int64_t> Jwt::time_ms(std::string_view claim) const {
    constexpr double max_seconds = 1e12;
    const boost::json::value* value = claims.if_contains({claim.data(), claim.size()});
    if (value == nullptr || !value->is_number()) return std::nullopt;
    return static_cast<std::int64_t>(std::clamp(value->to_number<double>(), 0.0, max_seconds) * 1000);
}

std::string Jwt::text(std::string_view claim) const {
    const boost::json::value* value = claims.if_contains({claim.data(), claim.size()});
    if (value == nullptr || !value->is_string()) return {};
    return {value->get_string().begin(), value->get_string().end()};
}

Result<Jwt> parse_jwt(std::string_view token) {
    const auto parts = split_fields(token, '.', 4);
    if (parts.size() != 3 || token.size() > max_token_bytes)
        return fail(Errc::invalid, "the token is not a JWT of at most 64 KiB");
    const auto header = decode_part(parts[0]);
    auto claims = decode_part(parts[1]);
    auto signature = decode_base64(parts[2]);
    if (!header || !claims || !signature) return fail(Errc::invalid, "the token is not a JWT");
    if (header->get_object().contains("crit")) return fail(Errc::invalid, "the token demands unknown extensions");
    return Jwt{.algorithm = std::string(string_member(*header, "alg").value_or("")),
               .key_id = std::string(string_member(*header, "kid").value_or("")),
               .claims = std::move(claims->get_object()),
               .signed_part = std::string(token.substr(0, token.rfind('.'))),
               .signature = std::move(*signature)};
}

Result<KeySet> parse_key_set(std::string_view json) {
    const auto document = parse_json(json);
    const boost::json::array* list = document ? array_member(*document, "keys") : nullptr;
    if (list == nullptr) return fail(Errc::invalid, "it is not a JSON object with \"keys\"");
    KeySet keys;
    for (const boost::json::value& entry : *list)
        if (Key key = import_key(entry)) keys.emplace(string_member(entry, "kid").value_or(""), std::move(key));
    if (keys.empty())
        return fail(Errc::invalid, "it has no key for signatures by ECDSA or EdDSA, or by RSA with 2048 bits");
    return keys;
}

Result<> verify_signature(const Jwt& token, const KeySet& keys) {
    if (!is_accepted_algorithm(token.algorithm))
        return fail(Errc::invalid,
                    fmt::format("the token's algorithm is '{:.20}'; only RS, PS, ES and EdDSA signatures count",
                                token.algorithm));
    const auto [first, end] =
        token.key_id.empty() ? std::pair(keys.begin(), keys.end()) : keys.equal_range(token.key_id);
    if (first == end)
        return fail(Errc::not_found,
                    fmt::format("sasl.oauthbearer.jwks.endpoint.url has no key '{:.100}'", token.key_id));
    if (std::any_of(first, end, [&token](const auto& key) { return is_signed_by(token, key.second.get()); })) return {};
    return fail(Errc::invalid, "the token's signature is wrong");
}

}  // namespace moldau::security
