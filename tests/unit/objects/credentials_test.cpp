#include <fmt/format.h>
#include <gtest/gtest.h>

#include <moldau/objects/credentials.h>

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
                url = request.url;
                if (on_request) on_request();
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
    std::string url;  ///< of the last request
    std::function<void()> on_request;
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
    chain.renew_if_due();
    EXPECT_EQ(chain.current()->access_key_id, "id1");
    now = Timestamp(30 * minute_ms);
    chain.renew_if_due();
    EXPECT_EQ(chain.current()->access_key_id, "id2");
    EXPECT_EQ(requests, (std::vector<Headers>{{{"authorization", "first"}}, {{"authorization", "second"}}}));
}

TEST_F(CredentialsTest, OldOnesServeUntilTheyExpireWhileTheServiceFails) {
    give_pod_identity();
    CredentialChain chain = chain_of();
    ASSERT_TRUE(chain.current());
    status = 503;
    now = Timestamp(59 * minute_ms);
    for (int call = 0; call < 3; ++call) {
        chain.renew_if_due();
        EXPECT_EQ(chain.current()->access_key_id, "id1");
    }
    EXPECT_EQ(requests.size(), 2U);
    now = Timestamp(60 * minute_ms);
    EXPECT_EQ(chain.current().error().code, Errc::io);
}

TEST_F(CredentialsTest, HangingRenewalBlocksNoCallAndIsReportedAfterAMinute) {
    give_pod_identity();
    CredentialChain chain = chain_of();
    ASSERT_TRUE(chain.current());
    on_request = [&] {
        EXPECT_EQ(chain.current()->access_key_id, "id1");
        EXPECT_EQ(chain.problem(), "");
        now = Timestamp(31 * minute_ms);
        EXPECT_TRUE(chain.problem().contains("expire in 1740 s")) << chain.problem();
    };
    now = Timestamp(30 * minute_ms);
    chain.renew_if_due();
    EXPECT_EQ(requests.size(), 2U);
    EXPECT_EQ(chain.problem(), "");
}

TEST_F(CredentialsTest, LateRejectionOfOldOnesKeepsTheNewOnes) {
    give_pod_identity();
    CredentialChain chain = chain_of();
    const Credentials first = chain.current().value();
    chain.expire({.session_token = "older"});
    EXPECT_EQ(chain.current()->access_key_id, "id1");
    chain.expire(first);
    EXPECT_EQ(chain.current()->access_key_id, "id2");
}

TEST_F(CredentialsTest, FileIsReadAgainAndAHalfWrittenOneKeepsTheOldKey) {
    files["/keys"] = "aws.access.key.id=first\naws.secret.access.key=s";
    CredentialChain chain = chain_of({.credentials_file = "/keys"});
    EXPECT_EQ(chain.current()->access_key_id, "first");
    files["/keys"] = "rsm.config.storage.aws.access.key.id=second\n";
    now = Timestamp(2 * minute_ms);
    chain.renew_if_due();
    EXPECT_EQ(chain.current()->access_key_id, "first");
    EXPECT_TRUE(chain.problem().contains("/keys must set")) << chain.problem();
    files["/keys"] += "aws.secret.access.key=s\naws.session.token=t";
    now = Timestamp(3 * minute_ms);
    chain.renew_if_due();
    EXPECT_EQ(chain.current()->access_key_id, "second");
    EXPECT_EQ(chain.current()->session_token, "t");
    EXPECT_EQ(chain.problem(), "");
}

TEST_F(CredentialsTest, TaskRoleIsAskedOnlyAtTheAgentOfEcs) {
    variables["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"] = "@127.0.0.1:1/";
    EXPECT_EQ(chain_of().current().error().code, Errc::invalid);
    EXPECT_TRUE(requests.empty());
    variables["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"] = "/v2/credentials/task1";
    EXPECT_EQ(chain_of().current()->access_key_id, "id1");
    EXPECT_EQ(url, "http://169.254.170.2/v2/credentials/task1");
    status = 400;
    EXPECT_FALSE(chain_of().current().error().message.contains("task1"));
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
