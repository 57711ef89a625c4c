#include "reports/render/timeline.h"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/match.h"

namespace reports {
namespace {

void SetStep(const std::string& label, engine::TimelineStep& step) {
  step.set_who("user");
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

TEST(ShortTimelineTextTest, KeepsEveryFaultAndRoleOfALongRun) {
  engine::Timeline timeline;
  for (int at = 0; at < 40; ++at) timeline.add_steps()->set_does("time passes");
  timeline.mutable_steps(1)->add_faults("the manager crashes");
  for (int at = 5; at < 40; ++at) timeline.mutable_steps(at)->add_violations()->set_text("a sign");
  timeline.mutable_steps(5)->mutable_violations(0)->set_role(engine::PropertyViolation::FIRST_SIGN);
  engine::PropertyViolation& harm = *timeline.mutable_steps(39)->add_violations();
  harm.set_text("a harm");
  harm.set_role(engine::PropertyViolation::REPORTED);

  const std::string text = ShortTimelineText(timeline);
  EXPECT_EQ(text.substr(0, text.find("     33")),
            "   step  what happens\n"
            "      0  time passes\n"
            "      1  time passes\n"
            "         FAULT  the manager crashes\n"
            "    2-4  (see the replay)\n"
            "      5  time passes\n"
            "         FIRST SIGN  a sign\n"
            "   6-31  (see the replay)\n"
            "     32  time passes\n");
  EXPECT_TRUE(absl::EndsWith(text, "     39  time passes\n         VIOLATION  a harm\n")) << text;
}

TEST(ShortTimelineTextTest, SaysWhatARestartedManagerWouldDo) {
  engine::Timeline timeline;
  ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(R"(
      steps {
        does: "a user deletes the Job"
        violations { property: "p" text: "a harm" event: -1 after_restart: true role: REPORTED }
        next { events { kind: REQUEST does: "creates the Job" writes: "job-created" }
               violations { property: "p" } }
      })",
                                                            &timeline));
  EXPECT_EQ(ShortTimelineText(timeline),
            "   step  what happens\n"
            "      0  a user deletes the Job\n"
            "         if the manager restarts here, it creates the Job\n"
            "         VIOLATION  a harm\n");
}

}  // namespace
}  // namespace reports
