// Tests of command-line parsing and help.

#include "gate/cli/flags.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_split.h"
#include "base/version.h"

namespace cli::gate_program {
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

TEST(FlagsTest, ScenariosAreRepeatable) {
  EXPECT_THAT(ParseAs<gate::GateOptions>("gate a --quiet table").explore.scenarios,
              ElementsAre("a", "table"));
}

TEST(FlagsTest, ExplainsInvalidInput) {
  const std::pair<const char*, const char*> cases[] = {
      {"", "expected a command"},
      {"table --write --design older", "excludes"},
      {"gate --write-sizes schema-always", "excludes"},
      {"gate --quick --write", "`stopgap table --write` regenerates"},
      {"gates", "did you mean gate?"},
      {"gate --paralel 2", "did you mean --parallel?"},
      {"gate --parallel 1 --parallel 2", "--parallel"},
      {"gate --time-budget 30", "such as 30s"},
      {"gate --json --quiet", "expected a value"},
      {"package", "unknown command"},
      {"replay file --objects", "--step"},
      {"explain", "NAME is required"},
  };
  for (const auto& [line, message] : cases) {
    EXPECT_THAT(std::string(Parse(line).status().message()), HasSubstr(message)) << line;
  }
}

TEST(FlagsTest, AMissingValueDoesNotConsumeTheNextArgument) {
  for (const char* line : {"gate --junit= a b", "merge --junit= 1.json 2.json"}) {
    EXPECT_THAT(std::string(Parse(line).status().message()), HasSubstr("expected a value")) << line;
  }
}

TEST(FlagsTest, HelpShowsDefaultsAndHidesDebuggingFlags) {
  const std::string help = ParseAs<HelpText>("gate --help").text;
  EXPECT_THAT(help, HasSubstr("(default: one per available core)"));
  EXPECT_THAT(help, testing::Not(HasSubstr("--no-memo")));
  EXPECT_TRUE(ParseAs<gate::GateOptions>("gate --no-memo").no_memo);
  EXPECT_THAT(ParseAs<HelpText>("--version").text, HasSubstr(base::kVersion));
}

}  // namespace
}  // namespace cli::gate_program
