// What a property of a write, or of a whole pass, is asked with.
//
// Private to the judges: the write and the resource around it before and after, the truth of its
// operation, and small readings of what a run left behind. Everything here is read off objects, the
// world and the truth.

#ifndef MODEL_PASSES_CHECK_CONTEXT_H_
#define MODEL_PASSES_CHECK_CONTEXT_H_

#include <optional>
#include <string>
#include <vector>

#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/frame.pb.h"
#include "lifecycle/api/reconcile.h"
#include "model/passes/objects.h"
#include "model/passes/pass.h"
#include "sim/state/world.h"

namespace model {

struct CheckContext {
  const SentWrite& write;
  const PassTrace& trace;
  const sim::World& world;  // Just before the write.
  const sim::World& after_world;
  ResourceView before;  // Of the resource the write changes; no key: another kind of object.
  ResourceView after;
  const sim::OperationTruth* operation = nullptr;  // Of the claim before the write.

  // Null when the truth knows no operation of that id.
  const sim::OperationTruth* OperationOf(const std::string& id) const;
  // The resource the pass is about, as stored before the write.
  ResourceView Resource() const;
  std::string Name() const;
  // The process that sends the write.
  const sim::Process& process() const { return trace.start->processes[trace.id.process]; }
  // The time by its wall clock, which the times that it writes are of.
  int64_t WallMs() const { return world.now_ms + process().wall_offset_ms; }
};

// A pass that has ended, and its resource before and after it; no key: it is gone.
struct PassContext {
  const lifecycle::api::PassResult& result;
  const PassTrace& trace;
  const sim::World& end;
  ResourceView start;
  ResourceView now;

  const sim::World& begin() const { return *trace.start; }
  std::string Name() const;
  const sim::Process& process() const { return trace.start->processes[trace.id.process]; }
  // The time by its wall clock: no time passes in a pass.
  int64_t WallMs() const { return end.now_ms + process().wall_offset_ms; }
};

// Whether the write takes an Apply's claim away.
bool RetiresApply(const CheckContext& context);
// The outcome recorded by the write that retires an Apply: empty when it records none.
std::string OutcomeOf(const CheckContext& context);
bool IsDoubt(const std::string& outcome);
// A write that records what a run did, other than "unknown".
bool IsAccount(const CheckContext& context);
// The Job that stands under a name and is the resource's own, under this UID unless it is empty;
// null when there is none.
const lifecycle::api::Job* OwnJob(const CheckContext& context, const std::string& name,
                                  const std::string& uid);
// A write that marks an Apply's claim as dispatched.
bool IsMark(const CheckContext& context);
bool IsJobCreate(const lifecycle::api::Request& request);

// The operation that reserved the Job name in any attempt, or null.
const sim::OperationTruth* OperationOfJob(const sim::World& world, const std::string& name);
// The stored Pods that this Job controls.
std::vector<const lifecycle::api::Pod*> PodsOf(const sim::World& world, const std::string& job_uid);
// Whether a Pod has ended.
bool HasStopped(const lifecycle::api::Pod& pod);
// Whether the run is to have ended by its own clock and no Pod of it was heard to stop: its node is
// out of reach, or its Job came late. What it did cannot be read, and nobody knows when it can.
bool IsOverUnheard(const sim::World& world, const sim::OperationTruth& operation);
// Whether somebody saw the container end, and does not only miss it.
bool WasSeenToEnd(const lifecycle::api::ContainerStatus& container);

// The valid frame that the one Pod of the operation left in its log, whoever reads it.
std::optional<lifecycle::api::FramePayload> FrameOf(const sim::World& world,
                                                    const sim::OperationTruth* operation);
// The valid termination summary of the one Pod of a migration's Apply.
std::optional<lifecycle::api::TerminationSummary> SummaryOf(const sim::World& world,
                                                            const sim::OperationTruth* operation);
// The run's report, from the truth: the outcome that a frame of it says.
std::string ReportOf(const sim::OperationTruth& operation);

// Whether the components a process runs work with are those of the binding.
bool SameComponents(const lifecycle::api::ExecutionBinding& binding,
                    const lifecycle::api::Configuration& configuration);
// Whether a manager with this configuration builds another Job for a claim than the one, of some
// release, that the Job says made it.
bool BuildsAnother(const lifecycle::api::Configuration& configuration,
                   const lifecycle::api::Job& job);
// The execution binding in force of a resource.
const lifecycle::api::ExecutionBinding& BindingOf(const ResourceView& view);
// The part of the spec both families have.
const lifecycle::api::TargetSpec& TargetOf(const ResourceView& view);
// The UID of the plan in status; empty when there is none.
const std::string& PlanUidOf(const ResourceView& view);
// Whether the resource has a claim of a type that its family does not know.
bool IsUnknownType(const ResourceView& view);
bool IsSuspended(const ResourceView& view);
bool IsDeleting(const ResourceView& view);
int64_t ObservedGenerationOf(const ResourceView& view);
// The deadline in status; 0 for none.
int64_t NextTimeOf(const ResourceView& view);

// Whether the registry dropped the artifact that a schema's Apply was planned from, so that nothing
// can be read beside it (end-a-proof-without-its-artifact).
bool IsWithoutItsArtifact(const sim::World& world, const lifecycle::api::PendingObservation& proof);

}  // namespace model

#endif  // MODEL_PASSES_CHECK_CONTEXT_H_
