#include "credentials.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "fake_host.h"

namespace moldau::objects {
namespace {

constexpr std::int64_t minute_ms = 60'000;

/// No request leaves the process. The credentials expire one hour after the clock's beginning.
class CredentialsTest : public testing::Test, protected FakeHost {
 protected:
    CredentialChain chain_of(const S3Settings& settings = {}) {
        return {
            settings, host(), [this](const Request& request) -> Result<Response> {
                requests.push_back(request.headers);
                const std::string body = fmt::format(
                    R"({{"AccessKeyId":"id{}","SecretAccessKey":"s","Token":"t","Expiration":"1970-01-01T01:00:00Z"}})",
                    requests.size());
                return Response{.status = status, .body = body};
            }};
    }
    void give_pod_identity() {
        variables["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = "http://127.0.0.1:1/";
        variables["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"] = "/token";
        files["/token"] = "first\r\n";
    }

    std::vector<Headers> requests;
    long status = 200;
};

TEST_F(CredentialsTest, SettingsWinOverVariablesAndTheseOverServices) {
    give_pod_identity();
    variables.insert({{"AWS_ACCESS_KEY_ID", "variable\r"}, {"AWS_SECRET_ACCESS_KEY", "s"}});
    EXPECT_EQ(chain_of({.access_key_id = "setting", .secret_access_key = "s"}).current()->access_key_id, "setting");
    EXPECT_EQ(chain_of().current()->access_key_id, "variable");
    EXPECT_TRUE(requests.empty());
}

TEST_F(CredentialsTest, TemporaryOnesAreRenewedAfterHalfTheirLifetimeWithTheNewToken) {
    give_pod_identity();
    CredentialChain chain = chain_of();
    EXPECT_EQ(chain.current()->access_key_id, "id1");
    files["/token"] = "second";
    now = Timestamp(29 * minute_ms);
    EXPECT_EQ(chain.current()->access_key_id, "id1");
    now = Timestamp(30 * minute_ms);
    EXPECT_EQ(chain.current()->access_key_id, "id2");
    EXPECT_EQ(requests, (std::vector<Headers>{{{"authorization", "first"}}, {{"authorization", "second"}}}));
}

TEST_F(CredentialsTest, OldOnesServeUntilTheyExpireWhileTheServiceFails) {
    give_pod_identity();
    CredentialChain chain = chain_of();
    ASSERT_TRUE(chain.current());
    status = 503;
    now = Timestamp(59 * minute_ms);
    for (int call = 0; call < 3; ++call) EXPECT_EQ(chain.current()->access_key_id, "id1");
    EXPECT_EQ(requests.size(), 2U);
    now = Timestamp(60 * minute_ms);
    EXPECT_EQ(chain.current().error().code, Errc::io);
}

TEST_F(CredentialsTest, MissingOrBrokenTokenIsAWrongSettingAndIsNotSent) {
    give_pod_identity();
    files["/token"] = "a\r\nx-injected: b";
    EXPECT_EQ(chain_of().current().error().code, Errc::invalid);
    files.clear();
    EXPECT_EQ(chain_of().current().error().code, Errc::invalid);
    EXPECT_TRUE(requests.empty());
}

TEST_F(CredentialsTest, InstanceIsAskedOnlyIfTheSettingAllowsIt) {
    variables["AWS_EC2_METADATA_SERVICE_ENDPOINT"] = "http://127.0.0.1:1";
    EXPECT_FALSE(chain_of().current());
    variables["AWS_EC2_METADATA_DISABLED"] = "true";
    EXPECT_FALSE(chain_of({.uses_instance_role = true}).current());
    EXPECT_TRUE(requests.empty());
}

}  // namespace
}  // namespace moldau::objects
