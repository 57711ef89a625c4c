#include "try/oracles/checks/progress.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "try/oracles/checks/state.h"
#include "try/oracles/reference/errors.h"
#include "try/oracles/reference/health.h"

namespace try_ {
namespace {

using enum CheckKind;

// Returns the first object that violates an invariant, or else the cluster.
Subject ViolatorOf(const protocol::InvariantResult& violation, const SnapshotStore& snapshots) {
  const std::vector<std::string> parts = absl::StrSplit(violation.object(), '/');
  if (parts.size() < 2) return {.type = Subject::Type::kCluster};
  return snapshots.SubjectOf(parts[0], parts.size() > 2 ? parts[1] : "", parts.back());
}

Difference ViolationAt(int64_t step, const protocol::InvariantResult& violation,
                       const SnapshotStore& snapshots) {
  return {.kind = kInvariant,
          .object = ViolatorOf(violation, snapshots),
          .field = violation.invariant(),
          .found = violation.error().empty() ? violation.values() : violation.error(),
          .step = step};
}

// Returns the violations at each of a run's writes, or at each of its convergence points.
Differences ViolationsAtEach(const auto& moments, const SnapshotStore& snapshots) {
  Differences all;
  for (const auto& moment : moments) {
    for (const protocol::InvariantResult& violation : moment.violations())
      all.push_back(ViolationAt(moment.step(), violation, snapshots));
  }
  return all;
}

bool HasSameViolation(const Differences& all, const Difference& wanted) {
  return std::ranges::any_of(all, [&](const Difference& one) {
    return one.field == wanted.field && one.object == wanted.object && one.found == wanted.found &&
           one.step == wanted.step;
  });
}

std::string SymptomOf(const protocol::HotLoop& loop) {
  const WriteRecord& write = loop.write();
  return absl::StrCat(write.verb(), " ", write.kind(), " ", write.namespace_(), "/", write.name(),
                      " ", write.subresource(), " ",
                      loop.paths().empty() ? write.message() : absl::StrJoin(loop.paths(), " "));
}

Differences CheckEnd(const RunRecord& run, const RunRecord& reference, bool has_steps_left) {
  Differences differences;
  const auto add = [&](CheckKind kind, const std::string& field, const std::string& text) {
    const Subject::Type type =
        kind == kBlocked ? Subject::Type::kWorkload : Subject::Type::kController;
    differences.push_back({.kind = kind, .object = {type}, .field = field, .found = text});
  };
  if (run.end == RunRecord::End::kExited) {
    add(kCrashLoop, "", run.output.empty() ? run.detail : run.output.back());
    if (!run.output.empty()) differences.back().symptom = run.output.back();
  }
  if (run.observations.has_hot_loop()) {
    add(kHotLoop, "", HotLoopText(run.observations.hot_loop()));
    differences.back().symptom = SymptomOf(run.observations.hot_loop());
  } else if (run.end == RunRecord::End::kTimeout) {
    add(kNoConvergence, "", run.detail);
  }
  if (run.end == RunRecord::End::kConverged && has_steps_left && !run.was_cut) {
    const std::optional<Problem> step = BlockedStepIn(run.observations);
    add(kBlocked, "", step ? step->text : "");
  }
  const auto& usual = reference.observations.refused_requests();
  for (const Problem& refusal : LastingRefusals(run.observations)) {
    const auto is_same = [&](const auto& other) { return other.request() == refusal.request; };
    if (absl::c_none_of(usual, is_same)) add(kRejected, refusal.request, refusal.text);
  }
  return differences;
}

// Returns a difference for each Pod whose container keeps failing at the end of a run.
Differences CrashLoopsOfPods(const RunRecord& run, SnapshotStore& snapshots) {
  Differences differences;
  const auto& views = run.observations.views();
  if (run.end != RunRecord::End::kConverged || views.empty()) return differences;
  for (const protocol::ObjectView& object : views.rbegin()->objects()) {
    if (object.obstacle().kind() != protocol::Obstacle::CONTAINER_KEEPS_FAILING) continue;
    differences.push_back(
        {.kind = kCrashLoop,
         .object = snapshots.SubjectOf(object.kind(), object.namespace_(), object.name()),
         .found = object.obstacle().message()});
  }
  return differences;
}

// The globs of two runs may be of different precision.
bool Overlap(const Difference& one, const Difference& other) {
  const std::string &a = one.field, &b = other.field;
  const bool objects_overlap = Covers(one.object, other.object) || Covers(other.object, one.object);
  const bool fields_overlap =
      MatchesGlob(a, b) || MatchesGlob(b, a) || IsWithin(a, b) || IsWithin(b, a);
  return objects_overlap && fields_overlap;
}

// Checks that a process changes nothing after it has lost its leader election lock.
void CheckNotDeposed(const WriteRecord& write, SnapshotStore& snapshots, Differences& differences) {
  if (!write.deposed() || !write.changed()) return;
  differences.push_back(
      {.kind = kDeposed,
       .object = {Subject::Type::kController},
       .found = absl::StrCat(write.verb(), " ", TitleOf(snapshots.SubjectOf(write))),
       .step = write.step()});
}

// Returns the elements of `changes` that overlap with none of `others`.
Differences WithoutCounterpart(Differences changes, const Differences& others) {
  std::erase_if(changes, [&](const Difference& change) {
    return absl::c_any_of(others, [&](const Difference& other) { return Overlap(change, other); });
  });
  return changes;
}

// Checks that a wrong state does not last much longer than the reference run takes to converge.
std::optional<Difference> CheckNotLate(const Stage& expected, const Stage& stage,
                                       const Rules& rules) {
  constexpr int64_t kSlackMs = 59'000;  // Just below a common retry period.
  // The controller's authors have chosen to wait this long for a new leader.
  const int64_t lease_ms = expected.converged->lease_ms();
  const bool is_late = stage.delay_ms > 2 * expected.delay_ms + kSlackMs + lease_ms;
  if (!is_late || stage.stalled == nullptr) return std::nullopt;
  for (const Difference& wrong : CompareStates(*stage.state, *stage.stalled)) {
    if (rules.Accepts(wrong)) continue;
    return Difference{
        .kind = kLate,
        .object = wrong.object,
        .field = wrong.field,
        .found = absl::StrCat("after ", (stage.delay_ms + 500) / 1000, " s instead of ",
                              (expected.delay_ms + 500) / 1000, " s; until then ",
                              wrong.field.empty() ? "it " : "", Describe(wrong))};
  }
  return std::nullopt;
}

}  // namespace

Differences ViolationsIn(const RunRecord& reference, const SnapshotStore& snapshots) {
  Differences all = ViolationsAtEach(reference.writes, snapshots);
  Append(ViolationsAtEach(reference.converged, snapshots), all);
  return all;
}

Differences CheckRun(const RunRecord& run, const RunRecord& reference, SnapshotStore& snapshots,
                     const std::vector<const WriteRecord*>& fault_effects) {
  const int64_t step = snapshots.Get(run.snapshot).steps_done;
  Differences differences =
      CheckEnd(run, reference, step < snapshots.Get(reference.snapshot).steps_done);
  // If a Pod also fails without faults, the comparison of the states decides.
  if (CrashLoopsOfPods(reference, snapshots).empty())
    Append(CrashLoopsOfPods(run, snapshots), differences);
  for (Difference& one : differences) one.step = step;
  // A violation that needs no fault would otherwise lead each finding, and hide the others.
  const Differences usual_at_writes = ViolationsAtEach(reference.writes, snapshots);
  const Differences usual_at_rest = ViolationsAtEach(reference.converged, snapshots);
  // For each current violation, whether the fault has begun it.
  std::map<std::vector<std::string>, bool> violated;
  for (const WriteRecord& write : run.writes) {
    const auto earlier = std::exchange(violated, {});
    for (const protocol::InvariantResult& violation : write.violations()) {
      const std::vector key = {violation.invariant(), violation.object(), violation.values()};
      violated[key] =
          earlier.contains(key) ? earlier.at(key) : absl::c_linear_search(fault_effects, &write);
      Difference one = ViolationAt(write.step(), violation, snapshots);
      if (violated[key]) one.when = {Qualifier::kByFault};
      if (!HasSameViolation(usual_at_writes, one)) differences.push_back(one);
    }
    CheckNotDeposed(write, snapshots, differences);
  }
  for (const protocol::Converged& point : run.converged) {
    for (const protocol::InvariantResult& violation : point.violations()) {
      const Difference one = ViolationAt(point.step(), violation, snapshots);
      if (!HasSameViolation(usual_at_rest, one)) differences.push_back(one);
    }
    if (point.verify_failure().empty()) continue;
    differences.push_back({.kind = kVerify,
                           .object = {Subject::Type::kCluster},
                           .found = point.verify_failure(),
                           .step = point.step()});
  }
  return differences;
}

Differences RecurringIn(const Stage& stage, CheckKind kind, const SnapshotStore& snapshots) {
  STOPGAP_CHECK(stage.converged != nullptr, "only a converged stage has periodic changes");
  Differences all;
  for (const protocol::PeriodicChange& change : stage.converged->periodic()) {
    const std::string& type = change.group_kind();
    const Subject subject =
        type == "external"
            ? ExternalState()
            : snapshots.SubjectOf(snapshots.KindOf(type), change.namespace_(), change.name());
    const Object* object = stage.state->Find(subject);
    if (change.paths().empty()) all.push_back({.kind = kind, .object = subject});
    for (const std::string& path : change.paths()) {
      all.push_back({.kind = kind, .object = subject, .field = path});
      const bool is_time = object != nullptr && absl::StrContains(ValueAt(*object, path), kTime);
      if (is_time || path.starts_with("exec:") || path.starts_with("call:"))
        all.back().when = {Qualifier::kHeartbeat};
    }
  }
  return all;
}

Differences CompareTiming(const Stage& expected, const Stage& stage, const Rules& rules,
                          const SnapshotStore& snapshots) {
  const Differences found = RecurringIn(stage, kKeepsChanging, snapshots);
  const Differences usual = RecurringIn(expected, kStopsChanging, snapshots);
  Differences differences = WithoutCounterpart(found, usual);
  Append(WithoutCounterpart(usual, found), differences);
  if (const auto late = CheckNotLate(expected, stage, rules)) differences.push_back(*late);
  return differences;
}

}  // namespace try_
