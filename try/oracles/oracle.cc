#include "try/oracles/oracle.h"

#include <algorithm>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "base/hash.h"
#include "try/oracles/allocations.h"
#include "try/oracles/alternatives.h"
#include "try/oracles/delay.h"
#include "try/oracles/executions.h"
#include "try/oracles/identity.h"
#include "try/oracles/invariants.h"
#include "try/oracles/learn.h"
#include "try/oracles/periodic.h"
#include "try/oracles/process.h"
#include "try/oracles/stale_leaks.h"
#include "try/oracles/state.h"
#include "try/oracles/text.h"
#include "try/oracles/values.h"

namespace try_ {
namespace {

// Runs from one snapshot share their virtual time. One more run starts this much later, to reveal
// values that derive from the clock.
constexpr uint32_t kLaterStartSeconds = 67;

// A number or an order that varies between reference runs can take further values.
bool VariesFreely(const Difference& difference) {
  return difference.kind == Difference::Kind::kField &&
         (difference.field.ends_with(kOrder) ||
          (HasDigit(difference.expected) && HasDigit(difference.found)));
}

// An annotation that the reference run sets and removes again marks work in progress. Leaving it
// behind is not cosmetic, even if its value is a time.
bool IsLeftoverMarker(const Difference& difference, const RunRecord& reference,
                      SnapshotStore& snapshots) {
  if (difference.kind != Difference::Kind::kField || !difference.expected.empty() ||
      !IsWithin(difference.field, "metadata.annotations"))
    return false;
  std::string marked;  // The UID of the object that has the annotation.
  for (const WriteRecord& write : reference.writes) {
    if (write.snapshot().empty() || write.step() != difference.step) continue;
    const Object* object = snapshots.Get(write.snapshot()).Find(difference.object);
    if (object == nullptr) continue;
    if (object->Text(difference.field) == kTime) {
      marked = object->uid;
    } else if (object->uid == marked) {
      return true;
    }
  }
  return false;
}

// A longer reference run omits the convergence point that would have established its work in
// `step`.
Trace AsEstablished(Trace trace, int64_t step) {
  for (Stage& stage : trace) {
    if (stage.last != step) continue;
    for (auto& [effect, tally] : stage.effects) tally.established = tally.all;
  }
  return trace;
}

Outcomes OutcomesOf(const std::vector<std::pair<Origin, Trace>>& traces, const Stage& stage) {
  Outcomes outcomes;
  for (const auto& [origin, trace] : traces) AddOutcome(trace, origin, stage, outcomes);
  return outcomes;
}

}  // namespace

const RunRecord* Oracle::Learn() {
  const std::vector<RunRequest> requests = {{.snapshot = options_.start},
                                            RunWithoutShortcuts(options_.start)};
  const RunRequest later = {
      .snapshot = options_.start,
      .fault = {.kind = Fault::Kind::kDowntime, .seconds = kLaterStartSeconds},
      .seed = 2};
  for (const RunRequest& request : requests) runner_.Prefetch(request, 0);
  runner_.Prefetch(later, 0);
  std::vector<const RunRecord*> runs;
  for (const RunRequest& request : requests) {
    runs.push_back(runner_.Run(request));
    if (runs.back() == nullptr || runs.back()->end != RunRecord::End::kConverged)
      return runs.back();
  }
  const RunRecord* late = runner_.Run(later);
  if (late == nullptr || late->end == RunRecord::End::kError) return late;
  if (late->end == RunRecord::End::kConverged) runs.push_back(late);
  LearnMask(runs, snapshots_);
  for (size_t i = 0; i < requests.size(); ++i)
    references_.push_back(tracer_.TraceOf({WholeRun(requests[i], *runs[i])}));
  LearnNondeterminism();
  if (runs.back() == late) LearnVaryingCommands(tracer_.TraceOf({WholeRun(later, *late)}));
  return reference_ = runs[0];
}

void Oracle::LearnNondeterminism() {
  for (const Stage& stage : references_[1]) {
    Outcomes first;
    AddOutcome(references_[0], Origin::kReference, stage, first);
    if (first.empty() || stage.converged == nullptr) continue;
    for (Difference difference : Compare(*first[0].state, *stage.state)) {
      difference.step = stage.last;
      nondeterministic_.push_back(difference);
    }
  }
}

void Oracle::LearnVaryingCommands(const Trace& later) {
  for (const Stage& stage : later) {
    Outcomes first;
    AddOutcome(references_[0], Origin::kReference, stage, first);
    if (first.empty() || stage.converged == nullptr) continue;
    for (const Difference& one : CheckExecutions(stage, {}, first, {})) {
      if (one.kind == Difference::Kind::kNotRun && HasDigit(one.object))
        varying_.insert(one.object);
    }
  }
}

Differences Oracle::Check(const History& history) {
  const Trace trace = tracer_.TraceOf(history);  // Also loads the generated names.
  Differences all = CheckProcess(history, *reference_, snapshots_);
  // A paused leader's requests are rejected or held for a long time, which distorts the state.
  if (absl::c_none_of(history, [](const Segment& one) {
        return one.request.fault.kind == Fault::Kind::kPausedLeader;
      })) {
    Append(CheckStages(history, trace), all);
  }
  for (Difference& one : all) {
    if (IsLeftoverMarker(one, *reference_, snapshots_)) one.severity = Severity::kError;
  }
  DowngradeStaleLeaks(history, snapshots_, all);
  Append(CheckTicks(history, *reference_, snapshots_), all);
  Append(CheckInvariants(history, snapshots_), all);
  absl::c_stable_sort(all, [](const Difference& a, const Difference& b) {
    return std::tie(a.severity, a.step, a.kind) < std::tie(b.severity, b.step, b.kind);
  });
  Differences differences;
  for (const Difference& one : all) {
    if (FindAlike(differences, one) == nullptr && !IsExempt(one)) differences.push_back(one);
  }
  return differences;
}

Differences Oracle::CheckStages(const History& history, const Trace& trace) {
  std::vector<std::pair<Origin, Trace>> correct;
  for (const Trace& reference : references_) correct.emplace_back(Origin::kReference, reference);
  for (const Alternative& one : AlternativesTo(history, trace, options_.start, runner_)) {
    correct.emplace_back(one.origin, tracer_.TraceOf(one.history));
  }
  Differences differences;
  const Snapshot* established = trace[0].before;
  for (const Stage& stage : trace) {
    const Outcomes outcomes = OutcomesOf(correct, stage);
    // The reference run did not get this far, so the campaign is inconclusive.
    if (outcomes.empty() || outcomes[0].origin != Origin::kReference) continue;
    Trace earlier = trace;
    std::erase_if(earlier, [&](const Stage& one) { return one.last >= stage.first; });
    Differences found = CheckStage(stage, earlier, outcomes);
    const auto longer =
        HasError(found) && !HasError(differences)
            ? LongerReference(history, stage.last, *reference_, options_.start, runner_)
            : std::nullopt;
    if (longer) {
      correct.emplace(correct.begin() + 1, Origin::kReference,
                      AsEstablished(tracer_.TraceOf(*longer), stage.last));
      found = CheckStage(stage, earlier, OutcomesOf(correct, stage));
    }
    DowngradeReorderedAllocations(*std::exchange(established, stage.state), *stage.state, found);
    for (Difference difference : found) {
      difference.step = stage.last;
      differences.push_back(difference);
    }
  }
  return differences;
}

Differences Oracle::CheckStage(const Stage& stage, const Trace& earlier, const Outcomes& outcomes) {
  for (const auto& [effect, tally] : stage.effects) {
    if (effect.type != Effect::Type::kExec ||
        tally.all <= std::max<int64_t>(1, Most(outcomes, effect).all))
      continue;
    repeated_[effect.subject] = std::max(repeated_[effect.subject], tally.all);
  }
  Differences differences = CheckIdentity(stage, outcomes);
  Append(CheckExecutions(stage, earlier, outcomes, options_.at_most_once), differences);
  Append(CheckValues(stage, outcomes), differences);
  if (stage.converged == nullptr) return differences;
  if (!stage.converged->allowed_outcome().empty()) {
    // Work may be missing from an allowed outcome, but must not be repeated or undone.
    std::erase_if(differences, [](const Difference& one) {
      using enum Difference::Kind;
      return one.kind == kNotRun || one.kind == kNotReplaced || one.kind == kValueKept;
    });
    return differences;
  }
  Outcomes fresh;
  if (stage.is_coalesced() && stage.first > 0) {
    if (const auto install = FreshInstall(stage.last, options_.start, runner_))
      AddOutcome(tracer_.TraceOf(*install), Origin::kCoalesced, stage, fresh);
  }
  Append(CheckState(stage, outcomes, fresh.empty() ? nullptr : fresh[0].state), differences);
  Append(CheckPeriodic(stage, outcomes, snapshots_), differences);
  if (!HasError(differences)) Append(CheckDelay(stage, outcomes), differences);
  return differences;
}

bool Oracle::IsExempt(const Difference& difference) const {
  if (difference.kind == Difference::Kind::kNotRun && varying_.contains(difference.object))
    return true;
  const auto ignores = [&](const IgnoreRule& rule) { return Ignores(rule, difference); };
  const auto varies = [&](const Difference& known) {
    return known.step == difference.step && FindAlike({known}, difference) != nullptr &&
           VariesFreely(known) && VariesFreely(difference);
  };
  const bool may_repeat = difference.kind == Difference::Kind::kRunTwice &&
                          KindInTitle(difference.object) == "Job" &&
                          NameContains(difference.object, options_.may_repeat);
  return may_repeat || absl::c_any_of(options_.ignore, ignores) ||
         absl::c_any_of(nondeterministic_, varies);
}

// Returns the count from which further occurrences of `effect` cannot change a verdict.
int64_t Oracle::DistinctCounts(const Effect& effect) const {
  int64_t total = 0;
  bool is_kept = false;
  for (const Stage& stage : references_[0]) {
    total += stage.Count(effect).all;
    is_kept = is_kept || stage.state->Find(effect.subject) != nullptr;
  }
  if (MustNotRepeat(effect, options_.at_most_once)) return total + 2;
  if (effect.type == Effect::Type::kExec) return 1;
  if (!is_kept) return 0;
  return effect.type == Effect::Type::kValueLoss ? 1 : total + 1;
}

engine::Key128 Oracle::KeyOf(const History& history) {
  const Trace trace = tracer_.TraceOf(history);
  const Stage& stage = trace.back();
  const bool is_established = absl::c_any_of(
      trace, [&](const Stage& one) { return one.converged != nullptr && one.last == stage.last; });
  base::Hasher hasher;
  hasher.Hash({stage.state->key.hi, stage.state->key.lo})
      .Int(base::Bits(stage.first))
      .Bool(is_established);
  // These select the permitted outcomes.
  hasher.Bool(!history.empty() && history[0].request.old_version)
      .Bool(absl::c_any_of(trace, [](const Stage& one) { return one.is_coalesced(); }));
  for (const auto& [effect, tally] : stage.effects) {
    const int64_t most = DistinctCounts(effect);
    if (most == 0) continue;
    hasher.Int(static_cast<uint64_t>(effect.type)).Text(effect.subject).Text(effect.path);
    hasher.Int(base::Bits(std::min(tally.all, most)))
        .Int(base::Bits(std::min(tally.established, most)));
  }
  for (const auto& [slots, count] : CopiesIn(*stage.state)) {
    for (const Slot& slot : {slots.first, slots.second}) hasher.Text(slot.family).Text(slot.path);
    hasher.Int(count);
  }
  const base::Hash128 hash = hasher.Finish();
  return {hash.hi, hash.lo};
}

std::map<std::pair<std::string, std::string>, std::string> Oracle::Exemptions() const {
  const std::string random = "generated; checked only for changes and equal copies";
  const std::string periodic = "changes periodically";
  std::map<std::pair<std::string, std::string>, std::string> reasons;
  for (const Stage& stage : references_[0]) {
    for (const auto& [title, object] : stage.state->objects) {
      for (const auto& [path, values] : object->symbols) reasons[{object->family, path}] = random;
    }
  }
  for (const auto& [family, mask] : snapshots_.mask().objects) {
    for (const auto& [path, patterns] : mask.lines) reasons[{family, path}] = random;
    for (const std::string& path : mask.periodic) reasons[{family, path}] = periodic;
  }
  for (const protocol::Converged& point : reference_->converged) {
    for (const protocol::PeriodicChange& change : point.periodic()) {
      for (const std::string& path : change.paths())
        reasons[{TitleOf(change, snapshots_), path}] = periodic;
    }
  }
  for (const std::string& glob : snapshots_.mask().periodic_objects) reasons[{glob, ""}] = periodic;
  for (const Difference& one : nondeterministic_) {
    reasons[{one.object, one.field}] = "differs between reference runs: " + Describe(one);
  }
  for (const IgnoreRule& rule : options_.ignore) reasons[{rule.kind, rule.path}] = "ignore";
  return reasons;
}

}  // namespace try_
