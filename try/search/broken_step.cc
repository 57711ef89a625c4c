#include "try/search/broken_step.h"

#include <algorithm>

#include "try/config/campaign.h"
#include "try/oracles/checks/breakage.h"

namespace try_ {
namespace {

Differences BreakageIn(const RunRecord& run, int32_t step, SnapshotStore& snapshots) {
  Differences all = NewPanicIn(run, {}, snapshots);
  if (all.empty()) all = InvalidWritesIn(run, snapshots);
  for (Difference& one : all) one.step = step;
  return all;
}

int32_t CountSteps(const Session& session) {
  return static_cast<int32_t>(config::ChangesOf(session.campaign()).size());
}

}  // namespace

std::optional<BrokenStep> FindBrokenStep(const RunRecord& run, Session& session) {
  SnapshotStore& snapshots = session.snapshots();
  const Differences whole = BreakageIn(run, 0, snapshots);
  if (whole.empty()) return std::nullopt;
  const auto is_lasting = [&](const Difference& one) {
    return std::ranges::contains(whole, one.field, &Difference::field);
  };
  RunRequest prefix = run.request;
  for (int32_t step = 0; step <= CountSteps(session); ++step) {
    prefix.first_omitted_step = step + 1;
    const RunRecord* part = step == CountSteps(session) ? &run : session.pool().Run(prefix);
    if (part == nullptr) break;
    if (std::ranges::none_of(BreakageIn(*part, step, snapshots), is_lasting)) continue;
    if (step == 0) break;
    return BrokenStep{step, &run, BreakageIn(run, step, snapshots)};
  }
  return std::nullopt;
}

BrokenStep WithShortcuts(const BrokenStep& broken, Session& session) {
  const RunRecord* run = session.pool().Run({.first_omitted_step = CountSteps(session) + 1});
  if (run == nullptr) return broken;
  const Differences differences = BreakageIn(*run, broken.step, session.snapshots());
  return differences.empty() ? broken : BrokenStep{broken.step, run, differences};
}

}  // namespace try_
