// Tests each oracle in both directions on constructed histories.

#include "try/oracles/oracle.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <filesystem>
#include <fstream>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "try/config/file.h"
#include "try/faults/lists.h"
#include "try/testing/fake_facts.h"
#include "try/testing/fake_runs.h"

namespace try_ {
namespace {

using enum CheckKind;
using Kinds = std::vector<CheckKind>;

// The objects after a write, as JSON with single quotes. An entry without "kind" is external state.
using State = std::vector<std::string>;
// The states of each workload step. The system converges in the last; a step without any is
// skipped.
using Script = std::vector<std::vector<State>>;

std::string Make(const std::string& kind, const std::string& body = "", int uid = 1,
                 const std::string& name = "a") {
  return absl::StrCat("{'kind':'", kind, "','metadata':{'generation':2,'name':'", name, "','uid':'",
                      kind, name, uid, "'}", body.empty() ? "" : ",", body, "}");
}

Script Only(const std::string& object) { return Script{{State{object}}}; }

class OracleTest : public testing::Test, public Runner {
 protected:
  void SetUp() override {
    for (const char* part : {"/snapshots", "/objects"})
      std::filesystem::create_directories(directory_ + part);
  }
  void Prefetch(const RunRequest&, uint32_t) override {}
  const RunRecord* Run(const RunRequest& request) override {
    if (request.seed < 0x80 && CountStops(request) > 0) return RunWithRestart(request);
    inputs_ = request;
    const Fault& fault = FaultOfLastProcess(request);
    if (fault.action() == kRace.name && !races_.empty())
      return &Record(races_[fault.order() % races_.size()]);
    const bool is_repetition = request.shortcuts == Shortcuts::kNone && has_learned_;
    if (fault.action() == kRace.name || is_repetition) return reference_run_;
    if (fault.at_convergence() || request.seed >= 0x80) return &Record(alternative_);
    if (request.extended_seconds > 0) return &Record(alternative_);
    if (fault.action() == kEarlyStep.name && !fresh_.empty()) return &Record(fresh_);
    if (request.old_version && !old_.empty()) return &Record(old_);
    if (request.old_version || fault.action() == kEarlyStep.name) return &Record(alternative_);
    return &Record(reference_);
  }

  // The last process follows `alternative_`.
  const RunRecord* RunWithRestart(const RunRequest& request) {
    const auto stop = std::ranges::find_last_if(request.faults, IsCrash).begin();
    RunRequest before = request;
    before.faults.assign(request.faults.begin(), stop);
    const RunRecord* first = Run(before);
    if (first == nullptr) return nullptr;
    const auto position = FurtherPositionOf(stop->trigger(), *first, TargetsOf(*first, snapshots_));
    if (!position) return nullptr;
    inputs_ = {.faults = {stop + 1, request.faults.end()}, .seed = request.seed};
    return &Restart(*first, *stop, *position, Record(alternative_));
  }

  RunRecord& Restart(const RunRecord& first, const Fault& stop, const Position& position,
                     RunRecord next) {
    next.starts[0].set_snapshot(StateAt(first, position));
    if (next.writes.empty()) next.snapshot = next.initial_snapshot();
    return runs_.emplace_back(Restarted(first, stop, position, next));
  }
  RunRecord& RestartAtEnd(const RunRecord& first, const FaultAction& stop, const RunRecord& next) {
    return Restart(first, stop.At(WhileIdle(first.converged.back().step())), EndOf(first), next);
  }

  std::string Save(const State& state, int step) {
    protocol::Snapshot snapshot;
    snapshot.set_steps_done(step);
    for (const std::string& text : state) {
      const std::string digest = std::to_string(++files_);
      // $A and $B are random, $C derives from the clock and $N from a resourceVersion.
      const std::string a = absl::StrCat("a", 1000 + inputs_.seed, "x7f");
      const int version = 10000 + static_cast<int>(inputs_.skipped_versions);
      (*snapshot.mutable_versions())["any"] = version;
      protocol::SaveFakeObject(
          directory_, digest,
          absl::StrReplaceAll(text, {{"'", "\""},
                                     {"$A", a},
                                     {"$N", absl::StrCat(version)},
                                     {"$C", absl::StrCat("c", inputs_.skipped_seconds)},
                                     {"$B", "b" + a.substr(1)},
                                     {"$64A", absl::Base64Escape(a)},
                                     {"$64B", absl::Base64Escape("b" + a.substr(1))}}));
      if (text.starts_with("exec ")) {
        snapshot.add_execs()->set_command(
            absl::StrReplaceAll(text, {{"$N", absl::StrCat(version)}}));
      } else if (text.starts_with("POST ")) {
        protocol::ExecRecord& call = *snapshot.add_execs();
        call.set_command(absl::StrReplaceAll(text, {{"$N", absl::StrCat(version)}}));
        call.set_called_kind("Service");
        call.set_pod("shop/db");
      } else if (text.starts_with("{'kind'")) {
        (*snapshot.mutable_objects())[digest] = digest;
      } else {
        snapshot.set_external(digest);
      }
    }
    std::ofstream(absl::StrCat(directory_, "/snapshots/", ++files_))
        << snapshot.SerializeAsString();
    return std::to_string(files_);
  }

  RunRecord& Record(const Script& script) {
    RunRecord& run = runs_.emplace_back(RunRecord{.end = RunRecord::End::kConverged});
    SetStart(inputs_, run.snapshot = start_, run);
    for (int step = 0; step < std::ssize(script); ++step) {
      if (script[step].empty()) continue;
      for (const State& state : script[step]) {
        run.writes.emplace_back().set_snapshot(run.snapshot = Save(state, step));
        run.writes.back().set_changed(true);
      }
      run.converged.emplace_back().set_snapshot(run.snapshot);
      run.converged.back().set_step(step);
      run.converged.back().set_writes(static_cast<uint32_t>(run.writes.size()));
    }
    if (edit_) edit_(run);
    return run;
  }

  void Learn(const Script& reference, OracleOptions options = {}) {
    reference_ = reference;
    start_ = Save({}, 0);
    has_learned_ = false;
    reference_run_ = Run({});
    oracle_.emplace(*reference_run_, *this, snapshots_, options);
    has_learned_ = true;
  }

  RunRecord& RunOf(const Script& script) {
    inputs_ = {.seed = 50};
    RunRecord& run = Record(script);
    run.request.seed = 0;
    if (!fault_.action().empty()) AddFired(fault_, {}, run);
    return run;
  }

  engine::Key128 KeyAtEndOf(const RunRecord& run) { return oracle_->KeyOf(run, EndOf(run)); }

  // Returns the kinds of the errors, and stores the warnings.
  Kinds Errors(const Script& script) { return ErrorsIn(RunOf(script)); }
  Kinds ErrorsIn(const RunRecord& run) {
    Kinds errors;
    warnings_.clear();
    InjectedFaults faults;
    for (const Fault& fault : run.request.faults) faults.push_back({fault});
    for (const Difference& one : oracle_->Check(run, faults).differences) {
      if (one.severity == Severity::kWarning)
        warnings_.push_back(one);
      else
        errors.push_back(one.kind);
    }
    return errors;
  }

  // These return the errors of a run that ends exactly like its alternative.
  Kinds ErrorsAfterSkipping(const State& end) {
    alternative_ = {{}, {}, {end}};
    return Errors({reference_[0], {}, {end}});
  }
  Kinds ErrorsAfterUpgrade(const Script& rest) {
    alternative_ = rest;
    inputs_ = {.old_version = true};
    const RunRecord& old = Record(Script(1, old_[0]));
    inputs_ = {.seed = 60};
    return ErrorsIn(RestartAtEnd(old, kUpgrade, Record(rest)));
  }

  const std::string directory_ = testing::TempDir() + "/oracle";
  SnapshotStore snapshots_{directory_};
  std::optional<Oracle> oracle_;
  std::string start_;
  Script reference_, alternative_;
  Script fresh_, old_;  // If empty, `alternative_` is used.
  std::vector<Script> races_;
  RunRequest inputs_;  // Of the run being recorded.
  Fault fault_;
  const RunRecord* reference_run_ = nullptr;
  bool has_learned_ = false;
  std::function<void(RunRecord&)> edit_;
  Differences warnings_;
  std::deque<RunRecord> runs_;
  int files_ = 0;
};

TEST_F(OracleTest, FinalDeletionDoesNotHideAnEarlierState) {
  const State good = {Make("App", "'status':{'phase':'Ready'}")}, bad = {Make("App")}, none;
  Learn({{good}, {none}});
  EXPECT_EQ(Errors({{bad, good}, {none}}), Kinds());
  EXPECT_EQ(Errors({{bad}, {none}}), Kinds{kField});
  EXPECT_EQ(Errors(Script{{good}}), Kinds{kBlocked});
}

TEST_F(OracleTest, NoVerdictDependsOnTheNameOfAField) {
  for (const std::string name :
       {"applied", "migrationHistory", "starts", "message", "instanceID"}) {
    const auto status = [&](const std::string& value) {
      return State{Make("App", absl::StrCat("'status':{'", name, "':", value, "}"))};
    };
    Learn(Script{{status("1")}});
    EXPECT_EQ(Errors(Script{{status("2")}}), Kinds{kField}) << name;
    Learn({{status("'$A'")}, {status("'$A'")}});
    EXPECT_EQ(Errors({{status("'$B'")}, {status("'$B'")}}), Kinds()) << name;
    EXPECT_EQ(Errors({{status("'$A'")}, {status("'$B'")}}), Kinds{kReplaced}) << name;
  }
}

TEST_F(OracleTest, TheFirstMatchingRuleDecides) {
  fault_ = kLostRequest.At(AtStart());
  const auto errors = [&](const std::string& rules) {
    const config::Campaign campaign =
        config::ParseFile("rules: [" + rules + "]", "").value().campaign;
    Learn(Only(Make("App")), {.rules = {campaign.rules().begin(), campaign.rules().end()}});
    return Errors(Only(Make("App", "'spec':{'a':{'b':'c'}}"))).size();
  };
  const auto rule = [](const std::string& match, const std::string& action = "ignore") {
    return absl::StrCat("{match: {", match, "}, action: ", action, ", reason: r},");
  };
  for (const char* match : {"field: [spec.a]", "field: ['*.b']", "check: [state], object: [App]",
                            "object: ['App *'], value: [c]", "fault: [{kind: [lost-request]}]"})
    EXPECT_EQ(errors(rule(match)), 0u) << match;
  for (const char* match :
       {"field: [spec.a.c]", "field: [spe]", "check: [effects]", "object: [Ap]", "value: [d]",
        "fault: [{kind: [crash]}]", "when: [varies]", "state: ['true']", "owner: [App]"})
    EXPECT_EQ(errors(rule(match)), 1u) << match;
  EXPECT_EQ(errors(rule("field: ['App a: spec.a']")), 0u);
  EXPECT_EQ(errors(rule("field: ['App b: spec.a', 'App a: spec.b', 'App a:']")), 1u);
  EXPECT_EQ(errors(rule("field: [spec.a]", "fail") + rule("field: [spec]")), 1u);
  EXPECT_EQ(errors(rule("field: [spec]", "warn")) + warnings_.size(), 1u);
}

TEST_F(OracleTest, AnOrderWithoutFaultsPermitsAValueButNoObject) {
  const auto zone = [](int number) {
    return Only(Make("App", absl::StrCat("'spec':{'zone':", number, "}")));
  };
  Learn(zone(1));
  races_ = {zone(2), Script{{State{zone(1)[0][0][0], Make("Service")}}}};
  EXPECT_EQ(Errors(zone(2)), Kinds());
  EXPECT_EQ(warnings_.size(), 1u);
  EXPECT_EQ(Errors(zone(4)), Kinds{kField});
  EXPECT_EQ(Errors(races_[1]), Kinds{kExtra});
  races_.push_back(zone(3));
  EXPECT_EQ(Errors(zone(4)), Kinds());
  edit_ = [](RunRecord& run) { run.observations.add_panics("panic: a"); };
  EXPECT_EQ(Errors(zone(2)), Kinds{kField});
}

TEST_F(OracleTest, AValueFromTheClockMustStayAndAVersionMustBeCurrent) {
  const auto data = [](const std::string& value) {
    return State{Make("ConfigMap", "'data':{'v':'" + value + "'}")};
  };
  Learn({{data("$C")}, {data("$C")}});
  EXPECT_EQ(Errors({{data("c5")}, {data("c5")}}), Kinds());
  EXPECT_EQ(Errors({{data("c5")}, {data("c6")}}), Kinds{kReplaced});
  Learn({{data("$N")}, {data("$N")}});
  EXPECT_EQ(Errors({{data("7"), data("$N")}, {data("7"), data("$N")}}), Kinds());
  EXPECT_EQ(Errors({{data("$N")}, {data("7")}}), Kinds{kCopy});
}

TEST_F(OracleTest, ACommandMayContainAVersion) {
  for (const std::string verb : {"exec ", "POST /"}) {
    Learn(Only(verb + "reload?version=$N"));
    EXPECT_EQ(Errors(Only(verb + "reload?version=7")), Kinds());
    EXPECT_EQ(Errors(Only(verb + "restart?version=7")), Kinds{kOmitted});
  }
}

TEST_F(OracleTest, APasswordMustDependOnEntropy) {
  Learn(Only(Make("Secret", "'data':{'p':'$64A'}")));
  const Script root = Only(Make("Secret", "'data':{'p':'cm9vdA=='}"));
  alternative_ = reference_;
  EXPECT_EQ(Errors(root), Kinds());
  alternative_ = root;
  EXPECT_EQ(Errors(root), Kinds{kField});
}

TEST_F(OracleTest, ComparesTheTextBetweenTwoRandomParts) {
  const auto text = [](const std::string& value) {
    return Only(Make("App", "'spec':{'c':'" + value + "'}"));
  };
  Learn(text("a=$A size=3 b=$B"));
  EXPECT_EQ(Errors(text("a=$B size=3 b=$A")), Kinds());
  EXPECT_EQ(Errors(text("a=$A size=4 b=$B")), Kinds{kField});
}

TEST_F(OracleTest, ComparesTheCopiesWithinOneText) {
  const auto text = [](const std::string& value) {
    return Only(Make("App", "'spec':{'c':'" + value + "'}"));
  };
  Learn(text("server=$A\\nclient=$A"));
  EXPECT_EQ(Errors(text("server=$B\\nclient=$B")), Kinds());
  EXPECT_EQ(Errors(text("server=$A\\nclient=$B")), Kinds{kField});
}

TEST_F(OracleTest, AHarmlessDifferenceHidesNoConsequence) {
  const State both = {Make("Service"), Make("Endpoints")};
  Learn(Script{{both}});
  EXPECT_EQ(Errors(Script{{both, {Make("Service", "", 2)}}}), Kinds{kMissing});
  EXPECT_EQ(Errors(Script{{State()}}), Kinds{kMissing});
}

TEST_F(OracleTest, AChildMustBeRepairedOnlyIfItIsAtConvergence) {
  Learn(Only(Make("ConfigMap")));
  fault_ = kDeletedChild.At(AtStart());
  const Script lost = {{State()}};
  alternative_ = lost;
  EXPECT_EQ(Errors(lost), Kinds());
  alternative_ = reference_;
  EXPECT_EQ(Errors(lost), Kinds{kMissing});
}

TEST_F(OracleTest, OnlyAStatelessObjectMayBeReplacedAfterAStaleRestart) {
  for (const std::string kind : {"ConfigMap", "Service"}) {
    Learn({{{Make(kind)}}, {{Make(kind)}}});
    const Script replaced = {{{Make(kind)}}, {{Make(kind, "", 2)}}};
    fault_ = {};
    EXPECT_EQ(Errors(replaced), Kinds{kDeleted});
    fault_ = kStaleState.At(AtStart());
    EXPECT_EQ(Errors(replaced), kind == "Service" ? Kinds{kDeleted} : Kinds());
  }
}

TEST_F(OracleTest, StatelessPodsThatFollowAStaleSpecAreAWarning) {
  const auto pods = [](int uid, const std::string& body) {
    return State{Make("Pod", body, uid, "a"), Make("Pod", body, uid, "b")};
  };
  const std::string claim = "'spec':{'volumes':[{'persistentVolumeClaim':{'claimName':'c'}}]}";
  for (const std::string& body : {std::string(), claim}) {
    Learn({{pods(1, body)}, {pods(1, body)}});
    fault_ = kStaleState.At(AtStart());
    EXPECT_EQ(Errors({{pods(1, body)}, {pods(2, body)}}), Kinds(body.empty() ? 0 : 2, kDeleted));
    EXPECT_EQ(warnings_.size(), body.empty() ? 2u : 0u);
  }
}

TEST_F(OracleTest, AHeadlessServiceMayFollowAStaleSpecOnlyWithItsStatelessPods) {
  const std::string headless = "'spec':{'clusterIP':'None'}";
  const std::string claim = "'spec':{'volumes':[{'persistentVolumeClaim':{'claimName':'c'}}]}";
  const auto errors = [&](const std::string& service, const std::string& pod, int next_pod_uid) {
    const State first = {Make("Service", service), Make("Pod", pod)};
    Learn({{first}, {first}});
    fault_ = kStaleState.At(AtStart());
    return Errors({{first}, {{Make("Service", service, 2), Make("Pod", pod, next_pod_uid)}}});
  };
  EXPECT_EQ(errors(headless, "", /*next_pod_uid=*/2), Kinds());
  EXPECT_EQ(warnings_.size(), 2u);
  EXPECT_EQ(errors(headless, "", /*next_pod_uid=*/1), Kinds{kDeleted});
  EXPECT_EQ(errors(headless, claim, /*next_pod_uid=*/2), Kinds(2, kDeleted));
  EXPECT_EQ(errors(/*service=*/"", "", /*next_pod_uid=*/2), Kinds{kDeleted});
}

TEST_F(OracleTest, AGeneratedValueGoesWithItsStatelessPod) {
  const auto pod = [](int uid, int token) {
    return State{Make(
        "Pod", absl::StrCat("'spec':{'token':'6f1c2a9e-3b7d-4c58-9a10-5e2d7b8c100", token, "'}"),
        uid)};
  };
  Learn({{pod(1, 1)}, {pod(1, 1)}});
  fault_ = kStaleState.At(AtStart());
  EXPECT_EQ(Errors({{pod(1, 1)}, {pod(2, 2)}}), Kinds());
  EXPECT_EQ(Errors({{pod(1, 1)}, {pod(1, 2)}}), Kinds{CheckKind::kReplaced});
}

// Returns an object with a generated name, and a Pod that it owns.
State OwnerWithPod(const std::string& kind, const std::string& digit) {
  const std::string name = "'name':'a-" + digit + "'";
  const std::string uid = "'uid':'00000000-0000-0000-0000-00000000000" + digit + "'";
  return {
      absl::StrCat("{'kind':'", kind, "','metadata':{'generateName':'a-',", name, ",", uid, "}}"),
      absl::StrCat("{'kind':'Pod','metadata':{", name, ",'ownerReferences':[{", uid, "}]}}")};
}

TEST_F(OracleTest, AnOwnerOfStatelessPodsMayFollowAStaleSpecUnlessItIsAStatefulSet) {
  for (const std::string kind : {"Deployment", "Slot", "StatefulSet"}) {
    const State first = OwnerWithPod(kind, "1");
    Learn({{first}, {first}});
    fault_ = kStaleState.At(AtStart());
    EXPECT_EQ(Errors({{first}, {OwnerWithPod(kind, "2")}}),
              kind == "StatefulSet" ? Kinds{kDeleted} : Kinds());
  }
}

TEST_F(OracleTest, ASurplusObjectOfAnyKindMustNotStartPods) {
  const State one = OwnerWithPod("Slot", "1"), other = OwnerWithPod("Slot", "2");
  Learn(Script{{one}});
  fault_ = kDelayedWatch.At(AtStart());
  const State idle = {one[0], one[1], other[0]}, started = {one[0], one[1], other[0], other[1]},
              orphan = {one[0], one[1], other[1]};
  EXPECT_EQ(Errors(Script{{idle, one}}), Kinds());
  EXPECT_EQ(Errors(Script{{started, orphan, one}}), Kinds{kDeleted});
}

TEST_F(OracleTest, AReorderedStatusWarnsWithoutFurtherRuns) {
  Learn(Only(Make("App", "'status':{'members':['a','b']}")));
  oracle_->set_failovers({{.faults = {kEvictedPod.At(WhileIdle(0))}}});
  const auto further_runs = [&](const std::string& members) {
    const RunRecord& run = RunOf(Only(Make("App", "'status':{'members':" + members + "}")));
    const size_t before = runs_.size();
    ErrorsIn(run);
    return runs_.size() - before;
  };
  EXPECT_EQ(further_runs("['b','a']"), 0u);
  EXPECT_EQ(warnings_.size(), 1u);
  EXPECT_GT(further_runs("['a','c']"), 0u);
}

TEST_F(OracleTest, ThePodOfAnAcceptedJobNeedsNoFurtherRuns) {
  const auto further_runs = [&](const std::string& kind) {
    const std::string rule =
        "rules: [{match: {object: [" + kind + "]}, action: ignore, reason: r}]";
    const config::Campaign campaign = config::ParseFile(rule, "").value().campaign;
    Learn(Only(Make("App")), {.rules = {campaign.rules().begin(), campaign.rules().end()}});
    oracle_->set_failovers({{.faults = {kEvictedPod.At(WhileIdle(0))}}});
    State state = OwnerWithPod("Job", "1");
    state.push_back(Make("App"));
    const RunRecord& run = RunOf(Script{{state}});
    const size_t before = runs_.size();
    EXPECT_EQ(ErrorsIn(run).empty(), kind == "Job");
    return runs_.size() - before;
  };
  EXPECT_EQ(further_runs("Job"), 0u);
  EXPECT_GT(further_runs("Secret"), 0u);
}

TEST_F(OracleTest, ComparesOrdersAndCountsRollouts) {
  const auto with = [](const std::string& args) {
    return State{Make("Deployment", "'spec':{'template':{'args':[" + args + "]}}")};
  };
  const State right = with("'a','b'"), swapped = with("'b','a'");
  Learn({{right}, {right}});
  EXPECT_EQ(Errors(reference_), Kinds());
  EXPECT_EQ(Errors({{swapped}, {swapped}}), Kinds{CheckKind::kOrder});
  EXPECT_EQ(Errors({{right}, {swapped, right}}), Kinds{kRolled});
}

TEST_F(OracleTest, CleanUpgradeMustKeepPasswordsAndClaims) {
  Learn(old_ = Only(Make("Secret", "'data':{'p':'$64A'}")));
  EXPECT_EQ(ErrorsAfterUpgrade(old_), Kinds{kReplaced});
  Learn(Only(Make("PersistentVolumeClaim")));
  old_ = Only(Make("PersistentVolumeClaim", "", 1, "old"));
  EXPECT_EQ(ErrorsAfterUpgrade(reference_), Kinds{kDeleted});
}

TEST_F(OracleTest, RecreationMattersForStorageAndJobs) {
  for (const auto& [kind, errors] :
       {std::pair("PersistentVolumeClaim", Kinds{kDeleted}), std::pair("Job", Kinds{kRepeated}),
        std::pair("ConfigMap", Kinds())}) {
    const State first = {Make(kind)}, second = {Make(kind, "", 2)};
    Learn(Script{{first}});
    EXPECT_EQ(Errors(Script{{second}}), Kinds());
    EXPECT_EQ(Errors(Script{{first, second}}), errors) << kind;
    const engine::Key128 key = KeyAtEndOf(RunOf(Script{{first}}));
    EXPECT_EQ(key, KeyAtEndOf(RunOf(Script{{second}})));
    EXPECT_NE(key, KeyAtEndOf(RunOf(Script{{first, second}})));
  }
}

TEST_F(OracleTest, AJobHasRunOnlyIfItStartedAPod) {
  const auto job = [](int parallelism, int uid) {
    return State{absl::StrCat("{'kind':'Job','metadata':{'name':'a','uid':'job", uid,
                              "'},'spec':{'parallelism':", parallelism, "}}")};
  };
  Learn(Script{{job(1, 1)}});
  EXPECT_EQ(Errors(Script{{job(0, 1), job(1, 2)}}), Kinds());
  EXPECT_EQ(Errors(Script{{job(0, 1), job(1, 1), job(1, 2)}}), Kinds{kRepeated});
}

TEST_F(OracleTest, StatesWithOtherFieldOwnersAreNeverMerged) {
  const auto owned_by = [](const std::string& manager) {
    return Only("{'kind':'Pod','metadata':{'name':'a','managedFields':'" + manager + "'}}");
  };
  Learn(owned_by("one"));
  for (const size_t crashes : {0, 5}) {
    const auto key = [&](const std::string& manager) {
      const RunRecord& process = RunOf(owned_by(manager));
      const RunRecord* run = &process;
      for (size_t i = 0; i < crashes; ++i) run = &RestartAtEnd(*run, kCrash, process);
      return KeyAtEndOf(*run);
    };
    EXPECT_EQ(key("one"), key("one"));
    EXPECT_NE(key("one"), key("other")) << crashes;
  }
}

TEST_F(OracleTest, PodsRollOnlyWithTheReference) {
  const State first = {Make("Pod")}, second = {Make("Pod", "", 2)};
  Learn({{first}, {second}});
  EXPECT_EQ(Errors({{first}, {second}}), Kinds());
  EXPECT_EQ(Errors({{first}, {first}}), Kinds{kKept});
  Learn({{first}, {first}});
  EXPECT_EQ(Errors({{first}, {second}}), Kinds{kDeleted});
}

TEST_F(OracleTest, CommandsRepeatUnlessAtMostOnce) {
  const Script twice = {{State(2, "exec migrate")}};
  Learn(Only("exec migrate"));
  EXPECT_EQ(Errors(twice), Kinds());
  EXPECT_EQ(Errors(Script{{State()}}), Kinds{kOmitted});
  Learn(Only("exec migrate"), {.at_most_once = {"migrate"}});
  EXPECT_EQ(Errors(twice), Kinds{kRepeated});
}

TEST_F(OracleTest, CallsRepeatUnlessAtMostOnce) {
  const Script twice = {{State(2, "POST /users")}};
  Learn(Only("POST /users"), {.at_most_once = {"PUT /users"}});
  EXPECT_EQ(Errors(twice), Kinds());
  for (const char* text : {"POST /users", "POST Service shop/db /users"}) {
    Learn(Only("POST /users"), {.at_most_once = {text}});
    EXPECT_EQ(Errors(twice), Kinds{kRepeated});
  }
}

TEST_F(OracleTest, AWordIsNoGeneratedNumber) {
  Learn(Only(Make("ConfigMap", "'data':{'source':'$N'}")));
  EXPECT_EQ(Errors(Only(Make("ConfigMap", "'data':{'source':'$N'}"))), Kinds());
  EXPECT_EQ(Errors(Only(Make("ConfigMap", "'data':{'source':'unknown'}"))), Kinds{kField});
}

TEST_F(OracleTest, AtMostOnceCountsAllThatContainItsText) {
  Learn(Only("POST /backup?id=1"), {.at_most_once = {"POST /backup"}});
  EXPECT_EQ(Errors({{State{"POST /backup?id=1", "POST /backup?id=2"}}}), Kinds{kRepeated});
  const Script both = {{State{"exec save a", "exec save b"}}};
  Learn(both, {.at_most_once = {"save"}});
  EXPECT_EQ(Errors(both), Kinds());
}

TEST_F(OracleTest, AnOmittedCallCountsOnlyIfTheStubHasNoState) {
  Learn({{State{"POST /users", "{}"}}});
  EXPECT_EQ(Errors(Only("{}")), Kinds{kOmitted});
  Learn({{State{"POST /users", "{'app/user':'ann'}"}}});
  EXPECT_EQ(Errors(Only("{'app/user':'ann'}")), Kinds());
  Learn({{State{"POST /users", "{'pod/ran':'yes'}"}}});
  EXPECT_EQ(Errors(Only("{'pod/ran':'yes'}")), Kinds{kOmitted});
}

TEST_F(OracleTest, RandomValuesStayAndAgree) {
  const auto state = [](const std::string& password, const std::string& text) {
    return State{Make("Secret", "'data':{'p':'" + password + "'}"),
                 Make("ConfigMap", "'data':{'c':'" + text + "'}")};
  };
  const State good = state("$64A", "u:$A@db");
  Learn(Script{{good}});
  EXPECT_EQ(Errors(Script{{good}}), Kinds());
  EXPECT_EQ(Errors(Script{{good, state("$64B", "u:$B@db")}}), Kinds{kReplaced});
  EXPECT_EQ(Errors(Script{{state("$64A", "u:$B@db")}}), Kinds{kCopy});
  EXPECT_EQ(Errors(Script{{state("", "u:$A@db")}}), Kinds{kField});
  EXPECT_EQ(Errors(Script{{state("$64A", "u:$A@other")}}), Kinds{kField});
  Learn({{good}, {state("$64B", "u:$B@db")}});
  EXPECT_EQ(Errors({{good}, {good}}), Kinds(2, kKept));
}

TEST_F(OracleTest, TwoAccountsWithOnePasswordAreAWarning) {
  const auto passwords = [](const std::string& admin, const std::string& reader) {
    return Script{{State{Make("Secret", "'data':{'p':'" + admin + "'}", 1, "admin"),
                         Make("Secret", "'data':{'p':'" + reader + "'}", 1, "reader")}}};
  };
  Learn(passwords("$64A", "$64B"));
  EXPECT_EQ(Errors(passwords("$64B", "$64A")), Kinds());
  EXPECT_THAT(warnings_, testing::IsEmpty());
  EXPECT_EQ(Errors(passwords("$64A", "$64A")), Kinds());
  ASSERT_EQ(warnings_.size(), 1u);
  EXPECT_EQ(warnings_[0].kind, kShared);
}

TEST_F(OracleTest, PasswordAgreesWithExternalAccountOfAnyName) {
  const std::string secret = Make("Secret", "'data':{'p':'$64A'}");
  Learn(Script{{State{secret, "{'operator':'$A'}"}}});
  EXPECT_EQ(Errors(reference_), Kinds());
  EXPECT_EQ(Errors(Script{{State{secret, "{'operator':'$B'}"}}}), Kinds{kCopy});
}

TEST_F(OracleTest, AllocationsMayBeReorderedButNotMovedOrShared) {
  const auto ports = [](int a, int b) {
    return State{Make("App", absl::StrCat("'status':{'port':", a, "}"), 1, "a"),
                 Make("App", absl::StrCat("'status':{'port':", b, "}"), 1, "b")};
  };
  Learn({{ports(80, 81)}, {ports(80, 81)}});
  EXPECT_EQ(Errors({{ports(81, 80)}, {ports(81, 80)}}), Kinds());
  EXPECT_EQ(Errors({{ports(80, 81)}, {ports(81, 80)}}), Kinds(2, kField));
  EXPECT_EQ(Errors({{ports(80, 80)}, {ports(80, 80)}}), Kinds{kField});
  Learn({{ports(80, 81)}, {ports(81, 80)}});
  EXPECT_EQ(Errors({{ports(80, 81)}, {ports(80, 81)}}), Kinds(2, kField));
}

TEST_F(OracleTest, ComparesAnObjectThatIsNamedLikePeriodicOnes) {
  edit_ = [](RunRecord& run) {
    protocol::PeriodicChange* change = run.converged[0].add_periodic();
    change->set_group_kind("/ConfigMap");
    change->set_name("a-*");
    run.writes[0].set_verb("create");
    run.writes[0].set_kind("ConfigMap");
    run.writes[0].set_name("a-v2");
  };
  const auto named = [](const std::string& name) { return Make("ConfigMap", "", 1, name); };
  Learn(Script{{State{named("a-v2"), named("a-1")}}});
  EXPECT_EQ(Errors(Script{{State{named("a-v2"), named("a-2")}}}), Kinds());
  EXPECT_EQ(Errors(Only(named("a-1"))), Kinds{kMissing});
}

TEST_F(OracleTest, LearnsRandomNames) {
  Learn(Only(Make("Secret", "", 1, "s.$A")));
  EXPECT_EQ(Errors(Only(Make("Secret", "", 1, "s.$B"))), Kinds());
  EXPECT_EQ(Errors(Script{{State{Make("Secret", "", 1, "s.$A"), Make("Secret", "", 1, "s.$B")}}}),
            Kinds{kExtra});
}

TEST_F(OracleTest, ComparesExternalStateDespiteIds) {
  for (const State& dumps :
       {State{"{'net-$A':'x'}", "{'net-$B':'x'}", "{'net-$A':'x','net-$B':'x'}"},
        State{"[{'id':'$A','v':1}]", "[{'id':'$B','v':1}]", "[{'id':'$A','v':2}]"},
        State{"$A x\nend", "$B x\nend", "$A x\n$B x\nend"}}) {
    Learn(Only(dumps[0]));
    EXPECT_EQ(Errors(Only(dumps[1])), Kinds()) << dumps[0];
    EXPECT_EQ(Errors(Only(dumps[2])), Kinds{dumps[0][0] == '[' ? kField : kExtra}) << dumps[0];
  }
}

TEST_F(OracleTest, AnEstablishedEntryMayChangeButMustNotVanish) {
  for (const State& dumps : {State{"{'vm':{'a':{'v':1},'b':{'v':1}}}",
                                   "{'vm':{'a':{'v':2},'b':{'v':1}}}", "{'vm':{'b':{'v':1}}}"},
                             State{"{'a':'x','b':'x'}", "{'a':'y','b':'x'}", "{'b':'x'}"},
                             State{"a x\nb x", "a y\nb x", "b x"}}) {
    const State whole = {dumps[0]}, changed = {dumps[1]}, without = {dumps[2]};
    Learn({{whole}, {whole}});
    EXPECT_EQ(Errors({{whole}, {changed, whole}}), Kinds()) << dumps[0];
    EXPECT_EQ(Errors({{whole}, {without, whole}}), Kinds{kDeleted}) << dumps[0];
    EXPECT_EQ(Errors({{whole}, {without}}), Kinds{kMissing}) << dumps[0];
    EXPECT_EQ(Errors({{whole, without, whole}, {whole}}), Kinds()) << dumps[0];
  }
}

TEST_F(OracleTest, AFurtherItemDeletesNoFieldOfAnother) {
  const State one = {"{'tokens':[{'team':'ops'}]}"};
  const State two = {"{'tokens':[{'audit':true},{'team':'ops'}]}"};
  const State other = {"{'tokens':[{'audit':true}]}"};
  Learn({{one}, {one}});
  EXPECT_EQ(Errors({{one}, {two, one}}), Kinds());
  EXPECT_EQ(Errors({{one}, {other, one}}), Kinds{kDeleted});
}

TEST_F(OracleTest, AnEntryMayGoAndReturnWithItsPod) {
  const std::string before = Make("Pod", "", 1, "db-0"), after = Make("Pod", "", 2, "db-0");
  const std::string both = "{'db-0':1,'db-1':1}";
  const State first = {before, both}, last = {after, both};
  Learn({{first}, {last}});
  EXPECT_EQ(Errors({{first}, {State{"{'db-1':1}"}, last}}), Kinds());
  EXPECT_EQ(Errors({{first}, {State{"{'db-0':1}"}, last}}), Kinds{kDeleted});
}

TEST_F(OracleTest, ReportsViolationsAndProcessFailures) {
  const Script script = {std::vector<State>(3)};
  Learn(script);
  EXPECT_EQ(Errors(script), Kinds());
  edit_ = [](RunRecord& run) { run.writes[0].add_violations(); };
  EXPECT_EQ(Errors(script), Kinds{kInvariant});
  edit_ = [](RunRecord& run) { run.converged[0].add_violations(); };
  EXPECT_EQ(Errors(script), Kinds{kInvariant});
  edit_ = [](RunRecord& run) { run.writes[0].set_deposed(true); };
  EXPECT_EQ(Errors(script), Kinds{kDeposed});
  edit_ = [](RunRecord& run) { run.end = RunRecord::End::kExited; };
  EXPECT_EQ(Errors(script), Kinds{kCrashLoop});
  edit_ = [](RunRecord& run) { run.end = RunRecord::End::kTimeout; };
  EXPECT_EQ(Errors(script), Kinds{kNoConvergence});
  edit_ = [](RunRecord& run) { run.observations.mutable_hot_loop(); };
  EXPECT_EQ(Errors(script), Kinds{kHotLoop});
  edit_ = [](RunRecord& run) { run.converged[0].set_verify_failure("a key is lost"); };
  EXPECT_EQ(Errors(script), Kinds{kVerify});
  const auto lasting = [](RunRecord& run) {
    run.observations.add_refused_requests()->set_last_ns(60'000'000'000);
  };
  edit_ = lasting;
  EXPECT_EQ(Errors(script), Kinds{kRejected});
  edit_ = [](RunRecord& run) { run.observations.add_refused_requests(); };  // Only once.
  Learn(script);
  edit_ = lasting;
  EXPECT_EQ(Errors(script), Kinds());
}

TEST_F(OracleTest, PeriodicChangesMustMatchTheReference) {
  const State one = {Make("App", "'spec':{'n':1}")}, two = {Make("App", "'spec':{'n':2}")};
  Learn(Script{{one}});
  edit_ = [](RunRecord& run) {
    run.writes.back().set_periodic(true);
    run.converged[0].add_periodic()->add_paths("spec.n");
  };
  EXPECT_EQ(Errors(Script{{two, one}}), Kinds{kKeepsChanging});
  Learn(Script{{one, two}});
  EXPECT_EQ(Errors(Script{{two, one}}), Kinds());
  edit_ = nullptr;
  EXPECT_EQ(Errors(Script{{one}}), Kinds{kStopsChanging});
}

TEST_F(OracleTest, LateRecoveryIsAWarning) {
  Learn(Only(Make("App")));
  for (const int ms : {5'000, 90'000}) {
    edit_ = [ms](RunRecord& run) {
      run.writes[0].set_ms(ms);
      run.converged[0].set_delay_ms(ms);
    };
    EXPECT_EQ(Errors(reference_), Kinds());
    ASSERT_EQ(warnings_.empty(), ms == 5'000);
  }
  EXPECT_EQ(Describe(warnings_[0]),
            "heals late: after 90 s instead of 0 s; until then it is missing");
}

TEST_F(OracleTest, RecoveryWithinTheLeaseDurationIsNotLate) {
  edit_ = [](RunRecord& run) { run.converged[0].set_lease_ms(137'000); };
  Learn(Only(Make("App")));
  for (const int ms : {160'000, 300'000}) {
    edit_ = [ms](RunRecord& run) {
      run.writes[0].set_ms(ms);
      run.converged[0].set_delay_ms(ms);
    };
    EXPECT_EQ(Errors(reference_), Kinds());
    EXPECT_EQ(warnings_.empty(), ms == 160'000);
  }
}

TEST_F(OracleTest, SkippedStepMayOmitWorkButNotChangeASpec) {
  const auto set = [](int replicas) {
    return Make("StatefulSet", absl::StrCat("'spec':{'replicas':", replicas, "}"));
  };
  const State one = {set(1)}, scaled = {set(3), Make("Job")};
  Learn({{one}, {scaled}, {scaled}});
  fault_ = kEarlyStep.At(AtStart());
  for (const int replicas : {2, 3}) {
    alternative_ = {{}, {}, {State{set(replicas)}}};
    EXPECT_EQ(Errors({{one}, {}, alternative_[2]}), replicas == 2 ? Kinds{kField} : Kinds());
  }
}

TEST_F(OracleTest, ReplicasHasNoMeaningInACustomKind) {
  const auto size = [](int replicas) {
    return State{Make("Pool", absl::StrCat("'spec':{'replicas':", replicas, "}"))};
  };
  Learn({{size(1)}, {size(3)}, {size(3)}});
  fault_ = kEarlyStep.At(AtStart());
  EXPECT_EQ(ErrorsAfterSkipping(size(2)), Kinds());
}

TEST_F(OracleTest, OnlyASkippedDeletionMustNotKeepAClaim) {
  const State claim = {Make("PersistentVolumeClaim")}, none,
              fresh = {Make("PersistentVolumeClaim", "", 2)};
  Learn({{claim}, {none}, {fresh}});
  fresh_ = {{}, {}, {fresh}};
  EXPECT_EQ(ErrorsAfterSkipping(claim), Kinds());
  edit_ = [](RunRecord& run) {
    run.writes.back().set_by(WriteRecord::USER);
    run.writes.back().set_verb("delete");
    run.writes.back().set_step(1);
  };
  EXPECT_EQ(ErrorsAfterSkipping(claim), Kinds{kKept});
}

TEST_F(OracleTest, EarlyStepDoesNotExcuseAStuckDeletion) {
  const State alive = {Make("App")}, none;
  const State stuck = {"{'kind':'App','metadata':{'name':'a','deletionTimestamp':'now'}}"};
  Learn({{alive}, {none}});
  alternative_ = {{}, {stuck}};
  EXPECT_EQ(Errors(alternative_), Kinds{kTerminating});
}

TEST_F(OracleTest, UpgradeMayEndLikeEitherVersionButNotBoth) {
  const State old = {Make("Job", "", 1, "old")}, renamed = {Make("Job")};
  Learn(Script{{renamed}});
  alternative_ = Script{{old}};
  const auto errors = [&](const Script& script) {
    inputs_ = {.old_version = true};
    const RunRecord& before = Record({});
    return ErrorsIn(Restart(before, kUpgrade.At(AtStart()), {}, RunOf(script)));
  };
  EXPECT_EQ(errors(Script{{old}}), Kinds());
  EXPECT_EQ(errors(Script{{renamed}}), Kinds());
  EXPECT_EQ(errors(Script{{old, renamed}}), Kinds{kRepeated});
}

TEST_F(OracleTest, SkippedStepMustReachWhatAFreshInstallReaches) {
  const std::string ready = Make("App", "'status':{'phase':'Ready'}"), member = Make("Service");
  const State small = {ready}, large = {ready, member};
  Learn({{small}, {large}, {large}});
  fresh_ = {{}, {}, {large}};
  EXPECT_EQ(ErrorsAfterSkipping(small), Kinds{kMissing});
  EXPECT_EQ(ErrorsAfterSkipping({Make("App", "'status':{'phase':'Scaling'}"), member}),
            Kinds{kField});
  fresh_ = {{}, {}, {small}};
  EXPECT_EQ(ErrorsAfterSkipping(small), Kinds());
}

TEST_F(OracleTest, SkippedStepMayChangeARecordOfThePast) {
  const State none = {Make("ConfigMap")}, one = {Make("ConfigMap", "'data':{'v':1}")},
              two = {Make("ConfigMap", "'data':{'v':2}")};
  Learn({{none}, {one}, {two}});
  fresh_ = {{}, {}, {none}};
  EXPECT_EQ(ErrorsAfterSkipping(one), Kinds());
  fresh_ = {{}, {}, {two}};
  EXPECT_EQ(ErrorsAfterSkipping(one), Kinds{kField});
}

TEST_F(OracleTest, EarlyDeletionMustRemoveEntriesIfTheReferenceDoes) {
  const State one = {"{'old':'x'}"}, two = {"{'new':'x'}"}, none = {"{}"};
  edit_ = [](RunRecord& run) {
    run.writes.back().set_by(WriteRecord::USER);
    run.writes.back().set_verb("delete");
    run.writes.back().set_step(1);
    WriteRecord& reaction = run.writes.emplace_back();  // The controller does not ignore the step.
    reaction.set_step(2);
    reaction.set_changed(true);
    reaction.set_snapshot(run.snapshot);
    run.converged.back().set_writes(static_cast<uint32_t>(run.writes.size()));
  };
  fresh_ = {{}, {}, {none}};
  Learn({{one}, {two}, {none}});
  EXPECT_EQ(ErrorsAfterSkipping(one), Kinds{kExtra});
  Learn({{one}, {two}, {two}});
  EXPECT_EQ(ErrorsAfterSkipping(one), Kinds());
}

TEST_F(OracleTest, AnEarlyRecreationMayAdoptAChildWithoutData) {
  edit_ = [](RunRecord& run) {  // The last two writes are the user's deletion and creation.
    for (int step = 0; step < 2 && run.writes.size() == 3; ++step) {
      WriteRecord& write = run.writes[step + 1];
      write.set_by(WriteRecord::USER);
      write.set_verb(step == 0 ? "delete" : "apply");
      write.set_step(step);
    }
  };
  for (const std::string kind : {"Deployment", "Secret"}) {
    const State old = {Make(kind)}, none, fresh = {Make(kind, "", 2)};
    Learn({{old}, {none}, {fresh}});
    alternative_ = {{old}, {}, {none, fresh}};
    EXPECT_EQ(Errors({{old}, {}, {old, old}}), kind == "Secret" ? Kinds{kKept} : Kinds()) << kind;
  }
}

TEST_F(OracleTest, CleanUpgradeMustDoWhatBothVersionsDo) {
  const State one = {Make("App", "'spec':{'v':1}")}, two = {Make("App", "'spec':{'v':2}")};
  Learn(old_ = {{one}, {two}});
  EXPECT_EQ(ErrorsAfterUpgrade({{one}, {two}}), Kinds());
  EXPECT_EQ(ErrorsAfterUpgrade({{one}, {one}}), Kinds{kField});
  EXPECT_EQ(ErrorsAfterUpgrade({{one}, {State()}}), Kinds{kMissing});
}

TEST_F(OracleTest, CleanUpgradeMustNotDuplicateStorage) {
  for (const std::string kind : {"PersistentVolumeClaim", "ConfigMap"}) {
    const State both = {Make(kind, "", 1, "old"), Make(kind)};
    Learn(Only(both[1]));
    old_ = Only(both[0]);
    EXPECT_EQ(ErrorsAfterUpgrade(old_), Kinds());
    EXPECT_EQ(ErrorsAfterUpgrade(Script{{both}}), kind == "ConfigMap" ? Kinds() : Kinds{kExtra});
  }
}

TEST_F(OracleTest, OnlySomeStatusFieldsMayBeAbsent) {
  const auto errors_without = [&](const std::string& field) {
    Learn(Only(Make("App", "'status':{" + field + "}")));
    return Errors(Only(Make("App")));
  };
  EXPECT_EQ(errors_without("'conditions':[{'type':'Ready','status':'False'}]"), Kinds{kField});
  EXPECT_EQ(errors_without("'completionTime':'2026-01-01T00:00:00Z'"), Kinds{kField});
  EXPECT_EQ(errors_without("'conditions':[{'type':'Progressing','status':'False'}]"), Kinds());
  EXPECT_NE(errors_without("'conditions':[{'type':'Progressing','status':'True'}]"), Kinds());
}

TEST_F(OracleTest, RenewalMustNotStop) {
  for (const std::string kind : {"Lease", "App"}) {
    edit_ = [&](RunRecord& run) {
      protocol::PeriodicChange* change = run.converged[0].add_periodic();
      change->set_group_kind("/" + kind);
      change->set_name("a");
      change->add_paths("spec.time");
    };
    Learn(Only(Make(kind, "'spec':{'time':'2026-01-01T00:00:00Z'}")));
    edit_ = nullptr;
    EXPECT_EQ(Errors(reference_), kind == "App" ? Kinds() : Kinds{kStopsChanging});
  }
}

TEST_F(OracleTest, LostResponseMustNotRepeatATick) {
  int second_ms = 60'000;
  edit_ = [&](RunRecord& run) {
    for (WriteRecord& write : run.writes) {
      write.set_verb("create");
      write.set_kind("Job");
    }
    run.writes[0].set_faulted(true);
    run.writes[1].set_ms(second_ms);
    run.converged[0].add_periodic()->set_group_kind("batch/Job");
    run.converged[0].mutable_periodic(0)->set_name("*");
  };
  Learn({std::vector<State>(2)});
  fault_ = kLostResponse.At(AtStart());
  EXPECT_EQ(Errors(reference_), Kinds());
  second_ms = 20;
  EXPECT_EQ(Errors(reference_), Kinds{kRepeated});
}

TEST_F(OracleTest, StaleViewOfADeletedParentExcusesOnlyALeak) {
  const auto errors = [&](const std::string& kind, const FaultAction& action) {
    const State alive = {Make("App"), Make(kind)}, none, leaked = {Make(kind, "", 2)};
    Learn({{alive}, {none}});
    RunRecord &past = RunOf(reference_), &next = RunOf({{}, {leaked}});
    past.writes[1].set_by(WriteRecord::USER);
    past.writes[1].set_verb("delete");
    past.writes[1].set_kind("App");
    past.writes[1].set_name("a");
    next.writes[0].set_kind(kind);
    next.writes[0].set_name("a");
    Fault stale = action.At(AtRestart());
    stale.set_stale_writes(1);
    if (action.serves_old_state) AddFired(stale, {}, next);
    return ErrorsIn(RestartAtEnd(past, kCrash, next));
  };
  EXPECT_EQ(errors("ConfigMap", kStaleState), Kinds());
  EXPECT_EQ(warnings_.size(), 1u);
  EXPECT_EQ(errors("ConfigMap", ActionOf(Fault())), Kinds{kExtra});
  EXPECT_EQ(errors("Job", kStaleState), Kinds{kRepeated});
}

TEST_F(OracleTest, LongerHistoryMayPassADeadlineThatALongerReferencePasses) {
  const Script expired = Only(Make("App", "'status':{'phase':'Expired'}"));
  Learn(Only(Make("App")));
  alternative_ = expired;
  EXPECT_EQ(Errors(expired), Kinds{kField});
  edit_ = [](RunRecord& run) { run.writes[0].set_ms(1'800'000); };
  EXPECT_EQ(Errors(expired), Kinds());
  alternative_ = reference_;
  EXPECT_EQ(Errors(expired), Kinds{kField});
}

TEST_F(OracleTest, DeadlineMayDeleteAnEstablishedObject) {
  const State alive = {Make("Pod")}, none;
  Learn(Script{{alive}});
  const RunRecord& first = RunOf(reference_);
  edit_ = [](RunRecord& run) { run.writes.back().set_ms(1'800'000); };
  const RunRecord& run = RestartAtEnd(first, kCrash, Record(Script{{none}}));
  alternative_ = Script{{alive, none}};
  EXPECT_EQ(ErrorsIn(run), Kinds());
  alternative_ = reference_;
  EXPECT_EQ(ErrorsIn(run), (Kinds{kDeleted, kMissing}));
}

}  // namespace
}  // namespace try_
