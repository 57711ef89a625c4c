// Shows for each default rule a difference whose result depends on it.

#include "try/oracles/rules/rules.h"

#include <gtest/gtest.h>

#include "absl/algorithm/container.h"
#include "absl/strings/str_split.h"

namespace try_ {
namespace {

struct RuleExample {
  Action result;
  CheckKind check;
  std::string object;  // KIND, or KIND/OWNER.
  std::string field;
  std::set<Qualifier> when;
  std::string faults;
};

std::vector<RuleExample> RuleExamples() {
  using enum Action;
  using enum CheckKind;
  using enum Qualifier;
  return {
      {kWarn, kVerify, "cluster", "", {kNeverRepaired}, "deleted-child"},
      {kIgnore, kMissing, "ConfigMap", "", {kNeverRepaired}, "deleted-child"},
      {kIgnore, kMissing, "Job", "", {kLongerRun}, "crash"},
      {kIgnore, kMissing, "Service", "", {kAfterRestart}, "crash"},
      {kIgnore, kMissing, "ConfigMap", "", {kCleanedUp}, "crash"},
      {kWarn, kLeftover, "ConfigMap", "", {}, "crash"},
      {kWarn, kUnlockedList, "Node", "spec.taints", {}, "crash"},
      {kFail, kMovedByRestart, "App", "status.nextCheck", {}, "crash"},
      {kFail, kMovedByRestart, "Secret", "data.expiry", {}, "crash"},
      {kFail, kFutureTime, "App", "status.expiry", {}, "crash"},
      {kIgnore, kFutureTime, "App", "status.expiry", {kVaries}, "crash"},
      {kWarn, kOnlyAfterEdit, "Service", "", {}, "crash"},
      {kFail, kPathDependent, "ConfigMap", "data.size", {kIgnoredEdit}, "derived-edit"},
      {kWarn, kRejected, "controller", "patch Job", {kImmutable}, "derived-edit"},
      {kWarn, kSuccessInRollout, "App", "", {}, "crash"},
      {kWarn, kUnwatched, "ConfigMap", "", {}, "deleted-child"},
      {kIgnore, CheckKind::kOrder, "App", "spec.zones", {kVaries}, "crash"},
      {kWarn, kField, "App", "spec.zone", {kVaries}, "crash"},
      {kFail, kExtra, "Job", "", {kVaries}, "race"},
      {kIgnore, kDeleted, "Pod", "", {kUnfinished}, "early-step"},
      {kIgnore, kOutage, "StatefulSet", "", {}, "lost-pods"},
      {kIgnore, kOutage, "StatefulSet", "", {}, "stale-state"},
      {kFail, kOutage, "StatefulSet", "", {}, "delayed-watch"},
      {kWarn, kField, "Pod", "status.containerStatuses[db].restartCount", {}, "crash"},
      {kIgnore, CheckKind::kInvariant, "Pod", "", {kByFault}, "evicted-pod"},
      {kIgnore, kDeleted, "PersistentVolumeClaim", "", {kUndoneStep}, "broken-rollout"},
      {kIgnore, kLate, "ConfigMap", "", {}, "api-outage"},
      {kIgnore, kDisruption, "App", "", {kBuiltInRollout}, "unready-pod"},
      {kIgnore, kTerminating, "Secret", "", {kStillWanted}, "deleted-inputs"},
      {kFail, kTerminating, "App", "", {}, "deleted-inputs"},
      {kFail, kCrashLoop, "controller", "", {}, "deleted-inputs"},
      {kIgnore, kMissing, "Secret", "", {}, "deleted-inputs"},
      {kFail, kDeleted, "Pod", "", {}, "evicted-pod"},
      {kIgnore, kUnmetCondition, "App", "", {kReportedFailure}, "failed-job"},
      {kIgnore, kVerify, "cluster", "", {kNoCopy}, "lost-pods"},
      {kFail, kUnmetCondition, "App", "", {kNoCopy}, "lost-pods"},
      {kWarn, kDeleted, "PersistentVolumeClaim", "", {kKeptData}, "evicted-pod"},
      {kIgnore, kRepeated, "Job", "", {kNamesPod}, "evicted-pod"},
      {kWarn, kUnmetCondition, "App", "", {kNewStatus}, "failed-job"},
      {kWarn, kEarlySuccess, "App", "", {}, "unready-pod"},
      {kFail, kReplaced, "Secret", "data.password", {kOtherPath}, "upgrade"},
      {kWarn, kDeleted, "external", "targets.db-0", {kNamesPod}, "stale-state"},
      {kWarn, kRepeated, "external", "tunnel", {}, "crash"},
      {kIgnore, kField, "Pod", "metadata.labels.role", {kFailover, kMoved}, "crash"},
      {kFail, kField, "Pod", "metadata.labels.role", {kFailover}, "crash"},
      {kWarn, kField, "App", "status.term", {kFailover}, "crash"},
      {kWarn, kField, "Lease", "spec.holderIdentity", {kFailover}, "crash"},
      {kFail, kField, "Lease", "spec.holderIdentity", {}, "crash"},
      {kFail, kField, "Lease", "spec.leaseTransitions", {}, "crash"},  // It may be a fencing token.
      {kIgnore, kField, "Lease", "spec.leaseTransitions", {}, "early-step"},
      {kIgnore, kDeleted, "Pod/Deployment", "", {kUnfinished}, "crash"},
      {kWarn, kDeleted, "Slot", "", {kUnfinished, kDuplicate, kStartedPods}, "lost-response"},
      {kIgnore, kDeleted, "Deployment", "", {kUnfinished, kDuplicate}, "crash,slow-list"},
      {kFail, kDeleted, "Deployment", "", {kUnfinished, kDuplicate}, "delayed-watch"},
      {kFail, kDeleted, "Slot", "", {kUnfinished, kDuplicate, kStartedPods}, "delayed-watch"},
      {kIgnore, kDeleted, "Deployment", "", {kUnfinished, kDuplicate}, "lost-response"},
      {kFail, kDeleted, "StatefulSet", "", {kUnfinished}, "crash"},
      {kFail, kReplaced, "Secret", "data.password", {kUnfinished}, "crash"},
      {kIgnore, kDeleted, "ConfigMap", "", {kUnfinished}, "crash"},
      {kFail, kDeleted, "PersistentVolumeClaim", "", {kOtherPath}, "upgrade"},
      {kFail, kKept, "PersistentVolumeClaim", "", {kOtherPath, kEarlyDeletion}, "early-step"},
      {kFail, kKept, "Secret", "", {kEarlyDeletion}, "early-step"},
      {kWarn, kKept, "Deployment", "", {kEarlyDeletion}, "early-step"},
      {kWarn, kRolled, "Deployment", "", {kEarlyDeletion}, "early-step"},
      {kFail, kKept, "Deployment", "", {}, "early-step"},
      {kWarn, kKept, "PersistentVolumeClaim", "", {kOtherPath}, "early-step"},
      {kFail, kField, "StatefulSet", "spec.replicas", {kOtherPath, kEstablished}, "early-step"},
      {kIgnore, kOmitted, "Job", "", {kOtherPath}, "early-step"},
      {kWarn, kExtra, "ConfigMap", "", {}, "upgrade"},
      {kWarn, kExtra, "ConfigMap", "", {kResurrected}, "stale-state"},
      {kWarn, kDeleted, "ConfigMap", "", {}, "stale-state"},
      {kWarn, kRolled, "StatefulSet", "", {kStateless}, "stale-state"},
      {kWarn, kExtra, "ControllerRevision", "", {}, "stale-state"},
      {kWarn, kField, "ControllerRevision", "revision", {}, "stale-state"},
      {kWarn, kDeleted, "ControllerRevision", "", {}, "stale-state"},
      {kFail, kMissing, "ControllerRevision", "", {}, "stale-state"},
      {kFail, kExtra, "ControllerRevision", "", {}, "delayed-watch"},
      {kFail, kField, "ControllerRevision", "data.replicas", {}, "early-step"},
      {kFail, kRepeated, "Job", "", {kStateless}, "stale-state"},
      {kFail, kField, "external", "status.count", {kCumulative}, "crash"},
      {kWarn, kField, "App", "status.revision", {kRevision}, "downtime"},
      {kWarn, kField, "ConfigMap", "data.version", {kRevision}, "downtime"},
      {kFail, kField, "App", "spec.revision", {kRevision}, "downtime"},
      {kWarn, kShared, "Secret", "data.token", {}, "crash"},
      {kWarn, kField, "App", "status.starts", {kCumulative}, "crash"},
      {kIgnore, kDeleted, "ReplicaSet", "", {}, "crash"},
      {kWarn, kDeleted, "Job", "", {}, "crash"},
      {kIgnore, kDeleted, "Pod/Job", "", {}, "crash"},
      {kWarn, kField, "App", "status.conditions[Ready].message", {}, "crash"},
      {kFail, kField, "App", "status.conditions[Ready]", {kFalseCondition}, "crash"},
      {kWarn, kField, "App", "status.conditions[Degraded]", {kFalseCondition}, "crash"},
      {kWarn, CheckKind::kOrder, "App", "status.members[#order]", {}, "crash"},
      {kWarn, kField, "ConfigMap", "data.hosts", {kReordered}, "crash"},
      {kFail, kReplaced, "App", "status.holder", {kReordered}, "crash"},
      {kFail, kStopsChanging, "Lease", "spec.renewTime", {kHeartbeat}, "crash"},
      {kWarn, kStopsChanging, "App", "status.lastSync", {kHeartbeat}, "crash"},
      {kWarn, kRepeated, "ConfigMap", "", {}, "lost-response"},
      {kWarn, kLate, "ConfigMap", "", {}, "lost-request"},
      {kAsk, kField, "App", "status.credits", {kCumulative, kTotal}, "crash"},
      {kAsk, kField, "ConfigMap", "data.writes", {kChangedSetting}, "evicted-pod"},
  };
}

Action ResultUnder(const std::vector<config::Rule>& rules, const RuleExample& example) {
  const std::pair<std::string, std::string> kinds = absl::StrSplit(example.object, '/');
  Difference one = {.kind = example.check,
                    .object = ObjectNamed(kinds.first, "shop", "a"),
                    .field = example.field,
                    .when = example.when};
  if (kinds.first == "external") one.object = ExternalState();
  if (!kinds.second.empty()) one.owner = ObjectNamed(kinds.second, "shop", "a");
  Circumstances around;
  for (const absl::string_view name : absl::StrSplit(example.faults, ','))
    around.faults.push_back({FindAction(name)->At(AtStart())});
  for (const config::Rule& rule : rules) {
    if (Matches(rule.match(), one, around)) return ActionOf(rule);
  }
  return Action::kFail;
}

TEST(DefaultRulesTest, GiveEachExampleItsResult) {
  const std::vector<config::Rule> rules = DefaultRules();
  for (const RuleExample& one : RuleExamples())
    EXPECT_EQ(ResultUnder(rules, one), one.result)
        << CheckOf(one.check).name << " " << one.object << " " << one.faults;
}

TEST(DefaultRulesTest, EachRuleChangesTheResultOfAnExample) {
  const std::vector<config::Rule> all = DefaultRules();
  for (int at = 0; at < std::ssize(all); ++at) {
    std::vector<config::Rule> others = all;
    others.erase(others.begin() + at);
    const auto changes = [&](const RuleExample& one) {
      return ResultUnder(others, one) != one.result;
    };
    EXPECT_TRUE(absl::c_any_of(RuleExamples(), changes)) << all[at].ShortDebugString();
  }
}

}  // namespace
}  // namespace try_
