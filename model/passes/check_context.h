// The inputs of property checks, and queries that several checks share.
//
// CheckContext describes one write and PassContext one completed pass (one Reconcile call). The
// queries use stored objects and the simulator's ground truth, never the controller's own logic.

#ifndef MODEL_PASSES_CHECK_CONTEXT_H_
#define MODEL_PASSES_CHECK_CONTEXT_H_

#include <optional>
#include <string>
#include <vector>

#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/frame.pb.h"
#include "lifecycle/api/reconcile.h"
#include "model/catalog/objects.h"
#include "model/passes/pass.h"
#include "model/passes/result.h"
#include "sim/state/step.h"
#include "sim/state/world.h"

namespace model {

// Kubernetes' limit on the value of a label.
inline constexpr size_t kLabelLengthMax = 63;

struct CheckContext {
  const SentWrite& write;
  const PassTrace& trace;
  const sim::World& world;  // Just before the write.
  const sim::World& after_world;
  // The written resource. Both are empty if the write was not stored or is to another kind.
  ResourceView before;
  ResourceView after;
  const sim::OperationTruth* operation = nullptr;  // The operation of `before.claim`, if any.
  // The changed fields that writes.cc does not declare for the write. Empty under an outdated CRD.
  std::vector<lifecycle::api::FieldPath> undeclared = {};

  // Returns the ground truth of an operation, or null if `id` is unknown.
  const sim::OperationTruth* OperationOf(const std::string& id) const;
  // Returns the resource being reconciled, as stored before the write.
  ResourceView Resource() const;
  // Returns the resource's display name, such as "schema/a".
  std::string Name() const;
  // The process that sends the write.
  const sim::Process& process() const { return trace.start->processes[trace.id.process]; }
  // Returns that process's wall-clock time, including its clock skew.
  int64_t WallMs() const { return world.now_ms + process().wall_offset_ms; }
  const lifecycle::api::Timing& timing() const { return *trace.timing; }
};

// Leaves `undeclared` empty.
CheckContext ContextOfWrite(const SentWrite& write);

// A completed pass. `start` and `now` are its resource before and after; `now.key` is null if the
// resource was removed.
struct PassContext {
  const PassRecord& record;
  const lifecycle::api::PassResult& result;
  const PassTrace& trace;
  const sim::World& end;
  ResourceView start;
  ResourceView now;

  const sim::World& begin() const { return *trace.start; }
  std::string Name() const;
  const sim::Process& process() const { return trace.start->processes[trace.id.process]; }
  // Returns the process's wall-clock time, which is constant during a pass.
  int64_t WallMs() const { return end.now_ms + process().wall_offset_ms; }
  const lifecycle::api::Timing& timing() const { return *trace.timing; }
  // Whether the pass met a fault, or may have read older state before a pause.
  bool IsDisturbed() const { return trace.faulted || trace.resumed; }
};

// `record` must have a result.
PassContext ContextOfPass(const PassRecord& record);

// A PtahSchema or PtahMigration in a state.
struct ResourceContext {
  const sim::World& world;
  const ResourceView& view;
  const Concessions& concessions;
};

class PassRunner;

// A step of an actor other than a manager.
struct StepContext {
  const sim::World& before;
  const sim::WorldStep& step;
  const sim::World& after;
  const PassRunner& runner;
};

// Whether the pass must know the stored resource at this write. It may have changed during a pause,
// and then only a write to the resource itself fails on its version.
bool HasSeenTheResource(const CheckContext& context);

// Whether the write removes the claim of an Apply.
bool RetiresApply(const CheckContext& context);
// Returns the outcome that the write records, or an empty string. Requires RetiresApply().
std::string OutcomeOf(const CheckContext& context);
bool IsUnknownOutcome(const std::string& outcome);
// Whether the write retires an Apply with a known outcome.
bool IsAccount(const CheckContext& context);
// Returns the Job `name` if the resource is its only owner and it has this UID; otherwise null. An
// empty `uid` matches any Job.
const lifecycle::api::Job* OwnJob(const CheckContext& context, const std::string& name,
                                  const std::string& uid);
// Whether the write marks the claim of an Apply as dispatched.
bool IsMark(const CheckContext& context);
bool IsJobCreate(const lifecycle::api::Request& request);

// The operation that reserved the Job name in any attempt, or null.
const sim::OperationTruth* OperationOfJob(const sim::World& world, const std::string& name);
// The stored Pods that this Job controls.
std::vector<const lifecycle::api::Pod*> PodsOf(const sim::World& world, const std::string& job_uid);
// Whether the Pod's phase is Succeeded or Failed.
bool HasStopped(const lifecycle::api::Pod& pod);
// Whether the operation's deadline and grace period have passed, and its executor was not seen to
// end. On an unreachable node it is not, even if the control plane fails the Pod.
bool IsOverdue(const sim::World& world, const sim::OperationTruth& operation);
// Whether the kubelet observed the container terminate. ContainerStatusUnknown does not count.
bool WasSeenToEnd(const lifecycle::api::ContainerStatus& container);
// Whether the API shows that the executor ended: the Job and all its Pods still exist, and each
// Pod was refused or its container observed to terminate. An empty `job_uid` matches any Job.
bool EndIsSeen(const sim::World& world, const std::string& namespace_, const std::string& job_name,
               const std::string& job_uid);

// Returns the frame in the result of the operation's only Job, or nullopt unless it is valid.
std::optional<lifecycle::api::FramePayload> FrameOf(const sim::World& world,
                                                    const sim::OperationTruth* operation);
// Returns the frame of any claim's Job, or nullopt if a fault has affected its result.
std::optional<lifecycle::api::FramePayload> IntactFrame(
    const sim::World& world, const lifecycle::api::ActiveOperation* claim);
// Like FrameOf(), for the termination summary of a migration's Apply.
std::optional<lifecycle::api::TerminationSummary> SummaryOf(const sim::World& world,
                                                            const sim::OperationTruth* operation);
// Returns the outcome that a migration's frame should report, according to the ground truth.
std::string ReportOf(const sim::OperationTruth& operation);

// Whether `configuration` has the state version, Ptah version, executor image and protocol version
// of `binding`.
bool SameComponents(const lifecycle::api::ExecutionBinding& binding,
                    const lifecycle::api::Configuration& configuration);
// Whether `configuration` builds Jobs differently from the release that created `job`.
bool BuildsDifferentJob(const lifecycle::api::Configuration& configuration,
                        const lifecycle::api::Job& job);
// Whether the approval that a schema has reserved, or that a migration's claim holds, is gone, was
// replaced, is stale, or was spent by an earlier claim.
bool HoldsInvalidApproval(const sim::World& world, const ResourceView& view);
// Whether the resource exists and has the finalizer of its family.
bool HasOperatorFinalizer(const ResourceView& view);
// Whether the resource has a proof, and an annotation that names its Apply.
bool IsSettledByUser(const ResourceView& view);
// Whether the realm is held for the schema's proof, under the epoch that its record names.
bool HoldsProofsRealm(const sim::World& world, const ResourceView& schema);

// Whether the stored write removes another holder from a Lease.
bool TakesOver(const SentWrite& write);

// Returns status.executionBinding. This and the following accessors require a non-empty view.
const lifecycle::api::ExecutionBinding& BindingOf(const ResourceView& view);
// Returns spec.target.
const lifecycle::api::TargetSpec& TargetOf(const ResourceView& view);
// The UID of the plan in status; empty when there is none.
const std::string& PlanUidOf(const ResourceView& view);
// Whether the resource has a claim of a type that its family does not know.
bool IsUnknownType(const ResourceView& view);
bool IsSuspended(const ResourceView& view);
bool IsDeleting(const ResourceView& view);
int64_t ObservedGenerationOf(const ResourceView& view);
// Returns status.nextReconciliationTime in Unix milliseconds, or 0 if it is unset.
int64_t NextTimeOf(const ResourceView& view);
const lifecycle::api::ExecutionSpec& ExecutionOf(const ResourceView& view);
const google::protobuf::RepeatedPtrField<lifecycle::api::Condition>& ConditionsOf(
    const ResourceView& view);
// Return the refresh interval, retry delay and time limit of a Job: the spec's, or else the
// default.
int64_t IntervalMs(const ResourceView& view, const lifecycle::api::Timing& timing);
int64_t FailureRetryMs(const ResourceView& view, const lifecycle::api::Timing& timing);
int64_t WindowMs(const ResourceView& view, const lifecycle::api::Timing& timing);
// Whether `claim` is an Apply that may no longer be dispatched (retire-a-late-apply).
bool IsLateApply(const lifecycle::api::ActiveOperation& claim, int64_t now_ms);

// Returns the digest that the resource's status has resolved, or an empty string.
const std::string& ResolvedDigestOf(const ResourceView& view);

// Whether the registry has deleted the artifact that the proof needs to compare with the database
// (end-a-proof-without-its-artifact).
bool IsWithoutItsArtifact(const sim::World& world, const lifecycle::api::PendingObservation& proof);

// Returns the longest delay that still honours the one that a user has specified.
constexpr int64_t WithJitter(int64_t specified_ms) { return specified_ms + specified_ms / 10; }

}  // namespace model

#endif  // MODEL_PASSES_CHECK_CONTEXT_H_
