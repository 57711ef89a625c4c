#include "try/oracles/json.h"

#include <gtest/gtest.h>

namespace try_ {
namespace {

TEST(JsonTest, PrintsSortedKeysAndExactIntegers) {
  EXPECT_EQ(PrintJson(*ParseJson(R"({"b": 9007199254740993, "a": null})")),
            R"({"a":null,"b":9007199254740993})");
}

TEST(JsonTest, ToleratesUnexpectedTypes) {
  const Json object = *ParseJson(R"({"list": [1], "number": 7})");
  EXPECT_EQ(StringField(object, "number"), "");
}

TEST(JsonTest, RejectsMalformedInput) {
  for (const char* text :
       {"", "{", "[1,]", "{\"a\"}", "\"open", "1 2", "{\"a\":1}x", "\"\\u12\"", "nul"}) {
    EXPECT_FALSE(ParseJson(text).has_value()) << text;
  }
  EXPECT_FALSE(ParseJson(std::string(100000, '[')).has_value());
}

}  // namespace
}  // namespace try_
