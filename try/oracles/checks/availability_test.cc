// Tests the availability oracle in both directions on constructed records.

#include "try/oracles/checks/availability.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "try/faults/actions.h"
#include "try/state/positions.h"
#include "try/testing/fake_runs.h"

namespace try_ {
namespace {

// The ready Pods of one group during a workload step: after each disruption, and at convergence.
struct ReadyCounts {
  std::vector<uint32_t> dips = {};
  uint32_t end = 0;
  bool converges = true;
};

class AvailabilityTest : public testing::Test {
 protected:
  AvailabilityTest() {
    group_.set_group_kind("apps/StatefulSet");
    group_.set_namespace_("shop");
    group_.set_name("db");
  }

  void UseBudget(uint32_t required) {
    group_.set_group_kind("policy/PodDisruptionBudget");
    group_.set_required(required);
  }

  RunRecord RunOf(const std::vector<ReadyCounts>& steps, int32_t step = 0) {
    RunRecord run;
    SetStart({}, "", run);
    for (const ReadyCounts& counts : steps) {
      for (const uint32_t ready : counts.dips) {
        WriteRecord& write = run.writes.emplace_back();
        write.set_verb("delete");
        write.set_kind("Pod");
        write.set_namespace_("shop");
        write.set_name("db-0");
        write.set_step(step);
        group_.set_ready(ready);
        *write.add_disrupted() = group_;
      }
      if (counts.converges) {
        protocol::Converged& point = run.converged.emplace_back();
        point.set_step(step);
        point.set_writes(static_cast<uint32_t>(run.writes.size()));
        group_.set_ready(counts.end);
        if (counts.end > 0) *point.add_pod_groups() = group_;
      }
      ++step;
    }
    return run;
  }

  // Returns the first difference in words, or "".
  std::string Finding(const RunRecord& run, const RunRecord* old_version = nullptr) {
    const Differences all = CheckAvailability(run, reference_, snapshots_, old_version);
    return all.empty() ? "" : absl::StrCat(TitleOf(all[0].object), " ", Describe(all[0]));
  }

  // The upgrade follows the old version's first convergence point.
  std::string FindingAfterUpgrade(RunRecord old, const RunRecord& next) {
    SetStart({.old_version = true}, "", old);
    return Finding(Restarted(old, kUpgrade.At(WhileIdle(0)), PositionAfterPoint(old, 0), next),
                   &old);
  }

  protocol::PodGroup group_;
  RunRecord reference_;
  SnapshotStore snapshots_{testing::TempDir()};
};

TEST_F(AvailabilityTest, ReportsAnOutageButNotARollOfOnePodAtATime) {
  reference_ = RunOf({{.end = 2}, {.dips = {1, 1}, .end = 2}});
  EXPECT_EQ(Finding(reference_), "");
  EXPECT_EQ(Finding(RunOf({{.end = 2}, {.dips = {1, 1, 1}, .end = 2}})), "");
  RunRecord outage = RunOf({{.end = 2}, {.dips = {1, 0}, .end = 2}});
  EXPECT_EQ(Finding(outage),
            "StatefulSet shop/db has an outage: none of 2 Pods is ready after "
            "\"delete Pod shop/db-0\"");
  outage.writes[1].mutable_disrupted(0)->set_container("of-another-group");
  EXPECT_EQ(Finding(outage), "");
}

TEST_F(AvailabilityTest, AcceptsAnOutageOfAGroupThatIsNewSingleOrGoingAway) {
  const std::vector<std::vector<ReadyCounts>> workloads = {
      {{.dips = {0}, .end = 2}},
      {{.end = 0}, {.dips = {0}, .end = 2}},
      {{.end = 1}, {.dips = {0}, .end = 2}},
      {{.end = 2}, {.dips = {1, 0}, .end = 1}},
      {{.end = 2}, {.dips = {1, 0}, .end = 0}},
  };
  for (std::vector<ReadyCounts> steps : workloads) {
    const RunRecord run = RunOf(steps);
    steps.back().dips.clear();
    reference_ = RunOf(steps);
    EXPECT_EQ(Finding(run), "") << "from " << steps[0].end << " to " << steps.back().end;
  }
}

TEST_F(AvailabilityTest, AcceptsAnOutageThatAnEarlierOfSeveralStepsAsksFor) {
  const RunRecord run = RunOf({{.end = 2}, {.converges = false}, {.dips = {1, 0}, .end = 2}});
  reference_ = RunOf({{.end = 2}, {.end = 0}, {.end = 2}});
  EXPECT_EQ(Finding(run), "");
  reference_ = RunOf({{.end = 2}, {.dips = {1, 0}, .end = 2}, {.end = 2}});
  EXPECT_EQ(Finding(run), "");
  reference_ = RunOf({{.end = 2}, {.end = 2}, {.end = 2}});
  EXPECT_NE(Finding(run), "");
}

TEST_F(AvailabilityTest, AcceptsAnOutageOfTheReferenceRunOnlyInItsStep) {
  const ReadyCounts restart = {.dips = {1, 0}, .end = 2};
  reference_ = RunOf({{.end = 2}, restart, {.end = 2}});
  EXPECT_EQ(Finding(reference_), "");
  EXPECT_EQ(Finding(RunOf({{.end = 2}, restart, {.end = 2}})), "");
  EXPECT_NE(Finding(RunOf({{.end = 2}, restart, restart})), "");
}

TEST_F(AvailabilityTest, ReportsAnOutageInAnUpgradeUnlessTheOldVersionCausesIt) {
  const ReadyCounts steady = {.end = 2}, restart = {.dips = {1, 0}, .end = 2};
  reference_ = RunOf({steady, steady});
  const RunRecord old = RunOf({steady, steady});
  EXPECT_EQ(FindingAfterUpgrade(old, RunOf({{.dips = {1, 1}, .end = 2}})), "");
  EXPECT_NE(FindingAfterUpgrade(old, RunOf({restart})), "");
  EXPECT_NE(FindingAfterUpgrade(old, RunOf({restart}, 1)), "");
  EXPECT_EQ(FindingAfterUpgrade(RunOf({steady, restart}), RunOf({restart}, 1)), "");
}

TEST_F(AvailabilityTest, ReportsAnExceededBudgetOnceEvenWithoutFaults) {
  UseBudget(2);
  const std::vector<ReadyCounts> two_at_a_time = {{.end = 3}, {.dips = {2, 1}, .end = 3}};
  const std::string exceeded =
      "PodDisruptionBudget shop/db is exceeded: it has 1 of 3 Pods ready after "
      "\"delete Pod shop/db-0\", and requires 2";
  reference_ = RunOf({{.end = 3}, {.dips = {2, 2, 2}, .end = 3}});
  EXPECT_EQ(Finding(reference_), "");
  EXPECT_EQ(Finding(RunOf(two_at_a_time)), exceeded);
  reference_ = RunOf(two_at_a_time);
  EXPECT_EQ(Finding(reference_), exceeded);
  EXPECT_EQ(Finding(RunOf(two_at_a_time)), "");
}

TEST_F(AvailabilityTest, AcceptsWhatABudgetAllowsOneReplacementAndAScaleDown) {
  UseBudget(1);
  reference_ = RunOf({{.end = 3}, {.dips = {2, 1}, .end = 3}});
  EXPECT_EQ(Finding(reference_), "");
  UseBudget(3);
  reference_ = RunOf({{.end = 3}, {.dips = {2, 2, 2}, .end = 3}});
  EXPECT_EQ(Finding(reference_), "");
  reference_ = RunOf({{.end = 3}, {.dips = {2, 1}, .end = 1}});
  EXPECT_EQ(Finding(reference_), "");
}

TEST_F(AvailabilityTest, ReportsAnAbandonedLockThatTheReferenceRunRenews) {
  reference_ = RunOf({{}});
  RunRecord run = RunOf({{}});
  run.converged[0].add_abandoned_locks("Lease shop/leader");
  EXPECT_EQ(Finding(run), "");
  reference_.converged[0].add_renewed_locks("Lease shop/leader");
  EXPECT_EQ(Finding(run),
            "the controller is left without a leader: no process renews or acquires "
            "Lease shop/leader");
  run.converged[0].add_renewed_locks("Lease shop/leader-of-a-new-process");
  EXPECT_EQ(Finding(run), "");
}

}  // namespace
}  // namespace try_
