#include <array>
#include <ctime>
#include <memory>

#include <fmt/chrono.h>
#include <fmt/ranges.h>
#include <openssl/evp.h>

#include <moldau/base/base64.h>
#include <moldau/base/percent_encoding.h>
#include <moldau/objects/signature.h>
#include <moldau/security/crypto.h>

namespace moldau::objects {
namespace {

using security::Digest;

std::string hexadecimal(std::string_view bytes) {
    return fmt::format("{:02x}", fmt::join(bytes_of(bytes), ""));
}

/// Unlike percent_encoded(), it leaves "." and ".." alone.
std::string encoded_part(std::string_view part) {
    return part == "." || part == ".." ? std::string(part) : percent_encoded(part);
}

class RunningDigest {
 public:
    explicit RunningDigest(const EVP_MD* kind) : is_usable_(EVP_DigestInit_ex(context_.get(), kind, nullptr) == 1) {}

    void add(ByteView bytes) {
        is_usable_ = is_usable_ && EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size()) == 1;
    }
    /// Returns no bytes if OpenSSL does not offer the algorithm.
    std::string finish() {
        std::array<std::uint8_t, EVP_MAX_MD_SIZE> digest{};
        unsigned size = 0;
        if (!is_usable_ || EVP_DigestFinal_ex(context_.get(), digest.data(), &size) != 1) return {};
        return std::string(text_of(ByteView(digest).first(size)));
    }

 private:
    std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context_{EVP_MD_CTX_new(), EVP_MD_CTX_free};
    bool is_usable_;
};

}  // namespace

std::string encoded_key(std::string_view key) {
    std::string encoded;
    for (std::size_t slash = key.find('/'); slash != std::string_view::npos; slash = key.find('/')) {
        encoded += encoded_part(key.substr(0, slash)) + "/";
        key.remove_prefix(slash + 1);
    }
    return encoded + encoded_part(key);
}

std::string encoded_query(const Query& query) {
    std::string text;
    for (const auto& [name, value] : query)
        text += fmt::format("{}{}={}", text.empty() ? "" : "&", name, encoded_part(value));
    return text;
}

Result<BodyDigests> digests_of(const Content& content) {
    RunningDigest sha256(EVP_sha256());
    RunningDigest md5(EVP_md5());
    MOLDAU_CHECK(content.for_each_piece([&](ByteView piece, std::uint64_t /*position*/) -> Result<> {
        sha256.add(piece);
        md5.add(piece);
        return {};
    }));
    return BodyDigests{hexadecimal(sha256.finish()), base64(bytes_of(md5.finish()))};
}

void sign(const Signed& request, const Credentials& credentials, Headers& headers) {
    const std::string time = fmt::format("{:%Y%m%dT%H%M%SZ}", fmt::gmtime(std::time_t{request.now.value() / 1000}));
    const std::string_view day = std::string_view(time).substr(0, time.find('T'));
    headers["x-amz-date"] = time;
    headers["x-amz-content-sha256"] = request.body_sha256_hex;
    if (!credentials.session_token.empty()) headers["x-amz-security-token"] = credentials.session_token;
    std::string lines;
    std::string names;
    for (const auto& [name, value] : headers) {
        lines += fmt::format("{}:{}\n", name, value);
        names += (names.empty() ? "" : ";") + name;
    }
    const std::string canonical = fmt::format("{}\n{}\n{}\n{}\n{}\n{}", request.method, request.path,
                                              encoded_query(request.query), lines, names, request.body_sha256_hex);
    const std::string scope = fmt::format("{}/{}/{}/aws4_request", day, request.region, request.service);
    const std::string text = fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", time, scope,
                                         hexadecimal(security::hash(Digest::sha256, canonical)));
    std::string key = "AWS4" + credentials.secret_access_key;
    for (const std::string_view part :
         std::array<std::string_view, 5>{day, request.region, request.service, "aws4_request", text})
        key = security::hmac(Digest::sha256, key, part);
    headers["authorization"] = fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}",
                                           credentials.access_key_id, scope, names, hexadecimal(key));
}

}  // namespace moldau::objects
