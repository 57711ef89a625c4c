#include "try/search/variants.h"

#include <algorithm>
#include <set>

#include "try/faults/edits.h"
#include "try/oracles/experiments/derived_edit.h"
#include "try/search/order.h"
#include "try/search/variant_runner.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

// Without --thorough, the edits may add a third to the other runs, and their faults a sixth.
constexpr size_t kOthersForEachEdit = 3, kOthersForEachFault = 6, kFaultsOfVariantMax = 8;

bool IsCodeOfController(const WriteRecord& write) {
  return write.by() == WriteRecord::CONTROLLER && IsSignificant(write);
}

void AddReached(const RunRecord& run, Texts& reached) {
  for (const WriteRecord& write : run.writes) {
    if (IsCodeOfController(write)) reached.insert({KindOf(write), CallSiteOf(write)});
  }
}

}  // namespace

Variants::Variants(const RunRecord& reference, Session& session)
    : reference_(reference), session_(session) {
  AddReached(reference, reached_);
}

void Variants::Limit(std::vector<RunRequest>& runs) {
  const size_t others = runs.size() - std::ranges::count_if(runs, IsOnlyEdit);
  const bool is_limited = others > 0 && !session_.campaign().thorough();
  // An edit has a run in each direction.
  size_t left = is_limited ? std::max<size_t>(others / kOthersForEachEdit / 2, 1) * 2 : SIZE_MAX;
  if (is_limited) runs_left_ = others / kOthersForEachFault;
  std::erase_if(runs, [&](const RunRequest& run) {
    if (!IsOnlyEdit(run)) return false;
    fields_.insert(FieldTitleOf(*EditOf(run)));
    if (left == 0) return true;
    --left;
    if (EditOf(run)->is_reverted()) creations_.push_back(run);
    return false;
  });
}

std::vector<RunRequest> Variants::FaultsAfter(const RunRecord& run) {
  const auto own = std::ranges::find(creations_, run.request.faults, &RunRequest::faults);
  if (own == creations_.end()) return {};
  while (!faults_.contains(*own) && runs_left_ > 0) {
    const RunRequest& next = creations_.at(faults_.size());
    const RunRecord* variant = session_.pool().Run(next);
    if (variant == nullptr) return {};
    faults_[next] = FaultsAtNewCode(*variant);
  }
  const auto planned = faults_.find(*own);
  return planned == faults_.end() ? std::vector<RunRequest>() : planned->second;
}

std::vector<RunRequest> Variants::FaultsAtNewCode(const RunRecord& variant) {
  if (!IsHealthyVariant(variant, reference_)) return {};
  VariantRunner runner(session_.pool(), variant.request.faults[0]);
  const RunRecord& run = runner.WithoutEdit(variant);
  const Planner planner(session_.snapshots(), OptionsOfVariant(PlannerOptionsOf(session_)));
  const PlanInput input = planner.WithAllStops(run);
  std::set<WriteTarget> targets;
  Texts kinds;
  for (size_t at = 0; at < run.writes.size(); ++at) {
    const WriteRecord& write = run.writes[at];
    if (!IsCodeOfController(write)) continue;
    const bool is_new_kind = !reached_.contains(KindOf(write));
    if (is_new_kind) kinds.insert(KindOf(write));
    if (is_new_kind || !reached_.contains(CallSiteOf(write))) targets.insert(input.targets[at]);
  }
  AddReached(run, reached_);
  if (targets.empty()) return {};
  std::vector<RunRequest> candidates = planner.Extensions(input);
  std::erase_if(candidates, [&](const RunRequest& one) {
    const auto is_at_new_code = [&](const Fault& fault) {
      return targets.contains(fault.trigger().write()) || kinds.contains(fault.group_kind());
    };
    const auto applies_step = [](const Fault& fault) { return fault.steps() > 0; };
    return std::ranges::none_of(one.faults, is_at_new_code) ||
           std::ranges::any_of(one.faults, applies_step);
  });
  const size_t count =
      session_.campaign().thorough() ? SIZE_MAX : std::min(kFaultsOfVariantMax, runs_left_);
  std::vector<RunRequest> runs;
  for (const RunIndex& one : ExecutionOrder({Rate(candidates, run, session_.snapshots())}, count))
    runs.push_back(runner.WithEdit(candidates[one.run]));
  runs_left_ -= runs.size();
  return runs;
}

}  // namespace try_
