#include "try/checks/qualifier.h"

#include <array>

namespace try_ {
namespace {

constexpr auto kQualifiers = std::to_array<QualifierDefinition>({
    {Qualifier::kVaries, "varies",
     "One of seven healthy runs with other orders or entropy lacks the difference, or they show "
     "three values."},
    {Qualifier::kLongerRun, "longer-run",
     "A run without faults that stays in the step as long lacks the difference."},
    {Qualifier::kOtherPath, "other-path",
     "One of these lacks the difference: a run in which the controller is down throughout the "
     "early steps, the old version, or an upgrade at a convergence point."},
    {Qualifier::kAfterRestart, "after-restart",
     "The run with a restart after each step that needs one lacks the difference."},
    {Qualifier::kNeverRepaired, "never-repaired",
     "The other actor's write also leaves an error if it is made at convergence."},
    {Qualifier::kUnfinished, "unfinished",
     "The object or value did not exist at the last convergence point."},
    {Qualifier::kDuplicate, "duplicate",
     "A deleted object is unfinished, and has a generated name."},
    {Qualifier::kStartedPods, "started-pods",
     "A `duplicate` owns a Pod, directly or not, or is a Pod that has started."},
    {Qualifier::kEstablished, "established", "The object existed before the step."},
    {Qualifier::kEarlyDeletion, "early-deletion",
     "The user deleted something before the system had converged, or went on before a deletion had "
     "converged."},
    {Qualifier::kStateless, "stateless",
     "A rolled or deleted object runs Pods without a claim or a Secret, or goes together with such "
     "an object. This never holds for the deletion of a StatefulSet, or of an owner after the user "
     "has deleted something."},
    {Qualifier::kResurrected, "resurrected",
     "The object was created while a stale cache showed one that the user had deleted."},
    {Qualifier::kHeartbeat, "heartbeat", "A periodic change is a timestamp, a command or a call."},
    {Qualifier::kFalseCondition, "false-condition",
     "A condition is false in one run, and absent from the other."},
    {Qualifier::kRevision, "revision",
     "The value counts or lists the states that the controller has seen."},
    {Qualifier::kCumulative, "cumulative",
     "Each further fault moves the value on, and nothing else follows from that."},
    {Qualifier::kReordered, "reordered", "The same values come in another order."},
    {Qualifier::kFailover, "failover",
     "A healthy run that stops a real Pod has the difference too, or such runs show three values."},
    {Qualifier::kMoved, "moved",
     "A difference with `failover` vanishes if Pods and objects with alike names have no "
     "identity."},
    {Qualifier::kByFault, "by-fault",
     "The write that begins the violation is the fault, or Kubernetes' own reaction to it."},
    {Qualifier::kUndoneStep, "undone-step",
     "In the reference run, the step that is taken back has this effect too."},
    {Qualifier::kBuiltInRollout, "built-in-rollout",
     "A built-in workload stops the Pod by its own rules."},
    {Qualifier::kStillWanted, "still-wanted",
     "After `deleted-inputs`, the reference run keeps the object, and a sample too."},
    {Qualifier::kNamesPod, "names-pod",
     "The object, command or entry has the name or the address of a long-running Pod. After a "
     "fault of Pods or nodes, that must be a Pod that the fault has hit."},
    {Qualifier::kKeptData, "kept-data",
     "A claim is deleted, and one whose name differs only in a number remains."},
    {Qualifier::kNoCopy, "no-copy",
     "The fault has taken all Pods of a group, and none of them mounts a claim."},
    {Qualifier::kReportedFailure, "reported-failure",
     "The fault has ended one-off work for good, and a sample has the condition `Failed`."},
    {Qualifier::kNewStatus, "new-status",
     "The fault has ended one-off work for good, and a sample's status has a text that the "
     "reference run lacks. It neither claims success nor has the condition `Failed`."},
});

constexpr bool IsIndexedByQualifier() {
  for (size_t at = 0; at < kQualifiers.size(); ++at) {
    if (static_cast<size_t>(kQualifiers[at].qualifier) != at) return false;
  }
  return kQualifiers.back().qualifier == Qualifier::kNewStatus;
}
static_assert(IsIndexedByQualifier());

}  // namespace

absl::Span<const QualifierDefinition> AllQualifiers() { return kQualifiers; }

const char* NameOf(Qualifier qualifier) {
  return kQualifiers.at(static_cast<size_t>(qualifier)).name;
}

}  // namespace try_
