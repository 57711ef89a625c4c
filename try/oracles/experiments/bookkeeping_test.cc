// Tests records of history, and bugs that resemble them, with controllers that are functions.

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "nlohmann/json.hpp"
#include "try/faults/lists.h"
#include "try/oracles/oracle.h"
#include "try/testing/fake_facts.h"
#include "try/testing/fake_runs.h"

namespace try_ {
namespace {

using nlohmann::json;

// One process of a controller. It does all its work and then converges.
struct Process {
  json objects;  // By kind. "external" is the external state.
  Fault fault;
  uint32_t seed;
  bool is_first;
  std::string random;                // Differs with the seed, and between processes.
  std::function<void()> store = {};  // Makes a write of `objects`.

  json& At(const std::string& pointer) { return objects[json::json_pointer(pointer)]; }
  int Number(const std::string& pointer) {
    return At(pointer).is_null() ? 0 : At(pointer).get<int>();
  }
  void Set(const std::string& pointer, const json& value) {
    At(pointer) = value;
    store();
  }
  // How often its first write fails.
  uint32_t failures() const {
    if (fault.action() == kRejectedWrite.name) return fault.max_rejections();
    const bool fails_once =
        fault.action() == kLostRequest.name || fault.action() == kEarlyStep.name;  // By a conflict.
    return fails_once ? 1 : 0;
  }
  // The hosts that it sees, one state after the other.
  std::vector<std::string> views() const {
    if (fault.action() == kDisconnectedWatch.name) return {"a", "a b c"};
    if (fault.action() == kStaleState.name) return {"a b", "a b c"};
    if (fault.action() == kDowntime.name) return {"a b c"};
    return {"a", "a b", "a b c"};
  }
};

class BookkeepingTest : public testing::Test, public Runner {
 protected:
  using Controller = std::function<void(Process&)>;

  void Prefetch(const RunRequest&, uint32_t) override {}
  const RunRecord* Run(const RunRequest& request) override {
    if (const auto known = runs_.find(request); known != runs_.end()) return &known->second;
    const auto stop = std::ranges::find_last_if(request.faults, IsCrash);
    if (stop.empty()) return &(runs_[request] = RunProcess(request, start_));
    RunRequest before = request, after = request;
    before.faults.assign(request.faults.begin(), stop.begin());
    after.faults.assign(stop.begin() + 1, stop.end());
    const RunRecord& first = *Run(before);
    const Position crash =
        FurtherPositionOf(stop.front().trigger(), first, TargetsOf(first, snapshots_)).value();
    const RunRecord next = RunProcess(after, StateAt(first, crash));
    return &(runs_[request] = Restarted(first, stop.front(), crash, next));
  }

  RunRecord RunProcess(const RunRequest& request, const std::string& snapshot) {
    RunRecord run = {.end = RunRecord::End::kConverged, .snapshot = snapshot};
    SetStart(request, snapshot, run);
    Process process = {.objects = states_.at(snapshot),
                       .fault = FaultOfLastProcess(request),
                       .seed = request.seed,
                       .is_first = snapshot == start_,
                       .random = absl::StrCat("r", 1000 + request.seed, "x", snapshot)};
    process.store = [&] {
      run.writes.emplace_back().set_snapshot(run.snapshot = Save(process.objects));
      run.writes.back().set_changed(true);
    };
    const auto let_cluster_write = [&] {
      process.store();
      run.writes.back().set_by(WriteRecord::CLUSTER);
    };
    if (process.fault.action() == kDowntime.name) let_cluster_write();
    controller_(process);
    if (run.writes.empty()) let_cluster_write();
    run.converged.emplace_back().set_snapshot(run.snapshot);
    run.converged.back().set_writes(static_cast<uint32_t>(run.writes.size()));
    if (process.objects.contains("Panic")) run.observations.add_panics("panic: a");
    return run;
  }

  std::string Save(const json& objects) {
    const std::string id = absl::StrCat(100000 + states_.size());
    states_[id] = objects;
    protocol::Snapshot snapshot;
    for (const auto& [kind, fields] : objects.items()) {
      if (kind == "Panic") continue;
      json object = fields;
      if (kind == "external") {
        snapshot.set_external(id + kind);
      } else {
        object["kind"] = kind;
        object["metadata"]["name"] = "a";
        (*snapshot.mutable_objects())[kind] = id + kind;
      }
      protocol::SaveFakeObject(directory_, id + kind, object.dump());
    }
    std::filesystem::create_directories(directory_ + "/snapshots");
    std::ofstream(directory_ + "/snapshots/" + id) << snapshot.SerializeAsString();
    return id;
  }

  void Given(Controller controller) {
    controller_ = std::move(controller);
    start_ = Save({{"App", {{"spec", {{"size", 3}}}}}});
    snapshots_.SetMask({});
    oracle_.reset();
    runs_.clear();
    oracle_.emplace(*Run({}), *this, snapshots_, OracleOptions{});
    WriteTarget creation;
    creation.set_verb("create");
    creation.set_occurrence(1);
    oracle_->bookkeeping().set_targets({creation});
    oracle_->bookkeeping().set_lagging_runs({{.faults = {kDisconnectedWatch.At(AtStart())}}});
  }

  // These return "pass", "warning" or "bug".
  std::string VerdictOf(const RunRequest& request) {
    const Differences differences = oracle_->Check(*Run(request), {}).differences;
    if (differences.empty()) return "pass";
    return HasError(differences) ? "bug" : "warning";
  }
  std::string After(const FaultAction& action, uint32_t seed = 0) {
    return VerdictOf({.faults = {action.At(AtStart())}, .seed = seed});
  }
  // The crash follows this number of writes; by default it comes at convergence.
  std::string AfterCrash(size_t writes = 0, const FaultAction& action = ActionOf(Fault())) {
    Faults faults = {kCrash.At(
        writes == 0 ? WhileIdle(0) : AfterWrite(TargetAt(*Run({}), writes - 1, snapshots_)))};
    if (&action != &ActionOf(Fault())) faults.push_back(action.At(AtRestart()));
    return VerdictOf({.faults = faults});
  }

  const std::string directory_ = testing::TempDir() + "/bookkeeping";
  SnapshotStore snapshots_{directory_};
  std::optional<Oracle> oracle_;
  Controller controller_;
  std::string start_;
  std::map<std::string, json> states_;
  std::map<RunRequest, RunRecord> runs_;
};

void CountStart(Process& process) {
  process.Set("/App/status/n", process.Number("/App/status/n") + 1);
}

TEST_F(BookkeepingTest, ACounterOfStartsIsARecordOnlyWhereNothingActsOnIt) {
  for (const auto& [pointer, verdict] :
       std::map<std::string, std::string>{{"/App/status/n", "warning"},
                                          {"/Service/metadata/annotations/n", "warning"},
                                          {"/StatefulSet/spec/replicas", "bug"},
                                          {"/ConfigMap/data/n", "bug"},
                                          {"/external/status/n", "bug"}}) {
    Given([at = pointer](Process& process) { process.Set(at, process.Number(at) + 1); });
    EXPECT_EQ(AfterCrash(), verdict) << pointer;
  }
}

TEST_F(BookkeepingTest, ACounterMustNotDriveAnEffect) {
  for (const std::string kind : {"Job", "Panic"}) {
    Given([&](Process& process) {
      CountStart(process);
      if (process.Number("/App/status/n") == 5) process.Set("/" + kind + "/spec/a", 1);
    });
    EXPECT_EQ(AfterCrash(), "bug") << kind;
  }
}

TEST_F(BookkeepingTest, AWrongNumberThatStaysIsNoCounter) {
  Given([](Process& process) {
    process.Set("/App/status/n", process.Number("/App/status/n") == 0 ? 1 : 2);
  });
  EXPECT_EQ(AfterCrash(), "bug");
}

TEST_F(BookkeepingTest, ASizeFromTheSpecMustNotBeAddedTwice) {
  Given([](Process& process) {
    process.Set("/App/status/n",
                process.Number("/App/status/n") + process.Number("/App/spec/size"));
  });
  EXPECT_EQ(AfterCrash(), "bug");
}

TEST_F(BookkeepingTest, FailuresMayBeCountedInTheStatusOrInMemory) {
  Given([](Process& process) { process.Set("/App/status/n", process.failures()); });
  EXPECT_EQ(After(kLostRequest), "warning");
  EXPECT_EQ(After(kEarlyStep), "warning");
  // Its back-off outlasts further rejections.
  Given([](Process& process) {
    if (process.failures() > 0) CountStart(process);
    process.Set("/App/status/phase", "Ready");
  });
  EXPECT_EQ(After(kLostRequest), "warning");
  EXPECT_EQ(After(kEarlyStep), "warning");
}

TEST_F(BookkeepingTest, ACounterExcusesADatedFailureButNoStuckStatus) {
  const json dated = {{"time", "2026-01-01T00:00:00Z"}, {"text", "failed"}};
  const json condition = {{"type", "Degraded"}, {"status", "True"}, {"time", dated["time"]}};
  for (const json& left : {dated, json("Failed"), json::array({condition})}) {
    Given([&](Process& process) {
      if (process.failures() > 0) process.At("/App/status/last") = left;
      process.Set("/App/status/n", process.failures());
    });
    EXPECT_EQ(After(kLostRequest), left == dated ? "warning" : "bug") << left;
  }
}

TEST_F(BookkeepingTest, TheLastFailureMayStayButNoResultOfIt) {
  const auto verdict_if_left = [&](const std::string& pointer,
                                   std::function<json(std::string)> of) {
    Given([=](Process& process) {
      process.At("/App/status/message") = "fine";
      if (process.failures() > 0)
        process.At(pointer) = of(absl::StrCat("HTTP ", process.fault.code()));
      process.store();
    });
    return After(kLostRequest);
  };
  const auto text = [](const std::string& error) { return json(error); };
  const auto time = [](const std::string&) { return json("2026-01-01T00:00:00Z"); };
  const auto word = [](const std::string&) { return json("Failed"); };
  const auto condition = [](const std::string& error) {
    return json::array({{{"type", "Degraded"}, {"status", "True"}, {"message", error}}});
  };
  EXPECT_EQ(verdict_if_left("/App/status/last", text), "warning");
  EXPECT_EQ(verdict_if_left("/App/status/last", time), "warning");
  EXPECT_EQ(verdict_if_left("/App/status/last", word), "bug");
  EXPECT_EQ(verdict_if_left("/App/status/message", text), "bug");
  EXPECT_EQ(verdict_if_left("/App/status/conditions", condition), "bug");
  EXPECT_EQ(verdict_if_left("/ConfigMap/data/last", text), "bug");
}

TEST_F(BookkeepingTest, AProcessMayStoreItsIdentityButNotReplaceACredential) {
  Given([](Process& process) { process.Set("/App/status/id", process.random); });
  EXPECT_EQ(AfterCrash(), "warning");
  for (const std::string pointer : {"/Secret/data/id", "/ConfigMap/data/id"}) {
    Given([&](Process& process) { process.Set(pointer, absl::Base64Escape(process.random)); });
    EXPECT_EQ(AfterCrash(), "bug") << pointer;
  }
  Given([](Process& process) {
    process.Set("/App/status/id",
                "-----BEGIN KEY-----\n" + process.random + "\n-----END KEY-----\n");
  });
  EXPECT_EQ(AfterCrash(), "bug");
}

TEST_F(BookkeepingTest, APasswordOfPunctuationMarksIsNoRandomOrder) {
  Given([](Process& process) {
    std::string password = "!";
    for (const char c : process.random) password += "!$#%&*+-?@"[c % 10];
    process.Set("/Secret/data/password", absl::Base64Escape(password));
  });
  EXPECT_EQ(AfterCrash(), "bug");
}

TEST_F(BookkeepingTest, AnIdentifierMustNotLeaveItsCopyOrChangeAfterAnError) {
  Given([](Process& process) {
    if (!process.objects.contains("external")) process.Set("/external/id", process.random);
    process.Set("/App/status/id", process.random);
  });
  EXPECT_EQ(AfterCrash(), "bug");
  Given([](Process& process) {
    const bool has_failed = process.fault.action() == kFailedRead.name;
    if (has_failed || process.At("/App/status/id").is_null())
      process.Set("/App/status/id", process.random);
  });
  EXPECT_EQ(AfterCrash(0, kFailedRead), "bug");
}

TEST_F(BookkeepingTest, ALogMayGrowButNotAListOfMembers) {
  const json dated = {{"time", "2026-01-01T00:00:00Z"}, {"text", "started"}};
  for (const json& entry : {dated, json("db-0")}) {
    Given([&](Process& process) {
      process.At("/App/status/list").push_back(entry);
      process.store();
    });
    EXPECT_EQ(AfterCrash(), entry == dated ? "warning" : "bug");
  }
}

// Stores each view with a version, and copies that to the status.
void PublishViews(Process& process, bool skips_version = false) {
  for (const std::string& hosts : process.views()) {
    if (process.At("/ConfigMap/data/hosts") == hosts) continue;
    const int version = process.Number("/ConfigMap/data/version") + (skips_version ? 0 : 1);
    process.At("/ConfigMap/data/hosts") = hosts;
    process.Set("/ConfigMap/data/version", version);
    process.Set("/App/status/version", absl::StrCat("v", version));
  }
}

TEST_F(BookkeepingTest, AVersionAndItsCopyMayBeHigherOrLower) {
  Given([](Process& process) { PublishViews(process); });
  EXPECT_EQ(AfterCrash(0, kStaleState), "warning");
  EXPECT_EQ(After(kDisconnectedWatch), "warning");
}

TEST_F(BookkeepingTest, AVersionMayBePartOfAFile) {
  Given([&](Process& process) {
    int version = process.is_first ? 0 : 3;
    for (const std::string& hosts : process.views())
      process.Set("/ConfigMap/data/file", absl::StrCat("port=1\nversion=", ++version, "\n", hosts));
  });
  EXPECT_EQ(AfterCrash(0, kStaleState), "warning");
}

TEST_F(BookkeepingTest, AVersionMustRiseWithEachChangeAndOnlyThen) {
  Given([&](Process& process) { PublishViews(process, !process.is_first); });
  EXPECT_EQ(AfterCrash(2), "bug");
  Given([](Process& process) {
    PublishViews(process);
    if (process.failures() == 0) return;
    process.Set("/ConfigMap/data/version", 4);
    process.Set("/App/status/version", "v4");
  });
  EXPECT_EQ(After(kLostRequest), "bug");
}

TEST_F(BookkeepingTest, TheCopyOfAVersionMustBeCurrent) {
  Given([](Process& process) {
    PublishViews(process);
    if (process.fault.action() == kStaleState.name) process.Set("/App/status/version", "v2");
  });
  EXPECT_EQ(AfterCrash(0, kStaleState), "bug");
}

TEST_F(BookkeepingTest, ATotalThatDoesNotDependOnTheViewsIsNoVersion) {
  Given([](Process& process) {
    for (const char* item : {"a", "b"}) {
      process.At("/ConfigMap/data/last") = item;
      process.Set("/ConfigMap/data/total", process.Number("/ConfigMap/data/total") + 1);
    }
  });
  EXPECT_EQ(AfterCrash(2), "bug");
}

TEST_F(BookkeepingTest, ALogOfViewsMaySkipAStateButNotTheLast) {
  Given([](Process& process) {
    for (const std::string& hosts : process.views()) {
      if (hosts == "a b c" && process.failures() > 0) continue;
      process.At("/App/status/log").push_back({{"time", "2026-01-01T00:00:00Z"}, {"seen", hosts}});
      process.store();
    }
  });
  EXPECT_EQ(After(kDisconnectedWatch), "warning");
  EXPECT_EQ(After(kLostRequest), "bug");
}

TEST_F(BookkeepingTest, ALogMayDropItsOldestEntryButNoOther) {
  for (const int dropped : {0, 1}) {
    Given([&](Process& process) {
      for (const std::string& hosts : process.views()) {
        json& log = process.At("/App/status/log");
        if (log.size() == 2) log.erase(log.begin() + dropped);
        log.push_back({{"time", "2026-01-01T00:00:00Z"}, {"seen", hosts}});
        process.store();
      }
    });
    const bool is_oldest = dropped == 0;
    EXPECT_EQ(After(is_oldest ? kDisconnectedWatch : kStaleState), is_oldest ? "warning" : "bug");
  }
}

TEST_F(BookkeepingTest, AVersionMaySkipWhatHappenedDuringADowntime) {
  Given([](Process& process) {
    process.Set("/Job/spec/a", 1);
    PublishViews(process);
  });
  oracle_->bookkeeping().set_lagging_runs({});  // It reads without a cache.
  EXPECT_EQ(AfterCrash(1, kDowntime), "warning");
  EXPECT_EQ(AfterCrash(1, kStaleState), "bug");
}

TEST_F(BookkeepingTest, ADowntimeMayMissOnlyANumberThatARaceChanges) {
  const auto given = [&](const json& usual, const json& in_race) {
    Given([=](Process& process) {
      if (!process.is_first) return;  // The Job's Pods have ended.
      process.Set("/Job/spec/a", 1);
      process.Set("/App/status/seen", process.fault.order() == 1 ? in_race : usual);
    });
  };
  given(5, 4);
  EXPECT_EQ(AfterCrash(1, kDowntime), "warning");
  EXPECT_EQ(AfterCrash(1), "bug");
  given(5, 5);
  EXPECT_EQ(AfterCrash(1, kDowntime), "bug");
  given("east", "west");
  EXPECT_EQ(AfterCrash(1, kDowntime), "bug");
}

TEST_F(BookkeepingTest, ANumberThatOnlyADowntimeLeavesIsNoVersion) {
  Given([](Process& process) {
    process.Set("/Job/spec/a", 1);
    if (process.fault.action() == kDowntime.name) process.Set("/App/status/failed", 1);
  });
  EXPECT_EQ(AfterCrash(1, kDowntime), "bug");
}

TEST_F(BookkeepingTest, AMarkerOfWorkInProgressIsNoLastFailure) {
  Given([](Process& process) {
    process.Set("/App/status/work", {{"since", "2026-01-01T00:00:00Z"}});
    if (process.failures() == 0) process.Set("/App/status", json::object());
  });
  EXPECT_EQ(After(kLostRequest), "bug");
}

TEST_F(BookkeepingTest, AReplacedMemberMustNotStayInItsList) {
  const auto member = [](const char* ip) {
    return json{{"ip", ip}, {"at", "2026-01-01T00:00:00Z"}};
  };
  Given([&](Process& process) {
    if (process.is_first) {
      process.Set("/App/status/members", json::array({member("old")}));
      process.Set("/App/status/members", json::array({member("new")}));
    } else {
      process.Set("/App/status/members", json::array({member("old"), member("new")}));
    }
  });
  EXPECT_EQ(AfterCrash(1, kDowntime), "bug");
}

TEST_F(BookkeepingTest, AnOrderMayDependOnEntropyButNoOtherWrongValue) {
  constexpr uint32_t kUnlucky = 50;
  for (const std::string wrong : {"b,a", "a,a"}) {
    Given([&](Process& process) {
      process.Set("/ConfigMap/data/hosts", process.seed == kUnlucky ? wrong : "a,b");
    });
    EXPECT_EQ(After(kLostRequest, kUnlucky), wrong == "b,a" ? "warning" : "bug");
  }
  Given([](Process& process) {
    process.Set("/ConfigMap/data/hosts", process.failures() > 0 ? "b,a" : "a,b");
  });
  EXPECT_EQ(After(kLostRequest), "bug");
}

TEST_F(BookkeepingTest, ARandomOrderIsNoFreshValue) {
  Given([&](Process& process) {
    std::vector<std::string> hosts = {"a", "b", "c", "d"};
    const uint32_t first = process.seed + (process.is_first ? 0 : 1);
    std::rotate(hosts.begin(), hosts.begin() + first % hosts.size(), hosts.end());
    process.Set("/ConfigMap/data/hosts", absl::StrJoin(hosts, ","));
  });
  EXPECT_EQ(AfterCrash(), "warning");
}

TEST_F(BookkeepingTest, AHistoryWithoutADifferenceNeedsNoExperiment) {
  Given([](Process& process) { process.Set("/App/status/n", 1); });
  const size_t runs = runs_.size();
  EXPECT_EQ(AfterCrash(), "pass");
  EXPECT_EQ(runs_.size(), runs + 1);
}

}  // namespace
}  // namespace try_
