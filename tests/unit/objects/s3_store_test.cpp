#include "s3_store.h"

#include <gtest/gtest.h>

#include "fake_host.h"
#include "s3_errors.h"

namespace moldau::objects {
namespace {

std::string status_with(const std::string& message, std::string_view secret) {
    return status_text({.status = 400, .body = "<Error><Code>A</Code><Message>" + message + "</Message></Error>"},
                       {secret});
}

TEST(S3Errors, MessageIsOneShortLineWithoutSecrets) {
    EXPECT_EQ(status_with("two\r\n lines\xc2\x9b", ""), "status 400, A: two lines");
    EXPECT_EQ(status_with("a 'bcdefghi...' z", "abcdefghijk"), "status 400, A: a [hidden] z");
    EXPECT_EQ(status_with("token=a%2Bb%2Fc%3Dd", "a+b/c=d"), "status 400, A: [hidden]");
    EXPECT_EQ(status_with("Signature=00ff", ""), "status 400, A: [hidden]");
    std::string words;
    while (words.size() < 100'000) words += "word ";
    EXPECT_LT(status_with(words, "").size(), 600U);
}

TEST(S3Store, CancellationEndsTheWaitForAThrottlingServer) {
    FakeHost fake;
    int requests = 0;
    const S3Settings settings{.endpoint = "http://127.0.0.1:1", .access_key_id = "id", .secret_access_key = "s"};
    S3Store store(settings, fake.host(), [&](const Request&) -> Result<Response> {
        ++requests;
        store.cancel();
        return Response{.status = 503, .body = "<Error><Code>SlowDown</Code></Error>"};
    });
    EXPECT_EQ(store.remove("key").error().code, Errc::closed);
    EXPECT_EQ(requests, 1);
}

}  // namespace
}  // namespace moldau::objects
