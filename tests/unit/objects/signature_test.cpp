#include <gtest/gtest.h>

#include <moldau/objects/signature.h>

#include "xml.h"

namespace moldau::objects {
namespace {

/// Key, time and expected signatures are the examples of Amazon's reference for S3.
std::string signature_of(std::string_view path, const Query& query, Headers headers) {
    const Credentials example{"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"};
    headers["host"] = "examplebucket.s3.amazonaws.com";
    const BodyDigests nothing = digests_of(Content::of({})).value();
    sign({"GET", path, query, nothing.sha256_hex, "us-east-1", Timestamp(1'369'353'600'000)}, example, headers);
    return headers["authorization"].substr(headers["authorization"].rfind('=') + 1);
}

TEST(Signature, EqualsAmazonsExamples) {
    EXPECT_EQ(signature_of("/test.txt", {}, {{"range", "bytes=0-9"}}),
              "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");
    EXPECT_EQ(signature_of("/", {{"prefix", "J"}, {"max-keys", "2"}}, {}),
              "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");
}

TEST(Signature, KeyKeepsOnlyItsSlashesAndPlainCharacters) {
    EXPECT_EQ(encoded_key("a b/../ü+$//x.log"), "a%20b/../%C3%BC%2B%24//x.log");
    EXPECT_EQ(encoded_query({{"prefix", "a/b c"}, {"list-type", "2"}}), "list-type=2&prefix=a%2Fb%20c");
}

TEST(Signature, DigestsCoverContentOfSeveralPieces) {
    const Bytes content(3'000'000, 'a');
    const BodyDigests digests = digests_of(Content::of(content)).value();
    EXPECT_EQ(digests.sha256_hex, "2a152c894398719c0570f83fac34ac03a0f6e8e474b995c2403aa5434f7b9dd4");
    EXPECT_EQ(digests.md5_base64, "md3Jo6RupiyVZSvfk3ofuA==");
}

TEST(Xml, GivesTextWithItsEntitiesAndRejectsDeepNesting) {
    EXPECT_EQ(parse_xml("<?xml version=\"1.0\"?><A x=\"1\"><B><Key>a&amp;b &#252;</Key></B></A>").value().find("Key"),
              "a&b ü");
    EXPECT_FALSE(parse_xml("<A><B>"));
    std::string deep;
    for (int level = 0; level < 100'000; ++level) deep += "<a>";
    EXPECT_FALSE(parse_xml(deep));
}

}  // namespace
}  // namespace moldau::objects
