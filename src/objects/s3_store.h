#pragma once
// A bucket of S3, or of a server with its protocol. One PUT holds a whole object, so an object has at most 5 GiB. A
// call is tried several times, and is signed again each time. A thread of its own renews credentials that can change.

#include <condition_variable>
#include <thread>

#include <moldau/objects/credentials.h>
#include <moldau/objects/signature.h>
#include <moldau/runtime/time.h>

namespace moldau::objects {

class S3Store final : public Store {
 public:
    S3Store(const S3Settings& settings, const security::Host& host, const Exchange& exchange);
    ~S3Store() override;

    std::string name() const override;
    Result<> put(const std::string& key, const Content& content) override;
    Result<> put_short_lived(const std::string& key, const Content& content) override;
    Result<Bytes> get(const std::string& key, ByteRange range) override;
    Result<> copy(const std::string& from, const std::string& to) override;
    Result<> remove(const std::string& key) override;
    Result<> list(const std::string& prefix, const std::function<void(ObjectEntry)>& visit) override;
    std::string problem() const override { return credentials_.problem(); }
    void cancel() override;

 private:
    struct Call {
        Request request;  ///< without URL and signature
        std::string_view permission;
        std::string key{};  ///< empty for the bucket
        Query query{};
        std::string source{};  ///< the key that is copied
    };

    struct Attempt {
        bool is_throttled = false;
    };

    /// Returns false as soon as the store is cancelled.
    bool pause(runtime::Duration time) const;
    /// Returns the headers that each new object gets. A copy inherits neither its class nor its encryption.
    Headers object_headers() const;
    Result<> put_with(const std::string& key, const Content& content, const Headers& headers);
    /// Calls `run` until it succeeds, fails for good or has failed several times.
    Result<> with_retries(const std::function<Result<>(Attempt&)>& run) const;
    /// Returns a successful response, or one for a range after the object's end.
    Result<Response> send(const Call& call, const BodyDigests& body, Attempt& attempt);
    Result<Response> send(const Call& call, Attempt& attempt);
    Result<> get_once(const std::string& key, ByteRange range, Bytes& bytes, Attempt& attempt);

    std::atomic<bool> is_cancelled_ = false;
    mutable std::mutex cancel_mutex_;
    mutable std::condition_variable cancelled_;
    const S3Settings settings_;
    const std::function<Timestamp()> wall_time_;
    const Exchange exchange_;
    CredentialChain credentials_;
    std::string scheme_;  ///< with "://"
    std::string host_;
    std::thread renewer_;
};

}  // namespace moldau::objects
