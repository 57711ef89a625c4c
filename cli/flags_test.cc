// Tests of command-line parsing and help.

#include "cli/flags.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_split.h"
#include "base/version.h"

namespace cli {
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

TEST(FlagsTest, TryFillsTheCampaignAndLeavesTheControllersFlags) {
  const auto options = ParseAs<try_::TryOptions>(
      "try --focus [1,2]==[x] --apply=a --focus y --horizon 1m30s --thorough -- manager --help --");
  EXPECT_EQ(options.flags.ShortDebugString(),
            R"(apply: "a" thorough: true focus: "[1,2]==[x]" focus: "y" horizon: "1m30s")");
  EXPECT_THAT(options.command, ElementsAre("manager", "--help", "--"));
}

TEST(FlagsTest, ExampleTakesAnOptionalValue) {
  EXPECT_EQ(ParseAs<try_::TryOptions>("try --example --thorough").example, "buggy");
  EXPECT_EQ(ParseAs<try_::TryOptions>("try --example fixed").example, "fixed");
}

TEST(FlagsTest, ScenariosAreRepeatable) {
  EXPECT_THAT(
      ParseAs<gate::ReportOptions>("report coverage --scenario c --scenario=a").explore.scenarios,
      ElementsAre("c", "a"));
  EXPECT_THAT(ParseAs<gate::GateOptions>("gate a --quiet table").explore.scenarios,
              ElementsAre("a", "table"));
}

TEST(FlagsTest, ExplainsInvalidInput) {
  const std::pair<const char*, const char*> cases[] = {
      {"", "expected a command"},
      {"report", "coverage"},
      {"gates", "did you mean gate?"},
      {"gate --paralel 2", "did you mean --parallel?"},
      {"gate --parallel 1 --parallel 2", "--parallel"},
      {"gate --timeout 30", "such as 30s"},
      {"gate --json --quiet", "expected a value"},
      {"try manager", "after --"},
      {"try --example -- manager", "either"},
      {"try --env =x -- manager", "NAME=VALUE"},
      {"try --env KUBECONFIG -- manager", "reserved"},
      {"try --horizon 1m --horizon 2m -- manager", "--horizon"},
      {"try --app-stub=x -- manager", "app-stub is a key of stopgap.yaml"},
      {"try --shard 1/2 --accept later", "excludes"},
      {"package", "unknown command"},
      {"try --horizon 0s -- manager", "from 1s"},
      {"replay file --objects", "--step"},
      {"explain", "NAME is required"},
  };
  for (const auto& [line, message] : cases) {
    EXPECT_THAT(std::string(Parse(line).status().message()), HasSubstr(message)) << line;
  }
}

TEST(FlagsTest, AMissingValueDoesNotConsumeTheNextArgument) {
  for (const char* line :
       {"gate --junit= a b", "merge --junit= 1.json 2.json", "try --focus --apply=a -- manager"}) {
    EXPECT_THAT(std::string(Parse(line).status().message()), HasSubstr("expected a value")) << line;
  }
  EXPECT_THAT(ParseAs<try_::TryOptions>("try --focus=--id= -- manager --name=").flags.focus(),
              ElementsAre("--id="));
}

TEST(FlagsTest, HelpShowsDefaultsAndHidesDebuggingFlags) {
  const std::string help = ParseAs<HelpText>("gate --help").text;
  EXPECT_THAT(help, HasSubstr("(default: 2)"));
  EXPECT_THAT(help, testing::Not(HasSubstr("--no-memo")));
  EXPECT_TRUE(ParseAs<gate::GateOptions>("gate --no-memo").no_memo);
  EXPECT_THAT(ParseAs<HelpText>("--version").text, HasSubstr(base::kVersion));
}

}  // namespace
}  // namespace cli
