#include "try/oracles/experiments/finished_work.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/temp_directory.h"
#include "try/oracles/checks/state.h"
#include "try/testing/fake_facts.h"

namespace try_::finished_work_test {
namespace {

using nlohmann::json;
using Objects = std::vector<json>;

json Generated(const char* kind, const json& spec) {
  return {{"kind", kind}, {"metadata", {{"generateName", "work-"}}}, {"spec", spec}};
}

json Job(const char* part, const char* generation, const char* outcome = "Complete") {
  json job = Generated("Job", {{"part", part}, {"generation", generation}});
  job["status"]["conditions"] = json::array({{{"type", outcome}, {"status", "True"}}});
  return job;
}

json Note(const char* text) { return Generated("ConfigMap", {{"text", text}}); }

class FinishedWorkTest : public testing::Test {
 protected:
  FinishedWorkTest() { std::filesystem::create_directory(directory_.name() + "/snapshots"); }

  std::string Save(Objects objects) {
    protocol::Snapshot snapshot;
    for (size_t at = 0; at < objects.size(); ++at) {
      json& metadata = objects[at]["metadata"];
      if (!metadata.contains("name")) metadata["name"] = absl::StrCat("work-x", at, "z");
      const std::string digest = absl::StrCat(++files_);
      protocol::SaveFakeObject(directory_.name(), digest, objects[at].dump());
      (*snapshot.mutable_objects())[digest] = digest;
    }
    const std::string id = absl::StrCat(++files_);
    std::ofstream(directory_.name() + "/snapshots/" + id) << snapshot.SerializeAsString();
    return id;
  }

  // Returns a run whose step meets `at_step`, and that ends with `end`.
  const RunRecord& RunTo(const Objects& end, const Objects& at_step = {}) {
    RunRecord& run = runs_.emplace_back();
    for (const Objects* objects : {&at_step, &end}) {
      WriteRecord& write = run.writes.emplace_back();
      write.set_by(objects == &end ? WriteRecord::CONTROLLER : WriteRecord::USER);
      write.set_changed(true);
      write.set_snapshot(run.snapshot = Save(*objects));
    }
    run.converged.emplace_back().set_snapshot(run.snapshot);
    return run;
  }

  // Returns whether the run differs from the first order, and all of that is explained.
  bool IsExplained(const RunRecord& run, const std::vector<Objects>& ends) {
    std::vector<const RunRecord*> orders;
    for (const Objects& end : ends) orders.push_back(&RunTo(end));
    const Stage stage = {.state = &snapshots_.Get(run.snapshot)};
    Differences differences = CompareStates(snapshots_.Get(orders[0]->snapshot), *stage.state);
    EXPECT_FALSE(differences.empty());
    MarkFinishedWork(run, stage, orders, snapshots_, differences);
    return std::ranges::all_of(differences, [](const Difference& one) {
      return one.when.contains(Qualifier::kOtherPath);
    });
  }

  const base::TempDirectory directory_{{testing::TempDir()}};
  SnapshotStore snapshots_{directory_.name()};
  std::deque<RunRecord> runs_;
  int files_ = 0;
  const std::vector<Objects> jobs_ = {{Job("a", "1"), Job("b", "1")},
                                      {Job("a", "2"), Job("b", "2")}};
};

TEST_F(FinishedWorkTest, AValueMustComeFromSomeOrder) {
  EXPECT_TRUE(IsExplained(RunTo({Job("a", "1"), Job("b", "2")}), jobs_));
  EXPECT_FALSE(IsExplained(RunTo({Job("a", "1"), Job("b", "3")}), jobs_));
}

TEST_F(FinishedWorkTest, AJobCannotStandInForAnother) {
  EXPECT_FALSE(IsExplained(RunTo({Job("a", "1"), Job("a", "2")}), jobs_));
  EXPECT_FALSE(IsExplained(RunTo({Job("a", "1")}), jobs_));
}

TEST_F(FinishedWorkTest, WorkIsDoneAtMostOnceBeforeTheStepAndOnceAfterIt) {
  Objects twice = {Job("a", "1"), Job("b", "1"), Job("a", "2"), Job("b", "2")};
  EXPECT_TRUE(IsExplained(RunTo(twice), jobs_));
  twice.push_back(Job("b", "2"));
  EXPECT_FALSE(IsExplained(RunTo(twice), jobs_));
}

TEST_F(FinishedWorkTest, ADigestIsFreeOnlyIfTheOrdersDisagreeOnIt) {
  const RunRecord& run = RunTo({Job("c0ffee33", "2")});
  EXPECT_TRUE(IsExplained(run, {{Job("c0ffee11", "1")}, {Job("c0ffee22", "2")}}));
  EXPECT_FALSE(IsExplained(run, {{Job("c0ffee11", "1")}, {Job("c0ffee11", "2")}}));
}

TEST_F(FinishedWorkTest, OnlyAnOvertakenJobThatIsRunAgainMayFail) {
  const json running = Job("a", "1", "Running"), failed = Job("a", "1", "Failed");
  const Objects again = {failed, Job("a", "2"), Job("b", "2")};
  const std::vector<Objects> orders = {{Job("a", "1"), Job("a", "2"), Job("b", "2")}, jobs_[1]};
  EXPECT_TRUE(IsExplained(RunTo(again, {running}), orders));
  EXPECT_FALSE(IsExplained(RunTo(again), orders));
  EXPECT_FALSE(IsExplained(RunTo({failed, Job("b", "2")}, {running}), jobs_));
}

TEST_F(FinishedWorkTest, UnfinishedWorkIsNoRecord) {
  EXPECT_FALSE(IsExplained(RunTo({Job("a", "1"), Job("b", "2", "Running")}), jobs_));
}

TEST_F(FinishedWorkTest, AnObjectThatASpecUsesIsNoRecord) {
  EXPECT_TRUE(IsExplained(RunTo({Note("a 2")}), {{Note("a 1")}, {Note("b 2")}}));
  const json user = {
      {"kind", "Deployment"}, {"metadata", {{"name", "db"}}}, {"spec", {{"config", "work-x0z"}}}};
  EXPECT_FALSE(IsExplained(RunTo({Note("a 2"), user}), {{Note("a 1"), user}, {Note("b 2"), user}}));
}

TEST_F(FinishedWorkTest, WithoutAnEarlyStepMembersMayOnlyChangePlaces) {
  const auto naming = [](const char* job) {
    return json{{"kind", "App"}, {"metadata", {{"name", "a"}}}, {"status", {{"last", job}}}};
  };
  const std::vector<Objects> usual = {{Job("a", "1"), Job("b", "2"), naming("work-x0z")}};
  EXPECT_TRUE(IsExplained(RunTo({Job("a", "1"), Job("b", "2"), naming("work-x1z")}), usual));
  EXPECT_FALSE(IsExplained(RunTo({Job("a", "2"), Job("b", "1"), naming("work-x1z")}), usual));
}

}  // namespace
}  // namespace try_::finished_work_test
