#include "model/search/swarm/swarm.h"

#include <map>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "base/random.h"
#include "base/status_macros.h"
#include "model/search/swarm/generate.h"

namespace model {
namespace {

using Step = OperatorSystem::Step;

// The high bits of a seed draw the resources and their settings. Neighbouring walks share them, and
// so share memoized passes.
constexpr int kOwnSeedBits = 5;
constexpr uint64_t kWalksPerInstallation = 25;

// The enabled steps, in the groups that a walk weighs against each other.
struct StepGroups {
  std::vector<Step> due_passes;
  std::vector<Step> early_passes;  // Not due, as after a resync.
  // They resume a pass or a slow executor, or end an overlap or a rejection.
  std::vector<Step> ends_of_faults;
  std::vector<Step> slow_starts;  // An executor begins its SQL and does not finish it yet.
  std::vector<Step> ordinary;
  std::vector<Step> help;   // By people, other than an approval.
  std::vector<Step> clock;  // Unless it is a fault.
  std::vector<Step> faults;
  bool has_paused_pass = false;
};

bool IsRunningSql(const sim::World& world, const lifecycle::api::Key& pod) {
  return absl::c_any_of(world.runs, [&](const auto& run) {
    return run->state == sim::RunState::kRunning && run->pod_name == pod.name &&
           run->namespace_ == pod.namespace_;
  });
}

StepGroups GroupSteps(const sim::World& world, std::vector<Step> steps) {
  StepGroups groups;
  const auto group_of = [&](const Step& step) -> std::vector<Step>& {
    if (step.pass && world.processes[step.id.process].work[step.id.work].paused != nullptr) {
      groups.has_paused_pass = true;
      return groups.ends_of_faults;
    }
    if (step.pass) return step.traits.recovers ? groups.due_passes : groups.early_passes;
    const bool runs_sql =
        step.world->Is(sim::RunStep::kPause) || step.world->Is(sim::RunStep::kFinish);
    if (runs_sql && IsRunningSql(world, step.world->target)) return groups.ends_of_faults;
    if (runs_sql && step.traits.faults > 0) return groups.slow_starts;
    if (step.traits.faults > 0) return groups.faults;
    if (step.world->kind() == sim::StepKind::kAdvanceClock) return groups.clock;
    const bool ends_a_fault =
        step.world->Is(sim::Act::kRetire) || step.world->Is(sim::Act::kLift) ||
        step.world->Is(sim::StallStep::kEnd) || step.world->Is(sim::InformerStep::kCatchUp) ||
        step.world->kind() == sim::StepKind::kDeliver;
    if (ends_a_fault) return groups.ends_of_faults;
    const bool is_help =
        step.world->kind() == sim::StepKind::kPerson && !step.world->Is(sim::Act::kApprove);
    return is_help ? groups.help : groups.ordinary;
  };
  for (Step& step : steps) group_of(step).push_back(std::move(step));
  return groups;
}

// The first phase of a walk, which injects faults. Each walk draws its own rates.
class FaultPhase {
 public:
  FaultPhase(Walk& walk, base::Random& random) : walk_(walk), random_(random) {}

  void Run() {
    // Without a calm start, the user's few actions would be used up before the first Job. An Apply
    // takes only a few steps, which a calm start of random length would rarely hit.
    const Calm calm = random_.OneOf({Calm::kAnyLength, Calm::kAnyLength, Calm::kAnyLength,
                                     Calm::kUntilDispatch, Calm::kUntilSql});
    const int calm_steps = calm == Calm::kAnyLength
                               ? random_.Between(0, random_.OneOf({5, 15, 15, kCalmStepsMax}))
                               : kCalmStepsMax;
    for (int at = 0; at < calm_steps && !walk_.has_harm() && !HasEnded(calm); ++at) TakeStep();

    is_calm_ = false;
    const int steps = random_.Between(10, random_.OneOf({25, 40, 40, 100}));
    for (int at = 0; at < steps && !walk_.has_harm(); ++at) TakeStep();
  }

 private:
  // The start of a walk, which has no faults other than slow SQL.
  enum class Calm { kAnyLength, kUntilDispatch, kUntilSql };
  static constexpr int kCalmStepsMax = 60;

  bool HasEnded(Calm calm) const {
    if (calm == Calm::kAnyLength) return false;
    return absl::c_any_of(walk_.state().truth.operations, [&](const auto& entry) {
      const sim::OperationTruth& apply = entry.second;
      const sim::Count done = calm == Calm::kUntilSql ? apply.executions : apply.created;
      return apply.mutating && apply.marked && done != sim::Count::kNone;
    });
  }

  void TakeStep() {
    // For a while, either the managers or the cluster are much faster.
    if (random_.Percent(10)) pass_weight_ = random_.OneOf({10, 100, 1000});
    const std::optional<Step> step = DrawStep();
    if (!step) return;
    STOPGAP_CHECK(walk_.Take(DrawFaults(*step)), "a step no longer offers its faults");
  }

  // Faults are more frequent where they can do more harm.
  int WeightOfFaults(const StepGroups& groups) const {
    if (is_calm_) return 0;
    const sim::World& world = walk_.state();
    const bool has_live_apply = absl::c_any_of(world.truth.operations, [&](const auto& entry) {
      return entry.second.mutating && entry.second.marked && sim::CanRun(world, entry.second);
    });
    if (has_live_apply) return 8 * fault_weight_;
    return groups.has_paused_pass || AccountOpen(world) ? 3 * fault_weight_ : fault_weight_;
  }

  std::optional<Step> DrawStep() {
    const StepGroups groups = GroupSteps(walk_.state(), walk_.Steps());
    const bool is_idle = groups.due_passes.empty() && groups.ordinary.empty();
    const std::pair<const std::vector<Step>*, int> weights[] = {
        {&groups.due_passes, pass_weight_},       {&groups.ordinary, 100},
        {&groups.slow_starts, slow_weight_},      {&groups.help, help_weight_},
        {&groups.clock, is_idle ? 50 : 5},        {&groups.ends_of_faults, ending_weight_},
        {&groups.early_passes, is_calm_ ? 0 : 4}, {&groups.faults, WeightOfFaults(groups)}};
    int total = 0;
    for (const auto& [steps, weight] : weights) total += steps->empty() ? 0 : weight;
    if (total == 0) return std::nullopt;
    int drawn = random_.Between(0, total - 1);
    for (const auto& [steps, weight] : weights) {
      drawn -= steps->empty() ? 0 : weight;
      if (drawn < 0) return random_.OneOf(*steps);
    }
    STOPGAP_UNREACHABLE("the weights do not add up");
  }

  Move DrawFaults(const Step& step) {
    Move move{step};
    if (!step.pass || is_calm_ || !random_.Percent(faulty_pass_percent_)) return move;
    do {
      const Walk::Offers offers = walk_.OffersOf(move);
      if (move.picks.empty() && offers.crash_points > 0 && random_.Percent(crash_percent_)) {
        move.crash_point = 1 + static_cast<uint32_t>(random_.Below(offers.crash_points));
        break;
      }
      const size_t first = move.picks.empty() ? 0 : move.picks.back().point + 1;
      if (first == offers.points.size()) break;
      const size_t point = first + random_.Below(offers.points.size() - first);
      const size_t option = 1 + random_.Below(offers.points[point].options - 1);
      move.picks.push_back({static_cast<uint32_t>(point), static_cast<uint32_t>(option)});
    } while (random_.Percent(20));
    return move;
  }

  Walk& walk_;
  base::Random& random_;
  // Weights are relative to 100 for an ordinary step of the environment.
  const int fault_weight_ = random_.OneOf({2, 6, 16});
  // The exhaustive search counts slow SQL as a fault, but in a cluster it is the usual case.
  const int slow_weight_ = random_.OneOf({30, 300, 1000});
  const int help_weight_ = random_.OneOf({1, 20, 100});
  const int ending_weight_ = random_.OneOf({4, 12, 40});
  const int faulty_pass_percent_ = random_.OneOf({8, 25, 50});
  const int crash_percent_ = random_.OneOf({5, 25, 60});
  int pass_weight_ = 100;
  bool is_calm_ = true;
};

}  // namespace

uint64_t SeedOfWalk(uint64_t swarm_seed, uint64_t index) {
  if (index == 0) return swarm_seed;
  const uint64_t origin = base::Random(swarm_seed).Next();
  const uint64_t shared =
      base::Random(origin + index / kWalksPerInstallation).Next() >> (kOwnSeedBits + 1);
  return (shared << kOwnSeedBits) + index % kWalksPerInstallation;
}

CheckOptions OptionsOfWalks(CheckOptions options) {
  options.search_only = true;
  options.probe = false;
  return options;
}

absl::StatusOr<Walked> RunWalk(uint64_t seed, const CheckOptions& options, WalkCounts& counts) {
  base::Random installation(~(seed >> kOwnSeedBits));
  base::Random random(seed);
  Walked walked;
  ASSIGN_OR_RETURN(walked.scenario, ScenarioFromLines(absl::StrCat("walk-", seed),
                                                      DrawScenario(installation, random)));
  ASSIGN_OR_RETURN(walked.bench, Workbench::Make(walked.scenario, options));
  Walk walk(walked.bench->system(), walked.bench->initial(), counts);
  FaultPhase(walk, random).Run();
  walk.RunQuietPhase();
  walked.moves = walk.moves();
  walked.failure = walk.failure();
  if (walked.failure) walked.moves.resize(walked.failure->moves);
  walked.end = walk.status();
  return walked;
}

}  // namespace model
