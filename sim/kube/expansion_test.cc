#include "sim/kube/expansion.h"

#include <string>

#include "gtest/gtest.h"
#include "lifecycle/api/names.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

std::string Expanded(absl::string_view text) {
  static const std::string& value = *new std::string("value");
  return Expand(text, [](absl::string_view name) { return name == "NAME" ? &value : nullptr; });
}

TEST(ExpansionTest, MatchesTheKubelet) {
  const std::pair<const char*, const char*> cases[] = {
      {"", ""},
      {"plain", "plain"},
      {"$(NAME)", "value"},
      {"a$(NAME)b$(NAME)", "avaluebvalue"},
      {"$$(NAME)", "$(NAME)"},
      {"$$$(NAME)", "$value"},
      {"$$$$", "$$"},
      {"$(OTHER)", "$(OTHER)"},
      {"$(NAME", "$(NAME"},
      {"$()", "$()"},
      {"$NAME", "$NAME"},
      {"cost: 5$", "cost: 5$"},
      {"$(NAME)$", "value$"},
  };
  for (const auto& [text, expected] : cases) EXPECT_EQ(Expanded(text), expected) << text;
}

TEST(ExpansionTest, ResolvesOnlyEarlierVariables) {
  api::Container container;
  const auto add = [&](const char* name, const char* value) {
    container.add_env()->set_name(name);
    container.mutable_env(container.env_size() - 1)->set_value(value);
  };
  add("A", "1");
  add("B", "$(A)$(C)");
  add("C", "3");
  container.add_args("--b=$(B)");
  const api::Container started = AsStarted(container);
  EXPECT_EQ(started.env(1).value(), "1$(C)");
  EXPECT_EQ(started.args(0), "--b=1$(C)");
  EXPECT_TRUE(HoldsReferences(container));
  EXPECT_FALSE(HoldsReferences(api::Container()));
}

}  // namespace
}  // namespace sim
