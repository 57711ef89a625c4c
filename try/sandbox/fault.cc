#include "try/sandbox/fault.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "base/check.h"

namespace try_ {
namespace {

using Kind = Fault::Kind;

constexpr FaultDefinition kDefinitions[] = {
    {Kind::kNone, protocol::Fault::NONE, "crash", "crash", "crashes",
     "the controller crashes after $write"},
    {Kind::kStaleState, protocol::Fault::STALE_STATE, "stale-state", "restart with stale state",
     "restarts with stale state", "the controller restarts with stale $state from before $write"},
    {Kind::kLostResponse, protocol::Fault::LOST_RESPONSE, "lost-response", "lost response",
     "lost responses", "the response to $write is lost"},
    {Kind::kLostRequest, protocol::Fault::LOST_REQUEST, "lost-request", "lost request",
     "lost requests", "the request $write is lost"},
    {Kind::kEarlyStep, protocol::Fault::EARLY_STEP, "early-step", "workload step during downtime",
     "workload steps during downtime", "the user applies $steps while the controller is down"},
    {Kind::kStepDuringRetry, protocol::Fault::STEP_DURING_RETRY, "step-during-retry",
     "workload step during a retry", "workload steps during a retry",
     "the request $write is lost, and the user applies $steps before its retry"},
    {Kind::kStepAfterWrite, protocol::Fault::STEP_AFTER_WRITE, "step-after-write",
     "workload step after a write", "workload steps after a write",
     "just after $write, the user applies $steps"},
    {Kind::kStepDuringDelay, protocol::Fault::STEP_DURING_DELAY, "step-during-delay",
     "workload step during a delay", "workload steps during a delay",
     "the user applies $steps while watch events for $kind are delayed"},
    {Kind::kKilledContainer, protocol::Fault::KILLED_CONTAINER, "killed-container",
     "killed container", "killed containers",
     "container $container of Pod $pod is killed after $write"},
    {Kind::kDeletedPod, protocol::Fault::DELETED_POD, "deleted-pod", "deleted Pod", "deleted Pods",
     "another actor deletes Pod $pod after $write"},
    {Kind::kDowntime, protocol::Fault::DOWNTIME, "downtime", "delayed restart", "delayed restarts",
     "the cluster proceeds while the controller is down for $duration"},
    {Kind::kRace, protocol::Fault::RACE, "race", "race", "races",
     "requests, events and threads are reordered"},
    {Kind::kFailedRead, protocol::Fault::FAILED_READ, "failed-read", "failed read", "failed reads",
     "reads of $kind objects fail once$code"},
    {Kind::kDelayedWatch, protocol::Fault::DELAYED_WATCH, "delayed-watch", "delayed watch",
     "delayed watches", "watch events for $kind are delayed by up to $duration"},
    {Kind::kDisconnectedWatch, protocol::Fault::DISCONNECTED_WATCH, "disconnected-watch",
     "disconnected watch", "disconnected watches",
     "the watch on $kind is disconnected before $write and misses events"},
    {Kind::kMissedSteps, protocol::Fault::MISSED_STEPS, "missed-steps", "missed intermediate state",
     "missed intermediate states", "the watches are disconnected during $steps"},
    {Kind::kTermination, protocol::Fault::TERMINATION, "shutdown", "graceful shutdown",
     "graceful shutdowns", "the controller receives SIGTERM after $write"},
    {Kind::kPausedLeader, protocol::Fault::PAUSED_LEADER, "paused-leader", "paused leader",
     "paused leaders", "the leader is paused until it has lost its lock"},
    {Kind::kLostLease, protocol::Fault::LOST_LEASE, "lost-lease", "lost Lease", "lost Leases",
     "the leader cannot renew its lock after $point"},
    {Kind::kConflict, protocol::Fault::CONFLICT, "conflict", "conflict", "conflicts",
     "another writer touches the object just before $write"},
    {Kind::kRejectedWrite, protocol::Fault::REJECTED_WRITE, "rejected-write", "rejected write",
     "rejected writes", "$write is temporarily rejected$code"},
    {Kind::kDeletedChild, protocol::Fault::DELETED_CHILD, "deleted-child", "deleted child",
     "deleted children", "another actor deletes the object just after $write"},
    {Kind::kUndoneWrite, protocol::Fault::UNDONE_WRITE, "undone-write", "undone write",
     "undone writes", "another actor at once undoes $write"},
    {Kind::kSecondProcess, protocol::Fault::SECOND_PROCESS, "second-process",
     "run with two processes", "runs with two processes", "two controller processes run at once"},
    {Kind::kBusyCluster, protocol::Fault::BUSY_CLUSTER, "busy-cluster", "busy cluster",
     "busy clusters", "the built-in controllers act between the controller's writes"},
    {Kind::kNoClusterFaults, protocol::Fault::NO_CLUSTER_FAULTS, "", "run without cluster faults",
     "runs without cluster faults", "cluster faults are disabled"},
};

std::string Ordinal(uint32_t number) {
  constexpr const char* kSuffixes[] = {"th", "st", "nd", "rd"};
  const bool regular = number % 10 > 3 || number % 100 / 10 == 1;
  return absl::StrCat(number, kSuffixes[regular ? 0 : number % 10]);
}

std::string LabelOf(const PodTarget& pod) {
  if (pod.index == 0) return pod.pattern;
  return absl::StrCat(pod.pattern, " (the ", Ordinal(pod.index + 1), ")");
}

std::string ActionOf(const WriteTarget& write) {
  if (write.verb == "run") return "run a client";
  if (write.verb == "change") return "a change to external state";
  const std::string object = absl::StrCat(write.kind, " ", write.name_space,
                                          write.name_space.empty() ? "" : "/", write.name);
  if (write.verb == "exec") return absl::StrCat("run a command in ", object);
  if (write.verb == "send") return absl::StrCat("send ", write.subresource, " to ", object);
  if (write.verb == "kill")
    return absl::StrCat("kill container ", write.subresource, " of ", object);
  if (write.group == "application")
    return absl::StrCat(write.verb, " ", object, " ", write.subresource);
  return absl::StrCat(write.verb, " ", object,
                      write.subresource.empty() ? "" : absl::StrCat(" (", write.subresource, ")"));
}

// Replaces the variables of a part of FaultDefinition::description, other than $write.
std::string Expanded(absl::string_view text, const Fault& fault) {
  const std::string kind = TargetKindOf(fault);
  return absl::StrReplaceAll(
      text, {{"$steps", fault.step_labels},
             {"$kind", kind},
             {"$pod", LabelOf(fault.pod)},
             {"$container", fault.pod.container},
             {"$point", fault.write.step == 0 ? "the first convergence"
                                              : absl::StrCat("step ", fault.write.step)},
             {"$state", kind.empty() ? "state" : kind + " objects"},
             {"$code", fault.code == 0 ? "" : absl::StrCat(" with HTTP ", fault.code)},
             {"$duration", absl::FormatDuration(absl::Seconds(fault.seconds))}});
}

}  // namespace

std::string LabelWithoutWriter(const WriteTarget& write) {
  if (write.verb.empty()) return "";
  std::string label = ActionOf(write);
  if (write.occurrence > 1) absl::StrAppend(&label, ", ", Ordinal(write.occurrence), " time");
  if (write.step > 0) absl::StrAppend(&label, ", after step ", write.step);
  return label;
}

std::string LabelOf(const WriteTarget& write) {
  const std::string label = LabelWithoutWriter(write);
  if (write.by == protocol::WriteRecord::CLUSTER) return "the cluster: " + label;
  if (write.by == protocol::WriteRecord::USER) return "the user: " + label;
  if (write.by == protocol::WriteRecord::EXTERNAL && write.group != "application" &&
      write.verb != "change")
    return "a Pod: " + label;
  return label;
}

absl::Span<const FaultDefinition> FaultDefinitions() { return kDefinitions; }

const FaultDefinition& DefinitionOf(Kind kind) {
  for (const FaultDefinition& definition : kDefinitions) {
    if (definition.kind == kind) return definition;
  }
  STOPGAP_UNREACHABLE("a fault kind has no definition");
}

bool AppliesSteps(Kind kind) {
  return kind == Kind::kEarlyStep || kind == Kind::kMissedSteps || kind == Kind::kStepAfterWrite ||
         kind == Kind::kStepDuringRetry || kind == Kind::kStepDuringDelay;
}

bool HitsPod(Kind kind) { return kind == Kind::kKilledContainer || kind == Kind::kDeletedPod; }

std::string TargetKindOf(const Fault& fault) {
  return fault.target.substr(fault.target.find('/') + 1);
}

Clause ClauseOf(const Fault& fault) {
  std::string text = DefinitionOf(fault.kind).description;
  if (fault.refuses_streaming) text += " (on a cluster without streaming lists)";
  if (HitsPod(fault.kind) && fault.write.verb.empty())
    absl::StrReplaceAll({{"$write", "$point"}}, &text);
  const std::vector<std::string> parts = absl::StrSplit(text, "$write");
  const std::string before = Expanded(parts[0], fault);
  const bool names_write = parts.size() > 1;
  if (!names_write) {
    if (fault.order == 0) return {before};
    return {before + " (order ", absl::StrCat(fault.order), ")"};
  }
  Clause clause = {before, "\"" + LabelOf(fault.write) + "\"", Expanded(parts[1], fault)};
  if (fault.order != 0) absl::StrAppend(&clause.after, " (order ", fault.order, ")");
  return clause;
}

std::string Describe(const Fault& fault) {
  const Clause clause = ClauseOf(fault);
  return absl::StrCat(clause.before, clause.detail, clause.after);
}

protocol::Fault ToProto(const Fault& fault) {
  protocol::Fault message;
  message.set_kind(DefinitionOf(fault.kind).protocol_kind);
  if (fault.write != WriteTarget{} && fault.kind != Kind::kStaleState) {
    protocol::WriteTarget& write = *message.mutable_write();
    write.set_verb(fault.write.verb);
    write.set_group(fault.write.group);
    write.set_kind(fault.write.kind);
    write.set_namespace_(fault.write.name_space);
    write.set_name(fault.write.name);
    write.set_subresource(fault.write.subresource);
    write.set_step(fault.write.step);
    write.set_occurrence(fault.write.occurrence);
  }
  if (AppliesSteps(fault.kind)) message.set_steps(fault.steps);
  message.set_group_kind(fault.target);
  message.set_pod(fault.pod.pattern);
  message.set_pod_index(fault.pod.index);
  message.set_container(fault.pod.container);
  message.set_snapshot(fault.snapshot);
  message.set_code(static_cast<int32_t>(fault.code));
  if (fault.kind == Kind::kRejectedWrite) message.set_max_rejections(fault.rejections);
  message.set_at_convergence(fault.at_convergence);
  message.set_order(fault.order);
  message.set_seconds(fault.seconds);
  return message;
}

}  // namespace try_
