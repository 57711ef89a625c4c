#include "try/search/replayer.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/status_macros.h"
#include "try/search/schedule.h"
#include "try/search/variant_runner.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

// A sample taken from another execution might omit the recorded fault.
PlannerOptions WithoutSampling(PlannerOptions options) {
  options.thorough = options.combines_all = true;
  options.faults.clear();
  for (const FaultAction* action : kFaultActions) options.faults.emplace_back(action->name);
  return options;
}

Fault WithoutOccurrence(Fault fault) {
  if (fault.trigger().has_write()) fault.mutable_trigger()->mutable_write()->clear_occurrence();
  return fault;
}

// Gives `saved` the redacted path of the call in `wanted`, if its own path fits that one.
Fault RedactedLike(Fault saved, const Fault& wanted) {
  const std::string& path = wanted.trigger().write().subresource();
  const std::string pattern = absl::StrReplaceAll(path, {{kRedactedSecret, "*"}});
  if (pattern != path && MatchesGlob(pattern, saved.trigger().write().subresource()))
    saved.mutable_trigger()->mutable_write()->set_subresource(path);
  const std::string call = absl::StrReplaceAll(wanted.call(), {{kRedactedSecret, "*"}});
  if (call != wanted.call() && MatchesGlob(call, saved.call())) saved.set_call(wanted.call());
  return saved;
}

// How a planned fault corresponds to a saved one. The closest comes first.
enum class Likeness : uint8_t {
  kSame,
  kOtherPod,  // Only one of two crashes replaces the Pod.
  kOtherOccurrence,
  kRenamed,  // A generated name has become a new one.
  kOther,
};

Likeness LikenessOf(const Fault& planned, const Fault& wanted, const Texts& known_names) {
  Fault saved = RedactedLike(AsScheduled(planned), wanted);
  if (saved == wanted) return Likeness::kSame;
  saved.set_replaces_pod(wanted.replaces_pod());
  if (saved == wanted) return Likeness::kOtherPod;
  if (WithoutOccurrence(saved) == WithoutOccurrence(wanted)) return Likeness::kOtherOccurrence;
  const std::string& name = wanted.trigger().write().name();
  if (!name.contains('*') || known_names.contains(saved.trigger().write().name()))
    return Likeness::kOther;
  saved.mutable_trigger()->mutable_write()->set_name(name);
  return saved == wanted ? Likeness::kRenamed : Likeness::kOther;
}

}  // namespace

bool JoinsPrevious(const Faults& faults, size_t index) {
  return IsDependent(faults[index]) && faults.at(index - 1).action() != kShutdown.name;
}

Replayer::Replayer(Runner& runner, SnapshotStore& snapshots, PlannerOptions options)
    : runner_(runner),
      snapshots_(snapshots),
      planner_(snapshots, WithoutSampling(std::move(options))) {}

// Many fixes replace a generated name by a fixed one, so a new name counts if no write has the old.
std::vector<RunRequest> Replayer::Candidates(const RunRecord& run, const Faults& wanted,
                                             const Texts& known_names, bool any_occurrence) const {
  const FaultAction& action = *FindAction(ActionOf(wanted.back()).name);
  if (&action != &kUpgrade && !std::ranges::contains(planner_.ActionsFor(run), &action)) return {};
  std::multimap<Likeness, RunRequest> alike;
  for (RunRequest& request : ExtensionsBy(action, planner_.WithAllStops(run))) {
    const auto added = request.faults | std::views::drop(run.request.faults.size());
    if (added.size() != wanted.size()) continue;
    Likeness likeness = Likeness::kSame;
    for (const auto& [planned, saved] : std::views::zip(added, wanted))
      likeness = std::max(likeness, LikenessOf(planned, saved, known_names));
    if (likeness != Likeness::kOther && (likeness != Likeness::kOtherOccurrence || any_occurrence))
      alike.emplace(likeness, std::move(request));
  }
  if (!alike.empty() && alike.begin()->first != Likeness::kRenamed) alike.erase(Likeness::kRenamed);
  return alike | std::views::values | std::ranges::to<std::vector>();
}

// Implements Follow for a run that begins with a derived edit.
absl::StatusOr<std::vector<const RunRecord*>> Replayer::FollowVariant(schedule::Run saved,
                                                                      uint32_t seed,
                                                                      bool any_occurrence) {
  VariantRunner variant(runner_, saved.faults(0));
  saved.mutable_faults()->DeleteSubrange(0, 1);
  ASSIGN_OR_RETURN(const RunRecord* start, Execute(variant.WithEdit({.seed = seed}), runner_));
  if (!start->has_fired() && start->end == RunRecord::End::kConverged)
    return absl::FailedPreconditionError(start->injections[0].obstacle());
  Replayer replayer(variant, snapshots_, OptionsOfVariant(planner_.options()));
  ASSIGN_OR_RETURN(std::vector<const RunRecord*> runs,
                   replayer.Follow(saved, seed, any_occurrence));
  for (const RunRecord*& run : runs) {
    ASSIGN_OR_RETURN(run, Execute(variant.WithEdit(run->request), runner_));
  }
  return runs;
}

absl::StatusOr<std::vector<const RunRecord*>> Replayer::Follow(const schedule::Run& saved,
                                                               uint32_t seed, bool any_occurrence) {
  if (!saved.faults().empty() && saved.faults(0).has_edit())
    return FollowVariant(saved, seed, any_occurrence);
  if (saved.old_version() && !planner_.options().upgrade)
    return absl::FailedPreconditionError(absl::StrCat("this did not occur: ", kOldVersionRuns));
  ASSIGN_OR_RETURN(const RunRecord* start,
                   Execute({.seed = seed, .old_version = saved.old_version()}, runner_));
  const Faults faults =
      saved.faults() | std::views::transform(AsScheduled) | std::ranges::to<Faults>();
  const Texts known_names(saved.known_names().begin(), saved.known_names().end());
  std::vector<const RunRecord*> runs = {start};
  for (size_t first = 0, end = 0; first < faults.size(); first = end) {
    for (end = first + 1; end < faults.size() && JoinsPrevious(faults, end);) ++end;
    const Faults wanted(faults.begin() + first, faults.begin() + end);
    for (const RunRecord* run : std::exchange(runs, {})) {
      for (RunRequest& request : Candidates(*run, wanted, known_names, any_occurrence)) {
        request.walk = saved.walk();
        ASSIGN_OR_RETURN(const RunRecord* next, Execute(request, runner_));
        if (next->has_fired()) runs.push_back(next);
      }
    }
    if (!runs.empty()) continue;
    const Faults labelled = WithStepLabels(wanted, planner_.options().workload);
    return absl::FailedPreconditionError("this did not occur: " + Describe(RunRequest{labelled}));
  }
  return runs;
}

absl::StatusOr<const RunRecord*> Execute(const RunRequest& request, Runner& runner) {
  const RunRecord* record = runner.Run(request);
  if (record == nullptr) return absl::CancelledError("interrupted");
  if (record->end == RunRecord::End::kError) {
    return absl::UnavailableError("a run could not be executed: " + record->detail);
  }
  return record;
}

}  // namespace try_
