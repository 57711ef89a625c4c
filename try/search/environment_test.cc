#include "try/search/environment.h"

#include <gtest/gtest.h>

#include <cstdlib>

#include "absl/strings/escaping.h"

namespace try_ {
namespace {

TEST(TryEnvironmentTest, RedactsOnlyInheritedValues) {
  setenv("TEST_KEY", "very\"secret-value", 1);
  setenv("TEST_SHORT", "default", 1);
  const Environment environment({"TEST_KEY", "TEST_SHORT", "TEST_UNSET", "GIVEN=a=public-value"});
  EXPECT_EQ(environment.variables().size(), 3u);
  EXPECT_EQ(environment.variables().at("GIVEN"), "a=public-value");
  EXPECT_EQ(environment.Redact(R"(very"secret-value very\"secret-value very"secr...)"),
            "${TEST_KEY} ${TEST_KEY} ${TEST_KEY}...");
  EXPECT_EQ(environment.Redact("dmVyeSJzZWNyZXQtdmFsdWU="), "${TEST_KEY}");
  EXPECT_EQ(environment.Redact("default a=public-value"), "default a=public-value");
  EXPECT_EQ(environment.Expand("${TEST_KEY}"), "very\"secret-value");
}

TEST(TryEnvironmentTest, HidesAShortValueOnlyAsAWordOfALoggedError) {
  const std::string error = "login as u:pw7@db failed for pw77 and very-long-value";
  Environment environment({});
  environment.Hide("pw7\n", "<redacted>");
  environment.Hide("very-long-value", "<redacted>");
  environment.HideShortValuesIn(error);
  EXPECT_EQ(environment.Redact("pw7 logs: " + error),
            "pw7 logs: login as u:<redacted>@db failed for pw77 and <redacted>");
  EXPECT_EQ(environment.Redact("login as u:pw7@d...").find("pw7@"), std::string::npos);
}

TEST(TryEnvironmentTest, RedactsAValueWhoseStartIsCutOff) {
  Environment environment({});
  environment.Hide("correct-horse-battery-staple", "<redacted>");
  EXPECT_EQ(environment.Redact("...battery-staple, ...horse-battery... battery-staple"),
            "...<redacted>, ...<redacted>... battery-staple");
}

TEST(TryEnvironmentTest, RedactsTheDigestOfAnyDatabasePassword) {
  EXPECT_EQ(Environment({}).Redact("sha256:30c952fab122 password-digest:30c952fab122"),
            "sha256:30c952fab122 password-digest:<redacted>");
}

TEST(TryEnvironmentTest, RedactsAValueInARowOfATable) {
  Environment environment({});
  environment.Hide("abc\"def[", "X");
  EXPECT_EQ(environment.Redact(R"(abc\\\"def[ abc\"def%5B 616263226465665b)"), "X X X");
}

TEST(TryEnvironmentTest, RedactsAValueWhicheverOfItsBytesAUrlEscapes) {
  Environment environment({});
  environment.Hide("@r8 uN3/fYq+6Hd!x", "X");
  for (const std::string form : {"%40r8%20uN3%2FfYq%2B6Hd%21x", "%40r8%20uN3/fYq%2B6Hd%21x",
                                 "%40r8+uN3%2ffYq%2b6Hd!x", "@r8%20uN3/fYq+6Hd!x"})
    EXPECT_EQ(environment.Redact("db://app:" + form + "@db"), "db://app:X@db") << form;
  EXPECT_EQ(environment.Redact("%40r8%20uN3/fYq%2..."), "X%2...");
  EXPECT_EQ(environment.Redact("%40r8%20uN3/other"), "%40r8%20uN3/other");
}

TEST(TryEnvironmentTest, RedactsAllDigitsOfABase64TextThatContainsAValue) {
  Environment environment({});
  environment.Hide("hP4yDk9sWa2xLe7U", "X");
  for (const std::string user : {"deploy:", "operate:"}) {
    const std::string header = "Basic " + absl::Base64Escape(user + "hP4yDk9sWa2xLe7U") + ", a";
    EXPECT_EQ(environment.Redact(header), "Basic X, a") << user;
  }
  EXPECT_EQ(environment.Redact("Basic ZGVwbG95OmhQ"), "Basic ZGVwbG95OmhQ");
}

TEST(TryEnvironmentTest, RedactsJsonWrittenByGo) {
  setenv("TEST_URL", "db?user=a&password=<b>", 1);
  EXPECT_EQ(Environment({"TEST_URL"}).Redact("db?user=a\\u0026password=\\u003cb\\u003e"),
            "${TEST_URL}");
}

TEST(TryEnvironmentTest, RedactsJsonWrittenByPython) {
  setenv("TEST_PASSWORD", "p\u00e4ss\U0001F511word", 1);
  EXPECT_EQ(Environment({"TEST_PASSWORD"}).Redact(R"(p\u00e4ss\ud83d\udd11word)"),
            "${TEST_PASSWORD}");
}

}  // namespace
}  // namespace try_
