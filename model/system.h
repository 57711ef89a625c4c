// The operator as a system to explore: its controllers, the actors of its world, its registry of
// durable writes, its properties and verdicts.
//
// See: docs/internals/design.md.

#ifndef MODEL_SYSTEM_H_
#define MODEL_SYSTEM_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "model/coverage.h"
#include "model/engine/key.h"
#include "model/engine/part.h"
#include "model/engine/run.h"
#include "model/engine/system.h"
#include "model/growth.h"
#include "model/passes/pass.h"
#include "model/passes/windows.h"
#include "model/properties/checker.h"
#include "model/properties/compare.h"
#include "model/scenarios/goals.h"
#include "sim/actors.h"
#include "sim/state/world.h"

namespace model {

// What the next pass of one resource makes of a state, by a process that was just started.
struct NextConclusion {
  size_t process = 0;
  lifecycle::api::Key resource;
  NextVerdict conclusion;
};

// What the probe of a state showed: what a fresh process concludes there.
struct Probe {
  VerdictSet verdicts;
  absl::InlinedVector<uint32_t, 2> next;  // Numbers of Observations::conclusions.
};

// One end of a run that a fresh process doubts, and the first state in which that is so.
struct DoubtedEnd {
  std::string end;  // EndOf.
  uint32_t node = 0;
};

// What a system wants to know of a run besides what the engine counts.
struct Observations {
  // By the number of a boundary: what it is. Cuts carry the number as their tag.
  std::vector<Boundary> boundaries;
  std::map<Boundary, uint32_t> boundary_numbers;
  // By the number of a state.
  std::vector<Probe> probes;
  // Each that was ever drawn, once.
  std::vector<NextConclusion> conclusions;
  // By what a fresh process reads: the different ends of the runs that it records as unknown there.
  std::map<base::Hash128, std::vector<DoubtedEnd>> doubts;
  Coverage coverage;
};

class OperatorSystem {
 public:
  using State = sim::World;
  struct Step {
    StepTraits traits;
    bool pass = false;
    PassId id;                                    // Of a pass.
    std::shared_ptr<const sim::WorldStep> world;  // Of a step of the world.
  };

  struct Options {
    int operations = 1;
    Readings readings = Readings::kOfRuns;
    sim::DigestOptions digest;
    bool resync = true;            // Passes run in any state, due or not.
    bool probe = true;             // Every state is probed with a fresh pass.
    Comparer* comparer = nullptr;  // Compares what is sampled; null: nothing. Outlives the system.
    Growth* growth = nullptr;      // Notes what grows; null: nothing. Outlives the system.
  };

  // All outlive the system.
  OperatorSystem(sim::World initial, PassRunner& runner, const sim::Actors& actors,
                 const Goals& goals, Options options);

  std::vector<State> Initial() { return {initial_}; }
  Key128 Key(const State& state);
  // For the comparison of states that have one key (engine/twins.h): what is stored, and how far
  // each time is that something is compared with.
  uint64_t ExactFingerprint(const State& state) const;
  std::string CanonicalLabel(const State& state, const Step& step);
  std::string PropertyName(uint32_t property) const;
  bool IsSampled(uint32_t property) const;
  // What the key is made of: for a replay that says how a state differs from the recorded one.
  PartDigests Parts(const State& state) const;
  bool IsRenamed(const State& first, const State& merged_state) const;
  std::string DescribeDifference(const State& first, const State& merged_state) const;
  void Steps(const State& state, std::vector<Step>& steps);
  std::string Label(const State& state, const Step& step);
  // Who takes the step, for people: "manager", "executor", "person"; and of which resource a pass
  // is, such as "schema/a".
  std::string Who(const State& state, const Step& step) const;
  std::string About(const State& state, const Step& step) const;
  std::optional<State> Execute(const State& state, const Step& step, StepRun<State>& run);
  StateStatus Check(const State& state, Visit& visit);
  size_t PropertyCount() const { return kPropertyCount; }
  size_t GoalCount() const { return goals_.size(); }

  const Observations& observations() const { return observations_; }
  Observations& observations() { return observations_; }

  // What a fresh process does in this state, of each resource.
  std::vector<NextPass> DescribeProbe(const State& state);

 private:
  void NoteDoubt(const State& state, const std::string& operation, uint32_t node);
  State RunPass(const State& state, PassId id, StepRun<State>& run);
  Probe ProbeState(const State& state, Visit& visit);
  uint32_t NumberOf(const NextConclusion& next);
  void ReachPhases(const State& state, Visit& visit);
  void ReachLogLoss(const State& state, const sim::Entry& entry, Visit& visit);

  const sim::World initial_;
  PassRunner& runner_;
  const sim::Actors& actors_;
  const Goals& goals_;
  const Options options_;
  Observations observations_;
};

}  // namespace model

#endif  // MODEL_SYSTEM_H_
