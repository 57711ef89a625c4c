// Tests the faults that aim at a one-off Pod while it runs an image.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/temp_directory.h"
#include "try/faults/actions.h"
#include "try/faults/lists.h"
#include "try/faults/pods.h"
#include "try/testing/fake_facts.h"
#include "try/testing/fake_runs.h"

namespace try_::running_work_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class RunningWorkTest : public testing::Test {
 protected:
  RunningWorkTest() {
    std::filesystem::create_directory(directory_.name() + "/snapshots");
    run_.observations.add_real_images("migrator");
    SetStart({}, Save(), run_);
  }

  std::string Save() {
    const std::string id = absl::StrCat(++files_);
    protocol::Snapshot snapshot;
    protocol::SaveFakeObject(directory_.name(), id, pod_.dump());
    (*snapshot.mutable_objects())["pod"] = id;
    std::ofstream(directory_.name() + "/snapshots/" + id) << snapshot.SerializeAsString();
    return id;
  }

  WriteRecord& Write(WriteRecord::Writer by, const char* verb) {
    WriteRecord& write = run_.writes.emplace_back();
    write.set_by(by);
    write.set_verb(verb);
    write.set_changed(true);
    write.set_snapshot(Save());
    return write;
  }

  void SetStarted(bool is_started, const char* statuses = "containerStatuses") {
    pod_["status"][statuses] = nlohmann::json::array({{{"name", "sql"}, {"started", is_started}}});
    Write(WriteRecord::CLUSTER, "update").set_kind("Pod");
  }

  void Commit(const char* tag, const char* sender = "shop/migrate/sql") {
    WriteRecord& write = Write(WriteRecord::EXTERNAL, "change");
    write.set_subresource(tag);
    write.set_actor(sender);
  }

  PlanInput Input() { return {options_, snapshots_, run_, TargetsOf(run_, snapshots_)}; }

  const base::TempDirectory directory_{{testing::TempDir()}};
  SnapshotStore snapshots_{directory_.name()};
  PlannerOptions options_;
  RunRecord run_;
  int files_ = 0;
  nlohmann::json pod_ = nlohmann::json::parse(R"({
      "kind": "Pod", "metadata": {"namespace": "shop", "name": "migrate"},
      "spec": {"restartPolicy": "Never", "containers": [{"name": "sql", "image": "migrator"}]}})");
};

TEST_F(RunningWorkTest, ACommitCountsOnlyForThePodThatSendsIt) {
  SetStarted(true);
  Commit("CREATE ROLE", /*sender=*/"");
  Commit("CREATE TABLE", "shop/other/sql");
  EXPECT_THAT(CommitsOfPods(Input()), ElementsAre(2));
  EXPECT_THAT(AtRealWork(kKilledContainer, Input()), testing::SizeIs(1));
}

TEST_F(RunningWorkTest, OnlyAThoroughSearchTakesEachOfSimilarCommits) {
  SetStarted(true);
  for (const char* tag : {"INSERT", "INSERT", "ALTER TABLE", "INSERT"}) Commit(tag);
  EXPECT_THAT(CommitsOfPods(Input()), ElementsAre(1, 3, 4));
  options_.thorough = true;
  EXPECT_THAT(CommitsOfPods(Input()), ElementsAre(1, 2, 3, 4));
}

TEST_F(RunningWorkTest, AServerAStubAndATerminatingPodAreNoWork) {
  const nlohmann::json job = pod_;
  for (const auto& [path, value] : {std::pair("/spec/restartPolicy", "Always"),
                                    {"/spec/containers/0/image", "stubbed"},
                                    {"/metadata/deletionTimestamp", "now"}}) {
    pod_ = job;
    pod_[nlohmann::json::json_pointer(path)] = value;
    SetStarted(true);
    Commit(path);
    EXPECT_THAT(AtRealWork(kKilledContainer, Input()), IsEmpty()) << path;
  }
}

TEST_F(RunningWorkTest, AnInitContainerIsWorkToo) {
  pod_["spec"]["initContainers"] = pod_["spec"]["containers"];
  pod_["spec"].erase("containers");
  SetStarted(true, "initContainerStatuses");
  Commit("INSERT");
  EXPECT_THAT(AtRealWork(kKilledContainer, Input()), testing::SizeIs(2));
}

TEST_F(RunningWorkTest, KillsAContainerOnceWhileItRunsAndAfterEachCommit) {
  SetStarted(false);
  EXPECT_THAT(AtRealWork(kKilledContainer, Input()), IsEmpty());
  SetStarted(true);
  Commit("CREATE TABLE");
  SetStarted(true);
  std::vector<std::string> texts;
  for (const Fault& fault : AtRealWork(kKilledContainer, Input())) texts.push_back(Describe(fault));
  EXPECT_THAT(
      texts,
      ElementsAre("container sql of Pod shop/migrate of the first start is killed while it runs",
                  testing::AllOf(HasSubstr("container sql of Pod shop/migrate is killed after"),
                                 HasSubstr("CREATE TABLE"))));
}

TEST_F(RunningWorkTest, AnEarlyStepFollowsACommitIfAStepRemains) {
  SetStarted(true);
  Commit("CREATE TABLE");
  const auto at_commits = [&] {
    return std::ranges::count_if(kEarlyStep.plan(Input()), [](const Faults& list) {
      return list[0].trigger().write().subresource() == "CREATE TABLE";
    });
  };
  EXPECT_EQ(at_commits(), 0);
  options_.workload = {"apply edit"};
  EXPECT_EQ(at_commits(), 1);
}

}  // namespace
}  // namespace try_::running_work_test
