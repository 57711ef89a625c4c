#include "try/search/shrink.h"

#include <algorithm>
#include <bit>
#include <ranges>

namespace try_ {
namespace {

constexpr size_t kAlikeWritesMax = 2;

// Returns whether each fault still has the one that provides its moment, and the reverse.
bool IsWellFormed(uint32_t subset, const Faults& faults) {
  const auto has = [&](size_t at) { return (subset >> at & 1) != 0; };
  return std::ranges::all_of(std::views::iota(size_t{1}, faults.size()), [&](size_t at) {
    if (IsHolder(faults, at - 1) && has(at - 1) != has(at)) return false;
    return !has(at) || !IsDependent(faults[at]) || has(at - 1);
  });
}

// Returns the group of the write at which the fault has begun, or "". A write that has failed has
// none, so that is taken from `before`, the same run without the fault.
std::string GroupAt(const Fault& fault, const RunRecord& before, const Replayer& replayer) {
  if (!fault.trigger().has_write() || IsDependent(fault)) return "";
  const PlanInput input = replayer.planner().InputFor(before);
  const std::optional<Position> at = FurtherPositionOf(fault.trigger(), before, input.targets);
  return at ? GroupOf(before.writes[at->writes() - 1]) : "";
}

struct Step {
  Faults faults;      // See Replayer::Candidates.
  std::string group;  // See GroupAt.
};

// Returns a failing run that continues `run` with `steps`, or null.
const RunRecord* FollowSteps(absl::Span<const Step> steps, const RunRecord& run, uint32_t walk,
                             Replayer& replayer, absl::FunctionRef<bool(const RunRecord&)> fails) {
  if (steps.empty()) return fails(run) ? &run : nullptr;
  std::vector<RunRequest> requests = replayer.Candidates(run, steps[0].faults, {}, true);
  std::erase_if(requests, [&](const RunRequest& one) {
    return GroupAt(one.faults[run.request.faults.size()], run, replayer) != steps[0].group;
  });
  for (RunRequest& request : requests | std::views::take(kAlikeWritesMax)) {
    request.walk = walk;
    const absl::StatusOr<const RunRecord*> next = Execute(request, replayer.runner());
    if (!next.ok() || !(*next)->has_fired()) continue;
    if (const RunRecord* found = FollowSteps(steps.subspan(1), **next, walk, replayer, fails))
      return found;
  }
  return nullptr;
}

}  // namespace

const RunRecord* Shrink(const RunRecord& run, const RunRecord& reference, Replayer& replayer,
                        absl::FunctionRef<bool(const RunRecord&)> fails) {
  const Faults& faults = run.request.faults;
  std::vector<std::string> groups(faults.size());
  for (size_t at = 0; at < faults.size(); ++at) {
    if (!faults[at].trigger().has_write() || IsDependent(faults[at])) continue;
    RunRequest prefix = run.request;
    prefix.faults.resize(at);
    const auto before = at == 0 ? &reference : Execute(prefix, replayer.runner());
    if (!before.ok()) return &run;
    groups[at] = GroupAt(faults[at], **before, replayer);
  }
  const size_t last = std::ranges::find_last_if_not(faults, IsDependent).begin() - faults.begin();
  std::vector<uint32_t> subsets;
  for (uint32_t subset = 1u << last; subset + 1 < 1u << faults.size(); ++subset) {
    if (IsWellFormed(subset, faults)) subsets.push_back(subset);
  }
  std::ranges::stable_sort(subsets, {}, [](uint32_t subset) { return std::popcount(subset); });
  for (const uint32_t subset : subsets) {
    std::vector<Step> steps;
    for (size_t at = 0; at < faults.size(); ++at) {
      if ((subset >> at & 1) == 0) continue;
      if (!JoinsPrevious(faults, at)) steps.push_back({{}, groups[at]});
      steps.back().faults.push_back(AsScheduled(faults[at]));
    }
    if (const RunRecord* found = FollowSteps(steps, reference, run.request.walk, replayer, fails))
      return found;
  }
  return &run;
}

}  // namespace try_
