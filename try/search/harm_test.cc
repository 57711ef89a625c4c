#include "try/search/harm.h"

#include <gtest/gtest.h>

#include <string>

#include "try/search/cause.h"

namespace try_ {
namespace {

class TitleTest : public testing::Test {
 protected:
  TitleTest() {
    run_.starts.emplace_back();
    protocol::ObjectView& app = *view_.add_objects();
    app.set_kind("App");
    app.set_is_custom(true);
  }

  static Difference Wrong(const std::string& kind, const std::string& field) {
    return {.object = ObjectNamed(kind, "", "a"), .field = field, .expected = "1", .found = "2"};
  }

  static Difference About(CheckKind check, const std::string& kind) {
    return {.kind = check, .object = ObjectNamed(kind, "", "a")};
  }

  Lead LeadAmong(const Differences& all) { return LeadOf(run_, all); }
  std::string Title(const Differences& all) { return TitleOf(all[LeadAmong(all).index]); }

  RunRecord run_;
  protocol::ClusterView& view_ = *run_.observations.add_views();
};

TEST_F(TitleTest, AMissingObjectComesBeforeAnExpectedStatus) {
  view_.add_unmet()->set_invariant("App: object.status.done == 1");
  EXPECT_EQ(Title({Wrong("App", "status.done"), About(CheckKind::kMissing, "Secret")}),
            "Missing Secret a");
  EXPECT_EQ(
      Title({About(CheckKind::kUnmetExpectation, "App"), About(CheckKind::kMissing, "Secret")}),
      "Missing Secret a");
}

TEST_F(TitleTest, ALeakComesBeforeAReplacedValue) {
  EXPECT_EQ(Title({About(CheckKind::kReplaced, "Secret"), About(CheckKind::kExtra, "Job")}),
            "Extra Job a");
}

TEST_F(TitleTest, ARevisionOrATimestampLeadsOnlyIfNothingElseDiffers) {
  Difference time = {
      .object = ObjectNamed("App", "", "a"), .field = "spec.since", .expected = R"("<time>")"};
  Difference revision = About(CheckKind::kDeleted, "ControllerRevision");
  Difference status = Wrong("Job", "status.ready");
  for (const Severity severity : {Severity::kError, Severity::kWarning}) {
    time.severity = revision.severity = status.severity = severity;
    EXPECT_EQ(Title({revision, time, status}), "Job a: status.ready is 2 instead of 1");
    EXPECT_EQ(Title({time}), "App a: spec.since is not set");
  }
}

TEST_F(TitleTest, ASurplusResourceComesBeforeAMissingChild) {
  EXPECT_EQ(Title({About(CheckKind::kMissing, "Service"), About(CheckKind::kExtra, "App")}),
            "Extra App a");
}

TEST_F(TitleTest, RepeatedWorkComesFirstUnlessItIsAWarning) {
  Differences all = {About(CheckKind::kExtra, "App"), About(CheckKind::kRepeated, "Job")};
  EXPECT_EQ(Title(all), "Job a was run more than once");
  all[1].severity = Severity::kWarning;
  EXPECT_EQ(Title(all), "Extra App a");
}

TEST_F(TitleTest, AFindingOnlyInAStatusIsListedLast) {
  EXPECT_LT(LeadAmong({Wrong("ConfigMap", "data.size")}).harm,
            LeadAmong({Wrong("App", "status.conditions[Ready].status")}).harm);
}

TEST_F(TitleTest, AmongStatusesTheEvidenceOfSuccessComesFirst) {
  const Differences all = {Wrong("Pod", "status.phase"), Wrong("App", "status.note"),
                           Wrong("App", "status.run.state"),
                           Wrong("App", "status.conditions[Synced]")};
  EXPECT_EQ(Title(all), "App a: status.note is 2 instead of 1");
  view_.add_final_expectations()->set_invariant("App: object.status.run.state == 1");
  EXPECT_EQ(Title(all), "App a: status.run.state is 2 instead of 1");
  view_.add_unmet()->set_invariant("App: object.status.note == 1");
  EXPECT_EQ(Title(all), "App a: status.note is 2 instead of 1");
  view_.add_unmet()->set_invariant("App: object.status.conditions.exists(c, c.type == 'Synced')");
  EXPECT_EQ(Title(all), "App a: Synced is 2 instead of 1");
}

TEST(HarmTest, TheKeyHasTheCheckTheKindAndTheFieldButNoNameOrValue) {
  const Difference one = {.object = ObjectNamed("App", "shop", "a"), .field = "status.phase"};
  Differences others(5, one);
  others[0].object.name = others[0].found = "b";
  others[1].kind = CheckKind::kReplaced;
  others[2].object.kind = "Job";
  others[3].field = "status.size";
  others[4].expectation = "object.status.size == 3";
  for (size_t i = 0; i < others.size(); ++i)
    EXPECT_EQ(HarmKeyOf(others[i]) == HarmKeyOf(one), i == 0) << i;
}

}  // namespace
}  // namespace try_
