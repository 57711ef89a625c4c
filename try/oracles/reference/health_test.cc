#include "try/oracles/reference/health.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "google/protobuf/text_format.h"
#include "try/oracles/reference/errors.h"
#include "try/oracles/reference/readiness.h"
#include "try/oracles/reference/unreachable.h"

namespace try_ {
namespace health_test {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

// Returns a converged run with these observations in text format.
RunRecord Observed(const std::string& text) {
  RunRecord run = {.end = RunRecord::End::kConverged};
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &run.observations)) << text;
  return run;
}

std::vector<std::string> TextsOf(const Problems& problems) {
  std::vector<std::string> texts;
  for (const Problem& problem : problems) texts.push_back(problem.text);
  return texts;
}

std::vector<std::string> ProblemsOf(const RunRecord& run) {
  return TextsOf(HealthOf(run).problems);
}
std::vector<std::string> ProblemsOf(const std::string& text) { return ProblemsOf(Observed(text)); }

// Returns the fields of a streak with `count` occurrences that are `gap_ms` apart.
std::string StreakOf(int count, int64_t gap_ms, const std::string& more = "") {
  std::string text = absl::StrCat("{count: ", count, " ", more);
  for (int i = 0; i < count; ++i) absl::StrAppend(&text, " times_ns: ", i * gap_ms * 1'000'000);
  return text + "}";
}

bool IsLastingLine(const std::string& topic, const std::vector<std::string>& streaks) {
  std::string text = "logged_errors {first {topic: " + topic + "}";
  for (const std::string& streak : streaks) text += " streaks " + streak;
  return !ProblemsOf(text + "}").empty();
}

// `script` has a status code for each write, separated by spaces.
std::vector<std::string> ProblemsOfWrites(const std::string& verb, const std::string& kind,
                                          const std::string& script) {
  RunRecord run = Observed("");
  for (const absl::string_view code : absl::StrSplit(script, ' ')) {
    WriteRecord& write = run.writes.emplace_back();
    write.set_verb(verb);
    write.set_kind(kind);
    write.set_namespace_("shop");
    write.set_name(verb == "create" ? absl::StrCat("a-", run.writes.size()) : "a");
    write.set_generate_name("a-");
    write.set_code(std::stoi(std::string(code)));
    write.set_message("no");
  }
  return ProblemsOf(run);
}

std::string Is(const std::string& type, const std::string& status, const std::string& more = "") {
  return absl::StrCat(" conditions {type: '", type, "' status: '", status, "' ", more, "} ");
}

std::string App(const std::string& fields) {
  return "objects {uid: 'app' kind: 'App' namespace: 'shop' name: 'a' is_custom: true " + fields +
         "} ";
}

std::string View(const std::string& fields) { return "views {" + fields + "} "; }

std::string ViewAfterDeletion(const std::string& fields) {
  return View("follows_deletion: true " + fields);
}

bool IsUnready(const std::string& fields) { return !ProblemsOf(View(App(fields))).empty(); }

TEST(HealthTest, APanicIsAProblemEvenIfTheProcessSurvives) {
  EXPECT_THAT(ProblemsOf(""), IsEmpty());
  EXPECT_THAT(ProblemsOf("panics: 'panic:\\tnil'"),
              ElementsAre("the controller panicked: panic: nil"));
}

TEST(HealthTest, AnErrorCountsIfItIsRepeatedAndNoChangeFollows) {
  EXPECT_FALSE(IsLastingLine("OTHER", {StreakOf(2, 100)}));
  EXPECT_TRUE(IsLastingLine("OTHER", {"{count: 3 times_ns: 0}"}));
  EXPECT_TRUE(IsLastingLine("OTHER", {StreakOf(2, 100, "end: CHANGE"), StreakOf(1, 100)}));
  EXPECT_FALSE(IsLastingLine("OTHER", {StreakOf(3, 100, "end: CHANGE")}));
}

TEST(HealthTest, AnErrorThatHasStoppedOnlyWarnsUnlessSomethingElseHasFailed) {
  const auto only_warns = [](int64_t gap_ms, const std::string& more) {
    const RunRecord run = Observed("logged_errors {streaks " +
                                   StreakOf(3, gap_ms, "quiet_ns: 600000000000") + "} " + more);
    Health health = HealthOf(run);
    ExcuseStoppedErrors(run.observations, health);
    EXPECT_NE(health.problems.empty(), health.warnings.empty());
    return health.problems.empty();
  };
  EXPECT_TRUE(only_warns(1'000, ""));
  EXPECT_FALSE(only_warns(300'000, ""));
  for (const char* failure :
       {"unreachable {}", "failed_calls: 'a'", "unanswered_calls: 'a'", "panics: 'a'"})
    EXPECT_FALSE(only_warns(1'000, failure)) << failure;
}

TEST(HealthTest, TheSettingsForAnUnreachableServerFollowFromItsProtocol) {
  const auto settings_for = [](const std::string& fields) {
    return SettingsToReach(Observed("unreachable {" + fields + "}").observations.unreachable(0));
  };
  EXPECT_EQ(settings_for("host: 'db' port: 5432 protocol: POSTGRES is_secret: true"),
            "`postgres: {}` and `hosts: [HOST]`");
  EXPECT_EQ(settings_for("host: 'db' port: 6432 protocol: POSTGRES is_listed: true"),
            "`postgres: {port: 6432}`");
  EXPECT_EQ(settings_for("object: 'Pod a' port: 5432 protocol: HTTP"), "`rest-api: {port: 5432}`");
  EXPECT_EQ(settings_for("host: 'db' port: 3306"), "a `dependency` and `hosts: [db]`");
}

TEST(HealthTest, ADeletionDoesNotResolveAnError) {
  EXPECT_TRUE(IsLastingLine("OTHER", {StreakOf(3, 100, "end: DELETION")}));
  EXPECT_FALSE(
      IsLastingLine("OTHER", {StreakOf(2, 100, "end: DELETION"), StreakOf(1, 100, "end: CHANGE")}));
}

TEST(HealthTest, ARoutineErrorCountsOnlyInARetryLoop) {
  for (const char* topic : {"CONFLICT", "EXISTENCE"}) {
    EXPECT_TRUE(IsLastingLine(topic, {StreakOf(5, 60'000)}));
    EXPECT_FALSE(IsLastingLine(topic, {StreakOf(4, 100)}));
    EXPECT_FALSE(IsLastingLine(topic, {"{count: 9 times_ns: 0}"}));
    EXPECT_FALSE(IsLastingLine(topic, {StreakOf(5, 100, "end: CHANGE"), StreakOf(4, 100)}));
  }
}

TEST(HealthTest, AWorkingControllerMayProbeForAnApiWithEachResync) {
  const std::string works = "controller_has_worked: true";
  EXPECT_FALSE(IsLastingLine("UNSERVED_API", {StreakOf(9, 750, works)}));
  EXPECT_TRUE(IsLastingLine("UNSERVED_API", {StreakOf(5, 749, works)}));
  EXPECT_TRUE(IsLastingLine("UNSERVED_API", {StreakOf(5, 60'000)}));
  EXPECT_FALSE(IsLastingLine("UNSERVED_API", {StreakOf(4, 100)}));
  const std::string quick_retries = StreakOf(5, 100, works + " end: CHANGE");
  EXPECT_FALSE(IsLastingLine("UNSERVED_API", {quick_retries}));
  EXPECT_TRUE(IsLastingLine("UNSERVED_API", {quick_retries, StreakOf(1, 0, works)}));
}

TEST(HealthTest, ALongLineIsShortenedToItsCauseOrCutOff) {
  std::string long_line = "x";
  for (int i = 0; i < 400; ++i) long_line += "\u00e4";
  const auto problem_with = [&](const std::string& cause) {
    return ProblemsOf("logged_errors {first {cause: '" + cause + "' text: '" + long_line +
                      "'} streaks {count: 3}}")
        .at(0);
  };
  const std::string start = "the controller keeps logging an error: ";
  EXPECT_EQ(problem_with("no db"), start + "no db");
  EXPECT_EQ(problem_with(""), start + long_line.substr(0, 299) + "...");
}

TEST(HealthTest, AnUnservedApiCountsIfItIsWatchedOrListedInALoop) {
  const std::string api = "unserved_apis {resource: 'things' group_version: 'a.dev/v1' ";
  const std::string loop = api + "plain_lists " + StreakOf(5, 100) + "}";
  const auto is_reported = ElementsAre(
      "the controller needs an API that is not served (add its CRD to `crds`): things of a.dev/v1");
  EXPECT_THAT(ProblemsOf(api + "}"), is_reported);
  EXPECT_THAT(ProblemsOf(loop), is_reported);
  EXPECT_THAT(ProblemsOf(api + "} " + loop), is_reported);
  EXPECT_THAT(ProblemsOf(api + "plain_lists " + StreakOf(4, 100) + "}"), IsEmpty());
  EXPECT_THAT(ProblemsOf("failed_watch: 'no Thing'"), ElementsAre(HasSubstr("`crds`): no Thing")));
}

TEST(HealthTest, AnUnservedApiPrecedesTheErrorsThatFollowFromIt) {
  EXPECT_THAT(ProblemsOf("failed_watch: 'no Thing' logged_errors {streaks {count: 3}}"),
              ElementsAre(HasSubstr("no Thing"), HasSubstr("keeps logging")));
}

TEST(HealthTest, TheLastErrorOfAFailedControllerIsNotAProbe) {
  RunRecord run = Observed("last_error {text: 'no Thing' topic: UNSERVED_API}");
  EXPECT_THAT(ProblemsOf(run), IsEmpty());
  run.end = RunRecord::End::kExited;
  EXPECT_THAT(ProblemsOf(run), ElementsAre(HasSubstr("`crds`): no Thing")));
  run.observations.mutable_last_error()->set_topic(protocol::ErrorLine::OTHER);
  EXPECT_THAT(ProblemsOf(run), IsEmpty());
}

TEST(HealthTest, AWriteCountsIfItIsRejectedRepeatedlyAndNeverSucceeds) {
  EXPECT_THAT(ProblemsOfWrites("update", "Job", "403 409 403 0 403"),
              ElementsAre("the controller cannot update Job shop/a: no"));
  EXPECT_THAT(ProblemsOfWrites("update", "Job", "403 403 200 403"), IsEmpty());
  EXPECT_THAT(ProblemsOfWrites("update", "Job", "403 403 403 200"), IsEmpty());
  for (const char* routine : {"0 0 0", "404 404 404", "409 409 409", "429 429 429"})
    EXPECT_THAT(ProblemsOfWrites("update", "Job", routine), IsEmpty()) << routine;
  EXPECT_THAT(ProblemsOfWrites("create", "Job", "404 404 404"),
              ElementsAre("the controller cannot create Job shop/a-*: no"));
}

TEST(HealthTest, APodCountsIfItIsRejectedOnce) {
  EXPECT_THAT(ProblemsOfWrites("create", "Pod", "422"), SizeIs(1));
  EXPECT_THAT(ProblemsOfWrites("create", "Pod", "422 201"), IsEmpty());
  EXPECT_THAT(ProblemsOfWrites("create", "Job", "422"), IsEmpty());
}

TEST(HealthTest, TheBuiltInControllersMustNotBeBlocked) {
  const std::string write =
      " {actor: 'kubelet' verb: 'patch' kind: 'Pod' name: 'a' subresource: 'status' ";
  for (const char* field : {"blocked_writes", "blocked_writes_at_deletion"}) {
    EXPECT_THAT(ProblemsOf(field + write + "message: 'no'}"),
                ElementsAre("the kubelet cannot patch Pod a: no"));
  }
  EXPECT_THAT(ProblemsOf("blocked_writes" + write + "is_discarded: true}"),
              ElementsAre(HasSubstr("the kubelet's request to patch Pod a/status has no effect")));
}

TEST(HealthTest, ARefusedCleanupIsNoProblemAndHidesNone) {
  const std::string cleanups =
      "blocked_writes {actor: 'TTL controller' verb: 'delete' kind: 'Job' name: 'a'} "
      "blocked_writes {actor: 'garbage collector' verb: 'patch' kind: 'Secret' name: 'b'} ";
  EXPECT_THAT(ProblemsOf(cleanups), IsEmpty());
  EXPECT_THAT(ProblemsOf(cleanups + "blocked_writes {actor: 'job controller' verb: 'create' "
                                    "kind: 'Pod' name: 'c' message: 'no'}"),
              ElementsAre("the job controller cannot create Pod c: no"));
}

TEST(HealthTest, OnlyALastingRefusalIsAProblem) {
  const std::string refused =
      "refused_requests {request: 'get pods' first_ns: 1000000000 last_ns: ";
  EXPECT_THAT(LastingRefusals(Observed(refused + "59999999999}").observations), IsEmpty());
  const Problems problems = HealthOf(Observed(refused + "60000000000}")).problems;
  ASSERT_THAT(problems, SizeIs(1));
  EXPECT_EQ(problems[0].kind, Problem::Kind::kRefusal);
  EXPECT_EQ(problems[0].request, "get pods");
}

TEST(ReadinessTest, TheFirstConditionThatStatesReadinessDecides) {
  EXPECT_FALSE(IsUnready(""));
  EXPECT_FALSE(IsUnready(Is("Available", "False") + Is("Ready", "true")));
  EXPECT_FALSE(IsUnready(Is("Ready", "False") + Is("Complete", "True")));
  EXPECT_TRUE(IsUnready(Is("Ready", "Unknown") + Is("Available", "True")));
  EXPECT_TRUE(IsUnready(Is("Complete", "False")));
}

TEST(ReadinessTest, NoOtherNameMeansAnything) {
  EXPECT_FALSE(IsUnready(Is("Failed", "True") + Is("Synced", "False")));
  EXPECT_FALSE(IsUnready(R"(status: '{"phase": "Failed"}')"));
}

TEST(ReadinessTest, APodThatCannotStartIsAProblemEvenIfItsOwnerIsReady) {
  const std::string ready = App(Is("Ready", "True"));
  const std::string pod = "objects {uid: 'pod' kind: 'Pod' name: 'p' owner_uids: 'app' ";
  const std::string stuck = pod + "obstacle {kind: POD_NOT_STARTED message: 'no Secret'}}";
  EXPECT_THAT(ProblemsOf(View(ready + stuck)),
              ElementsAre("Pod/p of App/shop/a cannot start: no Secret"));
  EXPECT_THAT(ProblemsOf(View(ready + stuck) + View(ready)), SizeIs(1));
  EXPECT_THAT(ProblemsOf(View(ready + stuck) + View(ready + pod + "}")), IsEmpty());
  EXPECT_THAT(ProblemsOf(View(ready) + ViewAfterDeletion(ready + stuck)), IsEmpty());
  EXPECT_THAT(ProblemsOf(View(App(Is("Ready", "False")) + stuck)), SizeIs(1));
  EXPECT_THAT(ProblemsOf(View("objects {uid: 'j' kind: 'Job' obstacle {kind: POD_NOT_CREATED}}")),
              ElementsAre("Job cannot create a Pod"));
}

TEST(ReadinessTest, TheConditionMustBeCurrent) {
  const auto ready_for = [](const std::string& generation) {
    return View(App("generation: 2" + Is("Ready", "True", "observed_generation: " + generation)));
  };
  EXPECT_THAT(ProblemsOf(ready_for("0")), IsEmpty());
  EXPECT_THAT(ProblemsOf(ready_for("2")), IsEmpty());
  EXPECT_THAT(ProblemsOf(ready_for("1")),
              ElementsAre("App/shop/a did not become ready: Ready=True for generation 1 of 2"));
  EXPECT_TRUE(
      IsUnready(R"(generation: 2 status: '{"observedGeneration": 1}')" + Is("Ready", "True")));
}

TEST(ReadinessTest, TheLastStateBeforeAnyDeletionCounts) {
  const std::string ready = App(Is("Ready", "True")), unready = App(Is("Ready", "False"));
  EXPECT_THAT(ProblemsOf(View(unready) + View(ready)), IsEmpty());
  EXPECT_THAT(ProblemsOf(View(ready) + View(unready)), SizeIs(1));
  EXPECT_THAT(ProblemsOf(View(ready) + ViewAfterDeletion(unready)), IsEmpty());
  EXPECT_THAT(ProblemsOf(View(unready) + ViewAfterDeletion(unready)), SizeIs(1));
  EXPECT_THAT(ProblemsOf(View(unready) + ViewAfterDeletion("")),
              ElementsAre("App/shop/a (before its deletion) did not become ready: Ready=False"));
}

TEST(ReadinessTest, ADeletionMustFinish) {
  const std::string terminating = View(App("is_terminating: true finalizers: ['a', 'b']"));
  EXPECT_THAT(ProblemsOf(terminating),
              ElementsAre("App/shop/a is still terminating, with finalizers [a b]"));
  EXPECT_THAT(ProblemsOf(terminating + View("")), IsEmpty());
}

TEST(ReadinessTest, AnOwnerWithAReadyConditionSpeaksForItsParts) {
  const std::string part =
      "objects {uid: 'part' is_custom: true owner_uids: 'app'" + Is("Ready", "False") + "}";
  EXPECT_THAT(ProblemsOf(View(App(Is("Ready", "True")) + part)), IsEmpty());
  EXPECT_THAT(ProblemsOf(View(App(Is("Available", "True")) + part)), SizeIs(1));
}

TEST(ReadinessTest, TheCauseLeadsToTheDeepestStuckObject) {
  const auto explain = [](const std::string& pod, const std::string& more = "") {
    const std::string objects =
        App(Is("Ready", "False", "reason: 'Waiting'")) +
        "objects {uid: 'job' kind: 'Job' name: 'j' owner_uids: ['app', 'pod']} "
        "objects {uid: 'pod' kind: 'Pod' name: 'p' owner_uids: 'job' " +
        pod + "} ";
    const Health health = HealthOf(Observed(View(objects + more)));
    return WithCauseOrRemedy(health.problems.at(0), health);
  };
  const std::string unready = "App/shop/a did not become ready: Ready=False (Waiting); ";
  const std::string job = unready + "it owns Job/j, which ", pod = job + "owns Pod/p, which ";
  EXPECT_EQ(explain("obstacle {kind: POD_NOT_STARTED message: 'no Secret'}" + Is("Ready", "False")),
            pod + "cannot start: no Secret");
  EXPECT_EQ(explain("obstacle {kind: POD_FAILED exit_code: 3}"), pod + "exited with code 3");
  EXPECT_EQ(explain(Is("Ready", "False")), pod + "has Ready=False");
  EXPECT_EQ(
      explain("", "blocked_writes {verb: 'create' kind: 'Pod' message: 'no' owner_uids: 'job'}"),
      job + "cannot create a Pod: no");
  EXPECT_EQ(explain(Is("Ready", "True")),
            unready + "if that is intended, add a rule that matches {check: [unready], object: " +
                "[App shop/a]}");
}

TEST(ReadinessTest, AnUnreachableApplicationIsNamedInsteadOfARule) {
  const Health health =
      HealthOf(Observed(View(App(Is("Ready", "False"))) + "unreachable {port: 1 object: 'Pod a'}"));
  EXPECT_THAT(WithCauseOrRemedy(health.problems.at(0), health),
              HasSubstr("Ready=False; the controller could not reach port 1 of Pod a"));
}

TEST(ReadinessTest, ListsTheConditions) {
  EXPECT_THAT(
      HealthOf(Observed(View(App(Is("Ready", "True", "reason: 'A' message: 'b'"))))).conditions,
      ElementsAre("App/shop/a Ready=True (A: b)"));
}

TEST(ReadinessTest, AnExpectationMustHoldInTheLastViewOfItsStep) {
  const std::string unmet = View("step: 1 unmet {invariant: 'a' object: 'App/a' error: 'no key'}");
  EXPECT_THAT(ProblemsOf(unmet + View("step: 1")), IsEmpty());
  EXPECT_THAT(ProblemsOf(unmet + View("step: 2")),
              ElementsAre("expect 'a' does not hold: App/a: no key"));
}

TEST(ReadinessTest, OnlyTheLastViewShowsWorkThatIsLeft) {
  const auto has_work_left = [](const std::string& views) {
    return HasWorkLeft(Observed(views).observations.views());
  };
  EXPECT_FALSE(has_work_left(View(App(Is("Ready", "True")))));
  for (const std::string& work :
       {App(Is("Ready", "False")), App("is_terminating: true"), std::string("unmet {}")}) {
    EXPECT_TRUE(has_work_left(View(work))) << work;
    EXPECT_FALSE(has_work_left(View(work) + View(""))) << work;
  }
}

TEST(HealthTest, TheOutcomeCountsOnlyIfTheRunHasConverged) {
  RunRecord run = Observed(View(App(Is("Ready", "False")) + "unmet {}") +
                           "panics: 'a' blocked_step {number: 2 error: 'no'}");
  EXPECT_THAT(ProblemsOf(run),
              ElementsAre(HasSubstr("panicked"), HasSubstr("did not become ready"),
                          HasSubstr("does not hold"), "workload step 2 cannot be applied: no"));
  run.end = RunRecord::End::kTimeout;
  EXPECT_THAT(ProblemsOf(run), ElementsAre(HasSubstr("panicked")));
  run.end = RunRecord::End::kError;
  EXPECT_THAT(ProblemsOf(run), IsEmpty());
}

}  // namespace health_test
}  // namespace try_
