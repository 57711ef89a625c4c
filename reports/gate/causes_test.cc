#include "reports/gate/causes.h"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace reports {
namespace {

TEST(CauseOfTest, NamesTheFirstSignAndTheWriteBeforeTheCrash) {
  constexpr char kTimeline[] = R"(
      steps {
        events { kind: REQUEST writes: "undeclared" source: "receipt.cc:1" }
        faults: "the manager crashes"
      }
      steps {
        events { kind: REQUEST writes: "claim-discarded" source: "discard.cc:2" }
        violations { property: "every-verdict-is-sound" text: "the sign" event: 0 }
        violations { property: "no-run-is-forgotten" text: "the harm" event: 0 }
      })";
  engine::Timeline timeline;
  ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(kTimeline, &timeline));

  const CauseReport cause = CauseOf("no-run-is-forgotten", "the harm", timeline);
  std::vector<std::string> sources;
  for (const PlaceReport& place : cause.where()) sources.push_back(place.source());
  EXPECT_EQ(sources, (std::vector<std::string>{"discard.cc:2", "receipt.cc:1"}));
}

TEST(CauseOfTest, OnlyAnOpenApplyHasSqlThatMayBeStopped) {
  const auto may_stop_sql = [](const std::string& facts_of_first_step) {
    engine::Timeline timeline;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(
        "stored { of: 'claim' is: 'Apply, its Job is recorded' } steps {" + facts_of_first_step +
            "} steps { violations { property: 'writes-match-their-sources' event: -1 } }",
        &timeline));
    return CauseOf("writes-match-their-sources", "wrong", timeline).risk().contains("running SQL");
  };
  EXPECT_TRUE(may_stop_sql(""));
  EXPECT_TRUE(may_stop_sql("stored { of: 'claim' } stored { of: 'proof' is: 'pending' }"));
  EXPECT_FALSE(may_stop_sql("stored { of: 'claim' }"));
  EXPECT_FALSE(may_stop_sql("stored { of: 'claim' is: 'Plan, nothing dispatched' }"));
}

}  // namespace
}  // namespace reports
