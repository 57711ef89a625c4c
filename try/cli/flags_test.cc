// Tests of command-line parsing and help.

#include "try/cli/flags.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_split.h"

namespace cli::try_program {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

absl::StatusOr<Invocation> Parse(const std::string& line) {
  return ParseCommandLine(absl::StrSplit(line, ' ', absl::SkipEmpty()));
}

template <class Options>
Options ParseAs(const std::string& line) {
  return std::get<Options>(Parse(line).value());
}

TEST(TryFlagsTest, TryFillsTheCampaignAndLeavesTheControllersFlags) {
  const auto options = ParseAs<try_::TryOptions>(
      "try --focus [1,2]==[x] --apply=a --focus y --horizon 1m30s --thorough -- manager --help --");
  EXPECT_EQ(options.flags.ShortDebugString(),
            R"(apply: "a" thorough: true focus: "[1,2]==[x]" focus: "y" horizon: "1m30s")");
  EXPECT_THAT(options.command, ElementsAre("manager", "--help", "--"));
}

TEST(TryFlagsTest, ExampleTakesAnOptionalValue) {
  EXPECT_EQ(ParseAs<try_::TryOptions>("try --example --thorough").example, "buggy");
  EXPECT_EQ(ParseAs<try_::TryOptions>("try --example fixed").example, "fixed");
}

TEST(TryFlagsTest, ExplainsInvalidInput) {
  const std::pair<const char*, const char*> cases[] = {
      {"try manager", "after --"},
      {"try --example -- manager", "either"},
      {"try --env =x -- manager", "NAME=VALUE"},
      {"try --env KUBECONFIG -- manager", "reserved"},
      {"try --horizon 1m --horizon 2m -- manager", "--horizon"},
      {"try --app-stub=x -- manager", "app-stub is a key of stopgap.yaml"},
      {"try --shard 1/2 --accept later", "excludes"},
      {"try --swarm 5 --max-runs 5", "excludes"},
      {"try --horizon 0s -- manager", "from 1s"},
      {"record name", "expected a client"},
  };
  for (const auto& [line, message] : cases) {
    EXPECT_THAT(std::string(Parse(line).status().message()), HasSubstr(message)) << line;
  }
}

TEST(TryFlagsTest, AMissingValueDoesNotConsumeTheNextArgument) {
  EXPECT_THAT(std::string(Parse("try --focus --apply=a -- manager").status().message()),
              HasSubstr("expected a value"));
  EXPECT_THAT(ParseAs<try_::TryOptions>("try --focus=--id= -- manager --name=").flags.focus(),
              ElementsAre("--id="));
}

}  // namespace
}  // namespace cli::try_program
