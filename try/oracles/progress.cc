#include "try/oracles/progress.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "try/oracles/errors.h"
#include "try/oracles/health.h"
#include "try/oracles/state.h"

namespace try_ {
namespace {

using enum Difference::Kind;

constexpr char kController[] = "the controller";

// `Point` is a WriteRecord or a Converged.
template <class Point>
void AddViolations(const Point& point, SnapshotStore& snapshots, Differences& differences) {
  for (const protocol::InvariantResult& violation : point.violations()) {
    const std::vector<std::string> parts = absl::StrSplit(violation.object(), '/');
    const std::string object =
        parts.size() < 2
            ? "the cluster"
            : snapshots.TitleOf(parts[0], parts.size() > 2 ? parts[1] : "", parts.back());
    differences.push_back({.kind = kInvariant,
                           .object = object,
                           .field = violation.invariant(),
                           .found = violation.error(),
                           .step = point.step()});
  }
}

Differences CheckEnd(const RunRecord& run, const RunRecord& reference, bool has_steps_left) {
  Differences differences;
  const auto add = [&](Difference::Kind kind, const std::string& field, const std::string& text) {
    differences.push_back({.kind = kind,
                           .object = kind == kBlocked ? "the workload" : kController,
                           .field = field,
                           .found = text});
  };
  if (run.end == RunRecord::End::kExited)
    add(kCrashLoop, "", run.output.empty() ? run.detail : run.output.back());
  if (run.end == RunRecord::End::kTimeout) add(kNoConvergence, "", run.detail);
  if (run.end == RunRecord::End::kConverged && has_steps_left) {
    const std::optional<Problem> step = BlockedStepIn(run.observations);
    add(kBlocked, "", step ? step->text : "");
  }
  const Problems usual = LastingRefusals(reference.observations);
  for (const Problem& refusal : LastingRefusals(run.observations)) {
    const auto is_same = [&](const Problem& other) { return other.subject == refusal.subject; };
    if (absl::c_none_of(usual, is_same)) add(kRejected, refusal.subject, refusal.text);
  }
  return differences;
}

// The globs of two runs may be of different precision.
bool Overlap(const Difference& one, const Difference& other) {
  const auto overlap = [](const std::string& a, const std::string& b) {
    return MatchesGlob(a, b) || MatchesGlob(b, a) || IsWithin(a, b) || IsWithin(b, a);
  };
  return overlap(one.object, other.object) && overlap(one.field, other.field);
}

}  // namespace

Differences CheckRuns(const History& history, const RunRecord& reference,
                      SnapshotStore& snapshots) {
  Differences differences;
  if (!history.back().crashed) {
    const int64_t step = snapshots.Get(history.back().snapshot).steps_done;
    differences = CheckEnd(*history.back().record, reference,
                           step < snapshots.Get(reference.snapshot).steps_done);
    for (Difference& one : differences) one.step = step;
  }
  for (const Segment& segment : history) {
    for (size_t i = 0; i < segment.writes; ++i) {
      const WriteRecord& write = segment.record->writes[i];
      AddViolations(write, snapshots, differences);
      if (!write.deposed() || !write.changed()) continue;
      differences.push_back({.kind = kDeposed,
                             .object = kController,
                             .found = absl::StrCat(write.verb(), " ", snapshots.TitleOf(write)),
                             .step = write.step()});
    }
    for (size_t i = 0; i < segment.converged; ++i)
      AddViolations(segment.record->converged[i], snapshots, differences);
  }
  return differences;
}

Differences RecurringIn(const Stage& stage, Difference::Kind kind, const SnapshotStore& snapshots) {
  Differences all;
  for (const protocol::PeriodicChange& change : stage.converged->periodic()) {
    const std::string& type = change.group_kind();
    const std::string title =
        type == "external"
            ? kExternalState
            : snapshots.TitleOf(snapshots.KindOf(type), change.namespace_(), change.name());
    const Object* object = stage.state->Find(title);
    if (change.paths().empty()) all.push_back({.kind = kind, .object = title});
    for (const std::string& path : change.paths()) {
      all.push_back({.kind = kind, .object = title, .field = path});
      if (object != nullptr && absl::StrContains(ValueAt(*object, path), kTime))
        all.back().when = {"timestamp"};
      if (path.starts_with("exec:") || path.starts_with("call:")) all.back().when = {"command"};
    }
  }
  return all;
}

Differences CompareTiming(const Stage& expected, const Stage& stage, const Rules& rules,
                          const SnapshotStore& snapshots) {
  Differences differences;
  const Differences found = RecurringIn(stage, kKeepsChanging, snapshots);
  const Differences usual = RecurringIn(expected, kStopsChanging, snapshots);
  for (const auto& [own, others] : {std::pair(&found, &usual), std::pair(&usual, &found)}) {
    for (const Difference& change : *own) {
      const auto overlaps = [&](const Difference& other) { return Overlap(change, other); };
      if (absl::c_none_of(*others, overlaps)) differences.push_back(change);
    }
  }
  constexpr int64_t kSlackMs = 59'000;  // Just below a common retry period.
  if (stage.delay_ms <= 2 * expected.delay_ms + kSlackMs || stage.stalled == nullptr)
    return differences;
  for (const Difference& wrong : CompareStates(*stage.state, *stage.stalled)) {
    if (rules.Accepts(wrong)) continue;
    differences.push_back(
        {.kind = kLate,
         .object = wrong.object,
         .field = wrong.field,
         .found = absl::StrCat("after ", (stage.delay_ms + 500) / 1000, " s instead of ",
                               (expected.delay_ms + 500) / 1000, " s; until then ",
                               wrong.field.empty() ? "it " : "", Describe(wrong))});
    break;
  }
  return differences;
}

}  // namespace try_
