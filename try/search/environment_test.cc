#include "try/search/environment.h"

#include <gtest/gtest.h>

#include <cstdlib>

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
