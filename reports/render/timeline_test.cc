#include "reports/render/timeline.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/match.h"

namespace reports {
namespace {

void SetStep(const std::string& label, engine::TimelineStep& step) {
  step.set_who("person");
  step.set_step(label);
}

TEST(TimelineTextTest, TheStepsOfALongHangKeepTheirNumbers) {
  engine::Timeline timeline;
  SetStep("suspend schema/a", *timeline.add_steps());
  engine::Cycle& hang = *timeline.mutable_cycle();
  hang.set_property("recovery-ends");
  hang.set_steps_skipped(700);
  SetStep("resume schema/a", *hang.add_stem());

  const std::string text = TimelineText(timeline);
  for (const char* part : {"(700 steps: not shown)", " 701 ", "deadlock: "})
    EXPECT_TRUE(absl::StrContains(text, part)) << part << " is not in\n" << text;
}

}  // namespace
}  // namespace reports
