#include "live/json.h"

#include <gtest/gtest.h>

namespace live {
namespace {

TEST(JsonTest, PrintsWhatItReadWithFieldsInOrder) {
  const auto value =
      ParseJson(R"( {"b": [1, -2.5e3, true, null], "a": {"x\n\"": "\u00e4\ud83d\ude00"}} )");
  ASSERT_TRUE(value.has_value());
  EXPECT_EQ(PrintJson(*value),
            "{\"a\":{\"x\\n\\\"\":\"\xc3\xa4\xf0\x9f\x98\x80\"},\"b\":[1,-2.5e3,true,null]}");
  EXPECT_EQ(ParseJson(PrintJson(*value)), value);
  EXPECT_EQ(ParseJson(PrintJsonIndented(*value)), value);
}

TEST(JsonTest, KeepsEveryDigitOfANumber) {
  EXPECT_EQ(ParseJson("{\"v\":9007199254740993}")->NumberOf("v"), 9007199254740993);
}

TEST(JsonTest, IsNothingUnlessTheWholeTextIsOneValue) {
  for (const char* text :
       {"", "{", "[1,]", "{\"a\"}", "\"open", "1 2", "{\"a\":1}x", "\"\\u12\"", "nul"}) {
    EXPECT_FALSE(ParseJson(text).has_value()) << text;
  }
  EXPECT_FALSE(ParseJson(std::string(100000, '[')).has_value());
}

}  // namespace
}  // namespace live
