#include "s3_store.h"

#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/assert.h>
#include <moldau/base/number.h>
#include <moldau/runtime/backoff.h>
#include <moldau/security/crypto.h>

#include "s3_errors.h"
#include "xml.h"

namespace moldau::objects {
namespace {

constexpr int max_attempts = 4;
constexpr std::chrono::milliseconds first_pause{100};
/// S3 takes some time to adapt to a higher rate. The pauses add up to between 20 and 40 s.
constexpr int max_throttled_attempts = 10;
constexpr std::chrono::milliseconds first_throttled_pause{250};
constexpr std::chrono::milliseconds max_throttled_pause{8000};
constexpr std::chrono::seconds renewal_interval{1};
constexpr long range_after_end = 416;
/// Some servers send nothing while they copy.
constexpr std::chrono::minutes copy_timeout{5};

/// It is random, because otherwise all throttled requests would return at once.
runtime::Duration throttled_pause(runtime::Duration longest) {
    const auto percent = static_cast<int>(std::hash<std::string>()(security::random_text()) % 50);
    return longest - longest * percent / 100;
}

/// The part of an object that a response holds.
struct SentRange {
    std::uint64_t position = 0;
    std::optional<std::uint64_t> object_bytes;
};

/// The header decides, not the status: some servers send a range with status 200, and others ignore it.
std::optional<SentRange> range_in(const Response& head) {
    constexpr std::string_view unit = "bytes ";
    const std::string text = head.header("content-range");
    if (text.empty() && head.status == 200)
        return SentRange{0, parse_number<std::uint64_t>(head.header("content-length"))};
    if (!text.starts_with(unit)) return std::nullopt;
    const auto position = parse_number<std::uint64_t>(text.substr(unit.size(), text.find('-') - unit.size()));
    if (!position) return std::nullopt;
    return SentRange{*position, parse_number<std::uint64_t>(text.substr(text.find('/') + 1))};
}

struct Page {
    std::vector<ObjectEntry> entries;
    std::string next_token;  ///< empty on the last page
};

Result<Page> page_in(const Response& response) {
    const std::optional<XmlElement> root = parse_xml(response.body);
    if (!root || root->name != "ListBucketResult")
        return fail(Errc::invalid,
                    "the response is no list of a bucket; check storage.s3.endpoint.url and "
                    "storage.s3.path.style.access.enabled");
    Page page;
    for (const XmlElement& element : root->children) {
        if (element.name != "Contents") continue;
        const auto size = parse_number<std::uint64_t>(element.find("Size"));
        if (!size) return fail(Errc::io, "it lists an object without a size");
        page.entries.push_back({element.find("Key"), *size});
    }
    if (root->find("IsTruncated") != "true") return page;
    page.next_token = root->find("NextContinuationToken");
    if (page.next_token.empty()) return fail(Errc::unsupported, "it cannot continue a list; it needs ListObjectsV2");
    return page;
}

}  // namespace

S3Store::S3Store(const S3Settings& settings, const security::Host& host, const Exchange& exchange)
    : settings_(settings),
      wall_time_(host.wall_time),
      exchange_([this, exchange](Request request) -> Result<Response> {
          if (is_cancelled_) return fail(Errc::closed, "the request is cancelled");
          request.is_cancelled = &is_cancelled_;
          return exchange(request);
      }),
      credentials_(settings, host, exchange_) {
    const std::size_t host_begin = settings.endpoint.find("://") + 3;
    scheme_ = settings.endpoint.substr(0, host_begin);
    host_ = (settings.is_path_style ? "" : settings.bucket + ".") + settings.endpoint.substr(host_begin);
    if (!settings.access_key_id.empty()) return;
    renewer_ = std::thread([this] {
        while (pause(renewal_interval)) credentials_.renew_if_due();
    });
}

S3Store::~S3Store() {
    S3Store::cancel();
    if (renewer_.joinable()) renewer_.join();
}

void S3Store::cancel() {
    const std::lock_guard lock(cancel_mutex_);
    is_cancelled_ = true;
    cancelled_.notify_all();
}

bool S3Store::pause(runtime::Duration time) const {
    std::unique_lock lock(cancel_mutex_);
    return !cancelled_.wait_for(lock, time, [this] { return is_cancelled_.load(); });
}

Headers S3Store::object_headers() const {
    Headers headers{{"x-amz-storage-class", settings_.storage_class},
                    {"x-amz-server-side-encryption", settings_.encryption},
                    {"x-amz-server-side-encryption-aws-kms-key-id", settings_.kms_key_id}};
    std::erase_if(headers, [](const auto& header) { return header.second.empty(); });
    return headers;
}

std::string S3Store::name() const {
    return fmt::format("bucket {} at {}", settings_.bucket, settings_.endpoint);
}

Result<> S3Store::with_retries(const std::function<Result<>(Attempt&)>& run) const {
    runtime::Backoff throttling(first_throttled_pause, max_throttled_pause);
    for (int failed = 0, throttled = 0;;) {
        Attempt attempt;
        Result<> outcome = run(attempt);
        if (outcome) return outcome;
        Error& error = outcome.error();
        const bool is_throttled = attempt.is_throttled;
        const int tried = is_throttled ? ++throttled : ++failed;
        const bool may_pass = error.code == Errc::io || error.code == Errc::timed_out;
        if (!may_pass || tried == (is_throttled ? max_throttled_attempts : max_attempts))
            return std::unexpected(std::move(error).within(name()));
        if (!pause(is_throttled ? throttled_pause(throttling.next()) : first_pause * tried * tried))
            return fail(Errc::closed, "the request is cancelled");
    }
}

Result<Response> S3Store::send(const Call& call, Attempt& attempt) {
    MOLDAU_TRY(nothing, digests_of(Content::of({})));
    return send(call, nothing, attempt);
}

Result<Response> S3Store::send(const Call& call, const BodyDigests& body, Attempt& attempt) {
    MOLDAU_TRY(credentials, credentials_.current());
    std::string path = settings_.is_path_style ? "/" + settings_.bucket : "";
    if (path.empty() || !call.key.empty()) path += "/" + encoded_key(call.key);
    Request request = call.request;
    request.url =
        fmt::format("{}{}{}{}{}", scheme_, host_, path, call.query.empty() ? "" : "?", encoded_query(call.query));
    request.headers["host"] = host_;
    sign({request.method, path, call.query, body.sha256_hex, settings_.region, wall_time_()}, credentials,
         request.headers);
    Result<Response> response = exchange_(request);
    if (!response) {
        if (response.error().code != Errc::invalid)
            response.error().message +=
                settings_.is_path_style
                    ? fmt::format("; check the network and {}", settings_.names.endpoint)
                    : fmt::format("; check that {} can be reached, or set {}=true", host_, settings_.names.path_style);
        return response;
    }
    // A copy may fail after the server has sent status 200.
    const bool is_failed_copy = !call.source.empty() && !response->body.contains("<CopyObjectResult");
    if ((response->is_success() && !is_failed_copy) || (response->status == range_after_end && request.receive))
        return response;
    attempt.is_throttled = is_throttling(*response);
    const auto prefix = call.query.find("prefix");
    const std::string& key = prefix == call.query.end() ? call.key : prefix->second;
    Error error = explain(*response, {call.permission, key, call.source.empty() ? key : call.source, settings_,
                                      credentials, wall_time_()});
    if (credentials.expires_at && error_code_in(*response) == "ExpiredToken") {
        credentials_.expire(credentials);
        error.code = Errc::io;
    }
    return std::unexpected(std::move(error));
}

Result<> S3Store::put(const std::string& key, const Content& content) {
    return put_with(key, content, object_headers());
}

Result<> S3Store::put_short_lived(const std::string& key, const Content& content) {
    Headers headers = object_headers();
    headers.erase("x-amz-storage-class");
    return put_with(key, content, headers);
}

Result<> S3Store::put_with(const std::string& key, const Content& content, const Headers& headers) {
    MOLDAU_TRY(digests, digests_of(content));
    Call call{{.method = "PUT", .url = "", .headers = headers, .body = &content}, "s3:PutObject", key};
    // Some servers check only this digest.
    if (!digests.md5_base64.empty()) call.request.headers["content-md5"] = digests.md5_base64;
    return with_retries([&](Attempt& attempt) -> Result<> {
        MOLDAU_CHECK(send(call, digests, attempt));
        return {};
    });
}

Result<> S3Store::get_once(const std::string& key, ByteRange range, Bytes& bytes, Attempt& attempt) {
    bytes.clear();
    std::optional<std::uint64_t> position;  // in the object, of the next piece
    const auto receive = [&](const Response& head, ByteView piece) {
        if (!position) {
            const std::optional<SentRange> sent = range_in(head);
            if (!sent || sent->position > range.position) return false;
            position = sent->position;
        }
        const std::uint64_t skipped = range.position - std::min(range.position, *position);
        *position += piece.size();
        piece = piece.subspan(std::min<std::uint64_t>(skipped, piece.size()));
        const std::size_t taken = std::min(piece.size(), range.size_bytes - bytes.size());
        bytes.insert(bytes.end(), piece.begin(), piece.begin() + static_cast<std::ptrdiff_t>(taken));
        return taken == piece.size();
    };
    const Headers headers{{"range", fmt::format("bytes={}-{}", range.position, range.position + range.size_bytes - 1)}};
    MOLDAU_TRY(
        response,
        send({{.method = "GET", .url = "", .headers = headers, .receive = receive}, "s3:GetObject", key}, attempt));
    if (response.status == range_after_end || bytes.size() == range.size_bytes) return {};
    const std::optional<SentRange> sent = range_in(response);
    // Without a size, only a whole object shows where it ends.
    const bool is_at_end = sent && (sent->object_bytes ? range.position + bytes.size() >= *sent->object_bytes
                                                       : response.header("content-range").empty());
    if (is_at_end) return {};
    return fail(Errc::io, fmt::format("it has sent other bytes of '{}' than were asked for", key));
}

Result<Bytes> S3Store::get(const std::string& key, ByteRange range) {
    MOLDAU_ASSERT(range.size_bytes > 0);
    Bytes bytes;
    MOLDAU_CHECK(with_retries([&](Attempt& attempt) { return get_once(key, range, bytes, attempt); }));
    return bytes;
}

Result<> S3Store::copy(const std::string& from, const std::string& to) {
    const Content nothing = Content::of({});
    Headers headers = object_headers();
    headers["x-amz-copy-source"] = fmt::format("/{}/{}", settings_.bucket, encoded_key(from));
    const Call call{{.method = "PUT", .url = "", .headers = headers, .body = &nothing, .stall_timeout = copy_timeout},
                    "s3:GetObject or s3:PutObject",
                    to,
                    {},
                    from};
    return with_retries([&](Attempt& attempt) -> Result<> {
        MOLDAU_CHECK(send(call, attempt));
        return {};
    });
}

Result<> S3Store::remove(const std::string& key) {
    return with_retries([&](Attempt& attempt) -> Result<> {
        const Result<Response> response = send({{"DELETE", ""}, "s3:DeleteObject", key}, attempt);
        if (response || response.error().code == Errc::not_found) return {};
        return std::unexpected(response.error());
    });
}

Result<> S3Store::list(const std::string& prefix, const std::function<void(ObjectEntry)>& visit) {
    Call call{{"GET", ""}, "s3:ListBucket", "", {{"list-type", "2"}, {"prefix", prefix}}};
    while (true) {
        Page page;
        MOLDAU_CHECK(with_retries([&](Attempt& attempt) -> Result<> {
            MOLDAU_TRY(response, send(call, attempt));
            MOLDAU_TRY(parsed, page_in(response));
            page = std::move(parsed);
            return {};
        }));
        for (ObjectEntry& entry : page.entries) visit(std::move(entry));
        if (page.next_token.empty()) return {};
        if (std::exchange(call.query["continuation-token"], page.next_token) == page.next_token)
            return fail(Errc::io, name() + ": it repeats a page of its list");
    }
}

}  // namespace moldau::objects
