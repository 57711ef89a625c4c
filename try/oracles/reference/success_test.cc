#include "try/oracles/reference/success.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "google/protobuf/text_format.h"
#include "try/oracles/reference/outcome.h"

namespace try_ {
namespace success_test {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

constexpr char kReady[] = " conditions {type: 'Ready' status: 'True'} ";
constexpr char kAchieved[] = " met {kind: 'App' is_achieved: true} ";

std::string Given(const std::string& kind, const std::string& name, const std::string& fields) {
  return absl::StrCat("objects {is_given: true kind: '", kind, "' name: '", name, "' uid: '", name,
                      "' ", fields, "} ");
}

std::string App(const std::string& fields, const std::string& name = "a") {
  return Given("App", name, "is_custom: true " + fields);
}

std::string Status(const std::string& json) { return " status: '" + json + "' "; }

std::string View(int step, const std::string& fields) {
  return absl::StrCat("views {step: ", step, " ", fields, "} ");
}

// Returns a converged run. `writes` are the controller's changes, in text format.
RunRecord RunWith(const std::string& views,
                  const std::vector<std::string>& writes = {"kind: 'App' name: 'a'"}) {
  using google::protobuf::TextFormat;
  RunRecord run = {.end = RunRecord::End::kConverged};
  EXPECT_TRUE(TextFormat::ParseFromString(views, &run.observations)) << views;
  for (const std::string& write : writes)
    EXPECT_TRUE(TextFormat::ParseFromString("changed: true " + write, &run.writes.emplace_back()));
  return run;
}

std::vector<std::string> Missing(const RunRecord& run) { return MissingEvidence(SuccessOf(run)); }

TEST(SuccessTest, OnlyAStandardConditionIsEvidence) {
  for (const std::string type : {"Ready", "Available", "Succeeded", "Complete", "Healthy"}) {
    const RunRecord run = RunWith(View(0, App("conditions {status: 'True' type: '" + type + "'}")));
    EXPECT_EQ(SuccessOf(run).IsProven(), type != "Healthy") << type;
  }
  EXPECT_THAT(Missing(RunWith(View(0, App(Status(R"({"run": {"state": "FAILED"}, "n": 1})"))))),
              ElementsAre("App a ended with  status.run.state: FAILED"));
  EXPECT_THAT(Missing(RunWith(View(0, ""))), ElementsAre(HasSubstr("No resource")));
}

TEST(SuccessTest, AConditionIsNoEvidenceIfAPodOrJobHasFailed) {
  const auto job = [](const std::string& type, const std::string& owner = "owner_uids: 'a'") {
    return absl::StrCat("objects {kind: 'Job' name: 'j' uid: 'j' ", owner, " conditions {type: '",
                        type, "' status: 'True'}} ");
  };
  const auto missing = [](const std::string& more) {
    return Missing(RunWith(View(0, App(kReady) + more)));
  };
  const std::string pod =
      "objects {kind: 'Pod' name: 'p' owner_uids: 'j' obstacle {kind: POD_FAILED exit_code: 3}} ";
  EXPECT_THAT(missing(job("Failed")),
              ElementsAre("App a ended with  Ready=True; Job/j has Failed=True"));
  EXPECT_THAT(missing(job("Failed", "")), SizeIs(1));
  EXPECT_THAT(missing(pod + job("Suspended")), ElementsAre(HasSubstr("Pod/p exited with code 3")));
  EXPECT_THAT(missing(pod + job("Complete")), IsEmpty());
  EXPECT_THAT(missing(job("Failed", "is_given: true")), IsEmpty());
  EXPECT_THAT(missing(job("Failed") + kAchieved), IsEmpty());
}

TEST(SuccessTest, TheOutcomeShowsWhatWouldBeConfirmed) {
  EXPECT_THAT(Missing(RunWith(View(0, App("")), {"kind: 'App' name: 'a'",
                                                 "verb: 'create' kind: 'Namespace' name: 'a'"})),
              ElementsAre("App a ended with  no status, created Namespace a"));
}

TEST(SuccessTest, EachGenerationNeedsEvidence) {
  const std::vector<std::string> writes = {"kind: 'App' name: 'a'", "step: 1", "step: 2"};
  const auto run_with = [&](const std::string& second, const std::string& last = "") {
    return RunWith(View(0, App(absl::StrCat("generation: 1", kReady))) +
                       View(1, App("generation: 2" + second)) +
                       View(2, App(absl::StrCat("generation: 3", kReady)) + last),
                   writes);
  };
  EXPECT_THAT(Missing(run_with(kReady)), IsEmpty());
  EXPECT_THAT(Missing(run_with(" conditions {type: 'Ready' status: 'False'}")),
              ElementsAre("App a ended step 1 with  Ready=False"));
  EXPECT_THAT(Missing(run_with("", kAchieved)), IsEmpty());
  // It may wait for an object of a later step.
  EXPECT_THAT(Missing(RunWith(View(0, App("")) + View(1, App(kReady)))), IsEmpty());
}

TEST(SuccessTest, NothingFromAnEarlierSpecIsEvidence) {
  const std::string first = App(absl::StrCat("generation: 1", kReady));
  const Success ignored =
      SuccessOf(RunWith(View(0, first) + View(1, App(absl::StrCat("generation: 2", kReady)))));
  EXPECT_THAT(MissingEvidence(ignored), ElementsAre(HasSubstr("changed nothing after step 1")));
  EXPECT_THAT(ignored.ignored_steps, ElementsAre(1));
  EXPECT_THAT(Missing(RunWith(View(0, first + kAchieved) + View(1, App("generation: 2")))),
              SizeIs(1));
}

TEST(SuccessTest, ADeletedResourceNeedsEvidenceBeforeItsDeletion) {
  const std::string gone = View(1, "follows_deletion: true");
  EXPECT_THAT(Missing(RunWith(View(0, App(kReady)) + gone)), IsEmpty());
  EXPECT_THAT(Missing(RunWith(View(0, App("")) + gone)),
              ElementsAre("App a ended with  no status"));
}

TEST(SuccessTest, AnExpectationMustBeAchievedAndAboutTheSample) {
  EXPECT_THAT(Missing(RunWith(View(0, App("") + "met {text: 'true'}"))),
              ElementsAre(HasSubstr("App a"), "expect 'true' also holds without a controller"));
  const std::string both = App("") + Given("Backup", "b", "is_custom: true");
  const std::vector<std::string> writes = {"kind: 'App' name: 'a'", "kind: 'Backup' name: 'b'"};
  EXPECT_THAT(Missing(RunWith(View(0, both + kAchieved), writes)),
              ElementsAre(HasSubstr("Backup")));
  EXPECT_THAT(Missing(RunWith(View(0, both + "met {kind: 'Job' is_achieved: true}"), writes)),
              IsEmpty());
}

TEST(SuccessTest, AnUntouchedSampleIsAProblemDespiteAnyEvidence) {
  const auto untouched = [](const std::string& views, const std::string& write) {
    return SuccessOf(RunWith(views, {write})).untouched;
  };
  const std::string child = "objects {kind: 'Job' name: 'j' owner_uids: 'a'}";
  EXPECT_THAT(untouched(View(0, App(kReady) + kAchieved), "kind: 'Job' name: 'j'"), SizeIs(1));
  EXPECT_THAT(untouched(View(0, App("") + child), "kind: 'Job' name: 'j'"), IsEmpty());
  EXPECT_THAT(untouched(View(0, "") + View(1, App("")), "step: 1"), IsEmpty());
  EXPECT_THAT(untouched(View(0, "") + View(1, App("")), "step: 1 periodic: true"), SizeIs(1));
  const std::string write = "kind: 'App' name: 'a'";
  EXPECT_THAT(untouched(View(0, App("") + App("", "b")), write), SizeIs(1));
  EXPECT_THAT(untouched(View(0, App(R"(spec: '{"class": "b"}')") + App("", "b")), write),
              IsEmpty());
}

TEST(SuccessTest, AConditionOfTheSimulatedClusterIsNoEvidence) {
  const std::string view = View(0, Given("Deployment", "d", kReady));
  EXPECT_THAT(Missing(RunWith(view, {"kind: 'Deployment' name: 'd'"})),
              ElementsAre(HasSubstr("did not write that condition")));
  EXPECT_THAT(Missing(RunWith(view, {"kind: 'Deployment' name: 'd' subresource: 'status'"})),
              IsEmpty());
  EXPECT_THAT(Missing(RunWith(view, {"kind: 'Secret'"})), SizeIs(1));
}

TEST(SuccessTest, ASampleThatOutlivesADeletionMustKeepItsSuccess) {
  const auto missing = [](const std::string& end) {
    return Missing(
        RunWith(View(0, App(kReady) + kAchieved) + View(1, "follows_deletion: true " + end)));
  };
  const std::string unready = App("conditions {type: 'Ready' status: 'False'}");
  EXPECT_THAT(missing(App(kReady)), IsEmpty());
  EXPECT_THAT(missing(unready), ElementsAre(HasSubstr("ended with  Ready=False")));
  EXPECT_THAT(missing(unready + kAchieved), IsEmpty());
}

TEST(SuccessTest, AnExpectationIsEvidenceOnlyIfItFailsWithoutTheController) {
  const RunRecord run = RunWith(View(0, App("") + kAchieved));
  EXPECT_FALSE(SuccessOf(run, run).IsProven());
  EXPECT_TRUE(SuccessOf(run, RunWith(View(0, App("")))).IsProven());
}

TEST(SuccessTest, VerifyIsEvidenceOnlyIfItFailsWithoutTheController) {
  const RunRecord passes = RunWith(View(0, App("")));
  RunRecord fails = passes;
  fails.converged.emplace_back().set_verify_failure("connection refused");
  EXPECT_TRUE(SuccessOf(passes, fails).IsProven());
  EXPECT_FALSE(SuccessOf(passes, passes).IsProven());
  EXPECT_FALSE(SuccessOf(fails, fails).IsProven());
}

TEST(SuccessTest, ATemplateWithoutAStatusNeedsNoEvidence) {
  const auto missing = [](const std::string& app, const std::string& of_template) {
    return Missing(
        RunWith(View(0, App(app) + Given("Template", "t", "is_custom: true" + of_template)),
                {"kind: 'App' name: 'a'", "kind: 'Template' name: 't'"}));
  };
  const std::string names_it = R"(spec: '{"template": "t"}')";
  EXPECT_THAT(missing(names_it + kReady, ""), IsEmpty());
  EXPECT_THAT(missing(names_it, ""), ElementsAre(HasSubstr("App a")));
  EXPECT_THAT(missing(kReady, " cannot_have_status: true"), IsEmpty());
  EXPECT_THAT(missing(Status(R"({"member": "t"})") + kReady, ""), SizeIs(1));
  EXPECT_THAT(missing(kReady, ""), ElementsAre(HasSubstr("Template t")));
  EXPECT_THAT(missing(names_it + kReady, Status(R"({"phase": "Invalid"})")),
              ElementsAre(HasSubstr("Template t")));
}

TEST(SuccessTest, TheObjectThatTheStepsChangeIsNotAuxiliary) {
  const std::string pool =
      Given("Pool", "p", absl::StrCat(R"(is_custom: true spec: '["a"]')", kReady));
  EXPECT_THAT(
      Missing(RunWith(View(0, pool + App("generation: 1")) + View(1, pool + App("generation: 2")),
                      {"kind: 'App' name: 'a'", "kind: 'Pool' name: 'p'"})),
      ElementsAre(HasSubstr("App a")));
}

// Returns a run that deletes an App and creates it again. `old_view` has the expectations before
// that.
RunRecord Recreation(const std::string& old_app, const std::string& old_view,
                     const std::string& app) {
  return RunWith(
      View(0, "objects {is_given: true is_custom: true kind: 'App' name: 'a' uid: 'old' " +
                  old_app + "} " + old_view) +
      View(1, "follows_deletion: true") + View(2, App(app) + kAchieved));
}

TEST(SuccessTest, RecreatingASampleHidesNoFailure) {
  const std::string unmet = "final_expectations {invariant: 'runs' holds: false object: 'App/a'}";
  EXPECT_THAT(Missing(Recreation(Status(R"({"phase": "Failed"})"), unmet, "")),
              ElementsAre(HasSubstr("Failed; expect 'runs' is false before its deletion")));
  EXPECT_THAT(Missing(Recreation("", "final_expectations {holds: true}", "")), IsEmpty());
  EXPECT_THAT(Missing(Recreation("", unmet + kAchieved, "")), IsEmpty()) << "an `expect` step";
  EXPECT_THAT(Missing(Recreation("spec: 'other'", unmet, "")), IsEmpty()) << "another spec";
  const RunRecord as_given = RunWith(View(0, App("")) + View(2, App("")));
  EXPECT_FALSE(SuccessOf(Recreation("spec: 'id 1'", unmet, "spec: 'id 2'"), as_given).IsProven())
      << "only the controller has made the specs differ";
}

TEST(OutcomeTest, ContradictingStatesCannotBeConfirmed) {
  const RunRecord run = Recreation(Status(R"({"phase": "Failed", "size": 1})"), "",
                                   Status(R"({"phase": "Running", "size": 1})"));
  EXPECT_THAT(ExpectationsOf({ObjectNamed("App", "", "a")}, {&run}), IsEmpty());
}

TEST(OutcomeTest, ExpectsOnlyWhatAlsoHoldsBeforeARecreation) {
  const RunRecord run = Recreation(Status(R"({"up": true, "last": "Scaled"})"), "",
                                   Status(R"({"up": true, "last": "Created"})"));
  EXPECT_THAT(ExpectationsOf({ObjectNamed("App", "", "a")}, {&run}),
              ElementsAre("App: object.status.up == true"));
}

std::vector<std::string> Proposed(const std::vector<std::string>& views) {
  std::vector<RunRecord> runs;
  for (const std::string& view : views) runs.push_back(RunWith(View(0, view)));
  std::vector<const RunRecord*> pointers;
  for (const RunRecord& run : runs) pointers.push_back(&run);
  return ExpectationsOf({ObjectNamed("App", "", "a")}, pointers);
}

TEST(OutcomeTest, SamplesOfOneKindShareWhatTheyHaveInCommon) {
  const RunRecord run = RunWith(View(
      0, App(Status(R"({"on": true, "role": "main"})")) + App(Status(R"({"on": true})"), "b")));
  EXPECT_THAT(ExpectationsOf({ObjectNamed("App", "", "a"), ObjectNamed("App", "", "b")}, {&run}),
              ElementsAre("App: object.status.on == true",
                          R"(App: object.metadata.name != "a" || object.status.role == "main")"));
}

TEST(OutcomeTest, ExpectsTheWordsThatNoSeedChanges) {
  const auto in_zone = [](const std::string& zone) {
    return App("generation: 2" + Status(R"({"stage": "In sync", "up": true, "ip": "10.0.0.1",)"
                                        R"( "job": "a-run", "size": 3, "observedGeneration": 2,)"
                                        R"( "zone": ")" +
                                        zone + "\"}"));
  };
  EXPECT_THAT(
      Proposed({in_zone("east"), in_zone("west")}),
      ElementsAre(R"(App: object.status.stage == "In sync")", "App: object.status.up == true",
                  "App: object.status.observedGeneration == object.metadata.generation"));
}

TEST(OutcomeTest, WithoutWordsItExpectsOtherValuesAndChildren) {
  EXPECT_THAT(Proposed({App(Status(R"({"ip": "10.0.0.1", "size": 3, "errors": 0})")) +
                        "objects {kind: 'Job' owner_uids: 'a'" + kReady + "}"}),
              ElementsAre("App: has(object.status.ip)", "App: object.status.size > 0",
                          testing::ContainsRegex(R"(o.kind == "Job".*c.type == "Ready")")));
  EXPECT_THAT(Proposed({App("")}), IsEmpty());
}

TEST(OutcomeTest, AWordOfTheSpecIsNotEnough) {
  EXPECT_THAT(
      Proposed({App(R"(spec: '{"mode": "fast"}')" + Status(R"({"mode": "fast", "up": 3})"))}),
      ElementsAre("App: object.status.mode == object.spec.mode", "App: object.status.up > 0"));
}

TEST(OutcomeTest, AWordHidesNoMessage) {
  EXPECT_THAT(Missing(RunWith(View(0, App(Status(R"({"role": "main", "last": "error: no db"})"))))),
              ElementsAre("App a ended with  status.role: main, status.last: error: no db"));
}

TEST(OutcomeTest, NamesTheSampleIfItsKindHasOthers) {
  EXPECT_THAT(Proposed({App(Status(R"({"up": true})")) + App("", "b")}),
              ElementsAre(R"(App: object.metadata.name != "a" || object.status.up == true)"));
}

}  // namespace success_test
}  // namespace try_
