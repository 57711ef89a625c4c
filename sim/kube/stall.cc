#include "sim/kube/stall.h"

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/kind.h"
#include "sim/kube/kubelet.h"

namespace sim {
namespace {

constexpr std::array<Stallable, kStallableCount> kStallables = {
    Stallable::kJobController,    Stallable::kKubelet,        Stallable::kExecutor,
    Stallable::kGarbageCollector, Stallable::kNodeController, Stallable::kRival,
    Stallable::kManager};

// Returns the actor that takes the step, unless that cannot stall.
std::optional<Stallable> StallableOf(const WorldStep& step) {
  switch (step.kind()) {
    case StepKind::kStartPod:
      return step.target.kind == lifecycle::api::Kind::kJob ? Stallable::kJobController
                                                            : Stallable::kKubelet;
    case StepKind::kFinishJob:
      return Stallable::kJobController;
    case StepKind::kRun:
      if (step.Is(RunStep::kCommitOrphan) || step.Is(RunStep::kRollBackOrphan)) return std::nullopt;
      return Stallable::kExecutor;
    case StepKind::kCollect:
      return Stallable::kGarbageCollector;
    case StepKind::kNode:
      if (step.cost > 0 || step.Is(NodeStep::kResume)) return std::nullopt;
      return Stallable::kNodeController;
    case StepKind::kRival:
      return Stallable::kRival;
    case StepKind::kKillPod:
    case StepKind::kLoseLog:
    case StepKind::kAdvanceClock:
    case StepKind::kPerson:
    case StepKind::kDeliver:
    case StepKind::kInformers:
    case StepKind::kRestore:
    case StepKind::kStall:
      return std::nullopt;
  }
  return std::nullopt;
}

// These two steps need the kubelet for a container that only it could start.
bool NeedsTheKubeletAtOnce(const WorldStep& step) {
  return step.Is(StartPodStep::kRefused) || step.Is(StartPodStep::kWrongDatabase);
}

bool HasSomethingToDo(Stallable actor, const World& world, const std::vector<WorldStep>& steps) {
  if (actor == Stallable::kManager) {
    return std::ranges::any_of(world.processes, [&](const Process& process) {
      return std::ranges::any_of(process.work,
                                 [&](const Work& work) { return IsDue(world, process, work); });
    });
  }
  return std::ranges::any_of(steps, [&](const WorldStep& step) {
    // The step in which the Job controller creates a Pod also starts it.
    const bool starts_a_pod = actor == Stallable::kKubelet && step.kind() == StepKind::kStartPod;
    return step.cost == 0 && (starts_a_pod || StallableOf(step) == actor);
  });
}

}  // namespace

absl::string_view NameOf(Stallable actor) {
  switch (actor) {
    case Stallable::kJobController:
      return "the Job controller";
    case Stallable::kKubelet:
      return "the kubelet";
    case Stallable::kExecutor:
      return "the executor";
    case Stallable::kGarbageCollector:
      return "the garbage collector";
    case Stallable::kNodeController:
      return "the node controller";
    case Stallable::kRival:
      return "the rival";
    case Stallable::kManager:
      return "the manager";
  }
  return "";
}

void OfferStalls(const ActorContext& context, const World& world, std::vector<WorldStep>& steps) {
  if (!context.rules.stalls) return;
  const Stalls& stalls = world.truth.stalls;
  std::erase_if(steps, [&](const WorldStep& step) {
    const std::optional<Stallable> actor = StallableOf(step);
    return (actor && stalls.Has(*actor)) ||
           (stalls.Has(Stallable::kKubelet) && NeedsTheKubeletAtOnce(step));
  });
  for (const Stallable actor : kStallables) {
    if (stalls.Has(actor)) {
      OfferStep(steps, {.action = StallStep{StallStep::kEnd, actor}, .may_be_delayed = true},
                absl::StrCat("end the stall of ", NameOf(actor)));
    } else if (HasSomethingToDo(actor, world, steps)) {
      OfferStep(steps, {.action = StallStep{StallStep::kBegin, actor}, .cost = 1},
                absl::StrCat("stall ", NameOf(actor)));
    }
  }
}

void TakeStallStep(const ApiServer& server, World& world, const WorldStep& step) {
  const Stallable actor = step.As<StallStep>().actor;
  world.truth.stalls.Set(actor, step.Is(StallStep::kBegin));
  if (actor == Stallable::kKubelet) RemoveEndedPods(server, world);
}

bool HasLastingStall(const World& world) {
  return !world.truth.stalls.empty() && std::ranges::any_of(kStallables, [&](Stallable actor) {
    return MayStallForGood(actor) && world.truth.stalls.Has(actor);
  });
}

bool EndsLastingStall(const WorldStep& step) {
  return step.Is(StallStep::kEnd) && MayStallForGood(step.As<StallStep>().actor);
}

bool StallsJobs(const World& world) {
  const Stalls& stalls = world.truth.stalls;
  return stalls.Has(Stallable::kJobController) || stalls.Has(Stallable::kKubelet) ||
         stalls.Has(Stallable::kExecutor);
}

}  // namespace sim
