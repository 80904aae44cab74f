#include <gtest/gtest.h>

#include <moldau/base/base64.h>

namespace moldau {
namespace {

TEST(Base64, ReadsBothAlphabetsWithOrWithoutPadding) {
    EXPECT_EQ(base64(bytes_of("\xFB\xFF")), "+/8=");
    EXPECT_EQ(url_base64("\xFB\xFF"), "-_8");
    for (std::string bytes; bytes.size() < 8; bytes += bytes.size() % 2 == 0 ? '\xFB' : '\0') {
        EXPECT_EQ(decode_base64(base64(bytes_of(bytes))), bytes);
        EXPECT_EQ(decode_base64(url_base64(bytes)), bytes);
    }
}

TEST(Base64, RejectsEveryOtherCharacterAtEachPosition) {
    for (std::size_t size = 2; size <= 12; ++size)
        for (std::size_t at = 0; at < size; ++at)
            for (const char wrong : {' ', '\n', '\0', '.', '\xC1'})
                EXPECT_FALSE(decode_base64(std::string(size, 'A').replace(at, 1, 1, wrong))) << size << " " << at;
    for (const char* text : {"A", "AA=A", "AA==AAAA", "AAA===", "    AAAA", "AAAA\n\n\n\n", "    "})
        EXPECT_FALSE(decode_base64(text)) << text;
}

}  // namespace
}  // namespace moldau
