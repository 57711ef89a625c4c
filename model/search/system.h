// OperatorSystem connects the Ptah operator to the model checker. It implements the Explorable
// concept (engine/system.h): a state is a sim::World, and a step is a controller pass or an action
// of the simulated environment. It checks the properties in every state and step.
//
// See: docs/internals/design.md.

#ifndef MODEL_SEARCH_SYSTEM_H_
#define MODEL_SEARCH_SYSTEM_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/inlined_vector.h"
#include "engine/key.h"
#include "engine/run.h"
#include "engine/system.h"
#include "model/checks/compare.h"
#include "model/judge/checker.h"
#include "model/judge/end_state.h"
#include "model/passes/memo.h"
#include "model/passes/pass.h"
#include "model/passes/windows.h"
#include "model/scenarios/goals.h"
#include "model/search/coverage.h"
#include "model/search/search_observer.h"
#include "sim/actors.h"
#include "sim/state/world.h"

namespace model {

namespace sampled {
class Sampler;
}

// The verdict of a restarted process's first pass over one resource.
struct NextConclusion {
  size_t process = 0;
  lifecycle::api::Key resource;
  NextVerdict conclusion;
};

// The result of probing a state: restarting each process in a copy and running its first passes.
struct Probe {
  VerdictSet verdicts;
  absl::InlinedVector<uint32_t, 2> next;  // Indices into Observations::conclusions.
};

// The true outcome of a run that a probe recorded as unknown, and the first node where it did so.
struct UnknownOutcome {
  std::string end;  // As returned by EndOf().
  uint32_t node = 0;
};

// Operator-specific data collected during a search.
struct Observations {
  // Write boundaries, indexed by the tag of their crash points.
  std::vector<Boundary> boundaries;
  absl::flat_hash_map<Boundary, uint32_t> boundary_numbers;  // Never iterated.
  // Indexed by node.
  std::vector<Probe> probes;
  // The distinct conclusions of all probes.
  std::vector<NextConclusion> conclusions;
  // The distinct true outcomes of runs recorded as unknown, by hash of the state that a controller
  // can read.
  std::map<base::Hash128, std::vector<UnknownOutcome>> doubts;
  Coverage coverage;
  HookPremises hook_premises = NoHookPremises();
};

class OperatorSystem {
 public:
  using State = sim::World;
  struct Step {
    engine::StepTraits traits;
    bool pass = false;
    PassId id;                                    // Set if `pass`.
    std::shared_ptr<const sim::WorldStep> world;  // Set unless `pass`.
  };

  struct Options {
    // Number of Applies to explore; see HasEnded().
    int operations = 1;
    Readings readings = Readings::kOfRuns;
    // Mark all steps as minor (engine::StepTraits), not only those during a reading.
    bool all_minor = false;
    sim::DigestOptions digest;
    bool resync = true;              // Also run passes that are not due.
    bool follow_replanning = false;  // See model/search/replanning.h.
    bool probe = true;               // Probe every state.
    // Lost writes may be checked (lost_writes.h). The windows of other designs lose some by design.
    bool finds_lost_writes = false;
    Comparer* comparer = nullptr;  // Checks comparison properties. Optional; not owned.
    // Checks single steps against the specification. Optional; not owned.
    sampled::Sampler* sampler = nullptr;
    std::vector<PassMemo*> memos = {};  // Asked for nondeterminism. Not owned.
  };

  // `runner`, `actors` and `goals` must outlive the system.
  OperatorSystem(sim::World initial, PassRunner& runner, const sim::Actors& actors,
                 const Goals& goals, Options options);

  // Returns a copy that checks only what a random walk checks: it runs no probes, comparisons or
  // samples. This system must outlive the copy.
  OperatorSystem ForWalks() const;
  // Returns a copy whose scenario has no end and no observer. This system must outlive the copy.
  OperatorSystem Endless() const;
  // Whether the scenario ends in `state` although a resource has work left.
  bool IsCut(const State& state) const;

  std::vector<State> Initial() { return {initial_}; }
  engine::Key128 Key(const State& state);
  // Hashes the stored objects and their exact relative times. For this and the related members,
  // see engine/merge_check.h.
  uint64_t ExactFingerprint(const State& state) const;
  std::string CanonicalLabel(const State& state, const Step& step);
  // Masks the hashes in the names of Jobs, Pods and plans. What remains of a Job's name is its
  // operation and resource, as in "start job/ptah-apply-a-*".
  static std::string WithoutGeneratedNames(const std::string& label);
  std::string PropertyName(uint32_t property) const;
  bool IsSampled(uint32_t property) const;
  bool IsRenamed(const State& first, const State& merged_state) const;
  std::string DescribeDifference(const State& first, const State& merged_state) const;
  void Steps(const State& state, std::vector<Step>& steps);
  std::string Label(const State& state, const Step& step);
  // Who() returns the step's actor, such as "manager" or "executor". About() returns the resource
  // of a pass, such as "schema/a", and "" for other steps.
  std::string Who(const State& state, const Step& step) const;
  std::string About(const State& state, const Step& step) const;
  // Returns the sentence of a step that has led to `next`, or "" for a pass, which has events.
  std::string Describe(const State& state, const Step& step, const State& next) const;
  std::optional<State> Execute(const State& state, const Step& step, engine::StepRun<State>& run);
  // Returns the state after a step of the environment, without checking a property.
  State TakeUnchecked(const State& state, const sim::WorldStep& step) const;
  engine::StateStatus Check(const State& state, engine::Visit& visit);
  EndState EndStateOf(const State& state) const { return {state, actors_, runner_}; }
  bool MayCompareEnds() const { return options_.finds_lost_writes; }
  const PassRunner& runner() const { return runner_; }
  bool IsEndless() const { return options_.readings == Readings::kEndless; }
  size_t PropertyCount() const { return Properties().size(); }
  size_t GoalCount() const { return goals_.size(); }

  const Observations& observations() const { return observations_; }
  Observations& observations() { return observations_; }

  // Returns the first pass over each resource after a restart in `state`.
  std::vector<engine::NextPass> DescribeProbe(const State& state);

  // If a process has nothing to lose in a restart, its probe is the same pass as its step. While
  // `skip` is set, such a probe takes its result from the step, unless that violated a property.
  // Requires that Check() follows the steps of the same state (ExploreOptions::check_after_steps).
  void SkipRepeatedProbes(bool skip) {
    skip_repeated_probes_ = skip;
    first_passes_.clear();
  }

  // Reports later states and steps to `observer`, unless it is null. It is not owned.
  void Observe(SearchObserver* observer) { observer_ = observer; }

  // Calls `visit` for each later pass that runs to its end, unless `visit` is empty. The
  // copies for walks do not call it.
  using PassVisitor = std::function<void(const State&, const Step&, const PassRecord&)>;
  void VisitPasses(PassVisitor visit) { visit_pass_ = std::move(visit); }

 private:
  // The result of a restarted process's first pass over one resource.
  struct FirstPass {
    PassId id;
    std::vector<CheckedVerdict> verdicts;
    bool wrote = false;
  };
  FirstPass FirstPassOf(const State& state, PassId id, Findings& findings);
  void NoteUnknownOutcome(const State& state, const std::string& operation, uint32_t node);
  void AddSteps(const State& state, std::vector<Step>& steps);
  State RunPass(const State& state, const Step& step, engine::StepRun<State>& run);
  State TakeWorldStep(const State& state, const Step& step, engine::StepRun<State>& run);
  Probe ProbeState(const State& state, engine::Visit& visit);
  uint32_t NumberOf(const NextConclusion& next);
  void ReachPhases(const State& state, engine::Visit& visit);
  void ReachLogLoss(const State& state, const sim::Entry& entry, engine::Visit& visit);

  const sim::World initial_;
  PassRunner& runner_;
  const sim::Actors& actors_;
  const Goals& goals_;
  Options options_;
  Observations observations_;
  SearchObserver* observer_ = nullptr;
  PassVisitor visit_pass_;
  bool skip_repeated_probes_ = false;
  std::vector<FirstPass> first_passes_;  // Known from the steps of the current state.
};

}  // namespace model

#endif  // MODEL_SEARCH_SYSTEM_H_
