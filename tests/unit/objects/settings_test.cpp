#include <gtest/gtest.h>

#include <moldau/objects/settings.h>

#include "fake_host.h"

namespace moldau::objects {
namespace {

Result<StoreSettings> bucket_with(const Properties& changes) {
    Properties file{{"rsm.config.storage.backend.class", "io.aiven.kafka.tieredstorage.storage.s3.S3Storage"},
                    {"rsm.config.storage.s3.bucket.name", "events"},
                    {"rsm.config.storage.s3.region", "eu-west-1"}};
    for (const auto& [key, value] : changes) file["rsm.config." + key] = value;
    return read_store_settings(file, FakeHost().host());
}

S3Settings s3_with(const Properties& changes) {
    return std::get<S3Settings>(bucket_with(changes).value().backend);
}

TEST(StoreSettings, BucketIsPartOfTheHostUnlessNoCertificateCouldCoverThat) {
    EXPECT_EQ(s3_with({}).endpoint, "https://s3.eu-west-1.amazonaws.com");
    EXPECT_FALSE(s3_with({}).is_path_style);
    EXPECT_TRUE(s3_with({{"storage.s3.path.style.access.enabled", "TRUE"}}).is_path_style);
    EXPECT_TRUE(s3_with({{"storage.s3.bucket.name", "events.example"}}).is_path_style);
    EXPECT_TRUE(s3_with({{"storage.s3.endpoint.url", "HTTP://10.0.0.1:9000/"}}).is_path_style);
}

TEST(StoreSettings, WrongOneIsRejectedByItsNameAndWithoutASecret) {
    for (const auto& [key, value] : Properties{{"compression.enabled", "true"},
                                               {"encryption.enabled", "true"},
                                               {"segment.format", "ICEBERG"},
                                               {"storage.backend.class", "io.aiven.storage.azure.AzureBlobStorage"},
                                               {"storage.s3.bucket.name", "s3://events/path"},
                                               {"storage.s3.region", ""},
                                               {"storage.s3.endpoint.url", "https://user:secret1@host"},
                                               {"storage.s3.path.style.access.enabled", "yes"},
                                               {"storage.aws.certificate.check.enabled", "false"},
                                               {"storage.s3.storage.class", "DEEP_ARCHIVE"},
                                               {"storage.s3.sse.algorithm", "kms"},
                                               {"storage.s3.sse.kms.key.id", "a\r\nb: c"},
                                               {"storage.aws.secret.access.key", "secret1"}}) {
        const Result<StoreSettings> settings = bucket_with({{key, value}});
        ASSERT_FALSE(settings) << key;
        EXPECT_TRUE(settings.error().message.contains(key)) << settings.error().message;
        EXPECT_FALSE(settings.error().message.contains("secret1"));
    }
}

TEST(StoreSettings, EachOneWithoutEffectIsReportedWithoutItsValue) {
    EXPECT_TRUE(bucket_with({{"key.prefix", "a/"}, {"storage.s3.storage.class", "GLACIER_IR"}})->warnings.empty());
    for (const std::string key :
         {"chunk.size", "key.prefix.mask", "compression.heuristic.enabled", "upload.rate.limit.bytes.per.second",
          "fetch.chunk.cache.size", "storage.root", "storage.aws.session.token", "storage.aws.checksum.check.enabled",
          "storage.aws.credentials.provider.class", "storage.s3.api.call.timeout",
          "storage.s3.multipart.upload.part.size"})
        EXPECT_EQ(bucket_with({{key, "secret1"}})->warnings,
                  std::vector{"rsm.config." + key +
                              " has no effect; docs/operating/tiering.md lists the settings that Moldau applies"});
    EXPECT_TRUE(bucket_with({{"key.prefx", "a/"}})->warnings.at(0).ends_with("did you mean rsm.config.key.prefix?"));
}

}  // namespace
}  // namespace moldau::objects
