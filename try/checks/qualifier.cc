#include "try/checks/qualifier.h"

#include <array>

namespace try_ {
namespace {

constexpr auto kQualifiers = std::to_array<QualifierDefinition>({
    {Qualifier::kVaries, "varies",
     "The difference also occurs without faults. Stopgap makes seven runs with other orders of "
     "events and other random numbers. One of them agrees with the failing run, or they show "
     "three different values."},
    {Qualifier::kLongerRun, "longer-run",
     "Only the passing of time causes the difference. A run without faults that stays in the "
     "step as long agrees with the failing run."},
    {Qualifier::kOtherPath, "other-path",
     "The controller or the object never saw an intermediate state. After `early-step`, a run that "
     "keeps the controller down during those steps agrees with the failing run. A finished Job "
     "may also mix the values of both orders. After an upgrade, "
     "the old version agrees, or an upgrade while it is idle does. For an object that is created "
     "in a later step than in the reference run, a direct creation agrees."},
    {Qualifier::kAfterRestart, "after-restart",
     "The reference run leaves a step unfinished until a restart, and a run with that restart "
     "agrees with the failing run."},
    {Qualifier::kNeverRepaired, "never-repaired",
     "Another actor has deleted or edited a child, and the controller does not repair that even "
     "if it happens while the cluster is idle."},
    {Qualifier::kCleanedUp, "cleaned-up",
     "The failing run lacks a `leftover` of the reference run, or finishes a deletion that is "
     "stuck there."},
    {Qualifier::kUnfinished, "unfinished",
     "The object or value is new: it did not exist when the cluster last converged."},
    {Qualifier::kDuplicate, "duplicate",
     "The deleted object is `unfinished`, and has a generated name."},
    {Qualifier::kStartedPods, "started-pods",
     "A `duplicate` owns a Pod, directly or not, or is a Pod that has started."},
    {Qualifier::kEstablished, "established", "The object existed before the step."},
    {Qualifier::kEarlyDeletion, "early-deletion",
     "The user deleted an object before the cluster had converged, or took the next step before "
     "a deletion had finished."},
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
     "The value counts or lists the states that the controller has seen, such as a revision "
     "number."},
    {Qualifier::kCumulative, "cumulative",
     "The value records faults, such as a count of retries. Each further fault changes it again, "
     "and does no other harm."},
    {Qualifier::kTotal, "total",
     "A `cumulative` number also rises in the reference run, and an idle restart leaves it alone."},
    {Qualifier::kReordered, "reordered", "The same values come in another order."},
    {Qualifier::kFailover, "failover",
     "The difference also follows a successful failover. A run that stops a real Pod and "
     "recovers has it too, or such runs show three different values."},
    {Qualifier::kMoved, "moved",
     "A `failover` has only moved a role to another Pod. For example, `db-1` has the label that "
     "`db-0` has in the reference run."},
    {Qualifier::kIgnoredEdit, "ignored-edit",
     "An edit has left a child as it was, although Kubernetes permits the update and the sample "
     "claims success. Its CRD does not say that the field applies only at creation."},
    {Qualifier::kImmutable, "immutable",
     "A derived edit makes the controller update a field that Kubernetes keeps immutable."},
    {Qualifier::kByFault, "by-fault",
     "The fault itself has broken the invariant, or Kubernetes' own reaction to the fault has."},
    {Qualifier::kUndoneStep, "undone-step",
     "The user has taken a step back, and that step has the same effect in the reference run."},
    {Qualifier::kBuiltInRollout, "built-in-rollout",
     "Kubernetes' own rollout has stopped the Pod, as in a StatefulSet's rolling update."},
    {Qualifier::kStillWanted, "still-wanted",
     "The fault `deleted-inputs` has deleted an object that may still be in use: the reference "
     "run keeps both that object and a sample."},
    {Qualifier::kNamesPod, "names-pod",
     "The object, command or entry has the name or the address of a long-running Pod. After a "
     "fault of Pods or nodes, that must be a Pod that the fault has hit."},
    {Qualifier::kKeptData, "kept-data",
     "A volume claim is deleted or abandoned, but one whose name differs only in a number "
     "remains."},
    {Qualifier::kChangedSetting, "changed-setting",
     "A word in a `spec` or in a ConfigMap stays changed after a fault of Pods or nodes. It names "
     "no "
     "Pod, node or address."},
    {Qualifier::kNoCopy, "no-copy",
     "The fault has taken all Pods of a group, and none of them mounts a volume claim."},
    {Qualifier::kReportedFailure, "reported-failure",
     "The fault has made a Job or a one-off Pod fail for good, and a sample has the condition "
     "`Failed`."},
    {Qualifier::kNewStatus, "new-status",
     "The fault has made a Job or a one-off Pod fail for good, and a sample has a new text in "
     "its status, such as `phase: Error`. The sample neither claims success nor has the "
     "condition `Failed`."},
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
