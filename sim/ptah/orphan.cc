#include "sim/ptah/orphan.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/runner_contract.h"
#include "sim/state/actor.h"

namespace sim {
namespace {

bool IsAwaited(const World& world, int32_t database) {
  return std::ranges::any_of(world.runs, [&](const PodRun& run) {
    return run.database == database && WaitsForLock(ViewOf(world, run));
  });
}

// Ptah's Observe and History take no lock, and a migration takes another one.
bool NeedsTheLockOfASchema(const RunView& view) {
  namespace operation = lifecycle::api::runner_operation;
  if (!view.world.truth.schemas_have_a_lock || view.database < 0) return false;
  const std::optional<Orphan>& orphan = view.world.truth.databases[view.database]->orphan;
  const absl::string_view name = view.instructions.operation;
  return orphan.has_value() && orphan->statement.file < 0 &&
         (name == operation::kApply || name == operation::kPlan);
}

}  // namespace

bool IsLocked(const World& world, int32_t database) {
  return database >= 0 && world.truth.databases[database]->orphan.has_value() &&
         world.truth.assumptions.Has(Assumption::kSessionsHoldTheDatabaseLock);
}

bool WaitsForLock(const RunView& view) {
  if (view.run.state != RunState::kWaiting) return false;
  if (!IsLocked(view.world, view.database) && !NeedsTheLockOfASchema(view)) return false;
  if (view.instructions.mutating) return true;
  // A reading fetches its artifact before it connects.
  const bool has_artifact =
      !view.world.truth.registry->IsDeleted(view.instructions.artifact_digest);
  return view.instructions.reads && has_artifact;
}

void NoteAccess(World& world, int32_t database) {
  Cow<Database>& accessed = world.truth.databases[database];
  if (accessed->orphan.has_value()) accessed.Edit().was_used_beside_an_orphan = true;
}

void OfferOrphanSteps(const World& world, std::vector<WorldStep>& steps) {
  for (int32_t at = 0; at < std::ssize(world.truth.databases); ++at) {
    const std::optional<Orphan>& orphan = world.truth.databases[at]->orphan;
    if (!orphan.has_value() || orphan->is_stuck) continue;
    // Time stands still once a run waits for the lock, which keeps the search small. A longer wait
    // is RunStep::kLockTimeout.
    const bool may_be_delayed = !IsAwaited(world, at);
    for (const auto& [mode, verb] : {std::pair(RunStep::kCommitOrphan, "commit"),
                                     std::pair(RunStep::kRollBackOrphan, "roll back")}) {
      OfferStep(steps,
                {.action = RunStep{mode}, .target = orphan->pod, .may_be_delayed = may_be_delayed},
                absl::StrCat(verb, " the statement of the killed ",
                             lifecycle::api::ShortName(orphan->pod)));
    }
  }
}

void TakeOrphanStep(World& world, const WorldStep& step) {
  for (int32_t at = 0; at < std::ssize(world.truth.databases); ++at) {
    const std::optional<Orphan> orphan = world.truth.databases[at]->orphan;
    if (!orphan.has_value() || orphan->pod != step.target) continue;
    world.truth.databases[at].Edit().orphan.reset();
    if (step.Is(RunStep::kCommitOrphan))
      Execute(world, at, orphan->operation_id, orphan->statement);
  }
}

}  // namespace sim
