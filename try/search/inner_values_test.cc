#include "try/search/inner_values.h"

#include <gtest/gtest.h>

#include "absl/strings/escaping.h"

namespace try_ {
namespace {

TEST(InnerValuesTest, FindsAPasswordInEachFormat) {
  for (const char* text : {
           R"({"a": [{"b": "", "password":"pass-word"}]})",
           R"({"a": "{\"b\": \"pass\\u002dword\"}"})",
           "a:\n  b: pass-word  # A comment.\r\n",
           "a:\n- pass-word\n",
           "{a: [pass-word, b]}",
           "[client]\npassword = 'pass-word'",
           "export A=pass-word\nB=1",
           "port 1\nrequirepass pass-word",
           "<a><b>pass-word</b></a>",
           "url: postgres://user:pass%2Dword@db:5432/app",
           "https://pass-word@host/path",
           "https://host/?token=pass-word&a=b",
           "host=db password=pass-word user=a",
           "Server=db;Password=pass-word;User=a",
           "db:5432:app:user:pass-word",
           "user:pass-word:admin",
       }) {
    EXPECT_TRUE(InnerValuesOf(text).contains("pass-word")) << text;
    const std::string nested = R"({"auth": ")" + absl::Base64Escape(text) + R"("})";
    EXPECT_TRUE(InnerValuesOf(nested).contains("pass-word")) << text;
  }
}

TEST(InnerValuesTest, KeepsThePunctuationOfAValue) {
  EXPECT_TRUE(InnerValuesOf("key: a;b&c=d e'f").contains("a;b&c=d e'f"));
  EXPECT_TRUE(InnerValuesOf("key: 'it''s a secret'").contains("it's a secret"));
  EXPECT_TRUE(InnerValuesOf("user:p@ss:word@tcp(db)/app").contains("p@ss:word"));
}

TEST(InnerValuesTest, OmitsKeysTimestampsAndShortValues) {
  const auto values = InnerValuesOf(R"({"username": "7-bytes", "at": "2027-01-04T13:01:05Z"})");
  for (const char* text : {"username", "7-bytes", "2027-01-04T13:01:05Z"})
    EXPECT_FALSE(values.contains(text)) << text;
}

}  // namespace
}  // namespace try_
