#include "model/search/walk.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/random.h"
#include "engine/retake.h"
#include "lifecycle/api/names.h"
#include "model/guarantees/observe.h"
#include "model/scenarios/step_budget.h"

namespace model {
namespace {

// A recovery that takes more steps at one time is a hang. One round of readings takes about 30
// steps per resource.
constexpr int kStepsAtOnceMax = 3000;
// So is one that takes more steps in all, once no resource can still be waiting for a deadline.
constexpr int kRecoveryStepsMax = 15000;
// So is one that is idle in the same state this often, although each round has another order.
constexpr int kIdleRoundsMax = 12;

// The states of a quiet phase in which only the clock could move on, and some resource was stuck.
class IdleStates {
 public:
  void Add(engine::Key128 key, const std::vector<ResourceView>& stuck) {
    last_ = key;
    visits_[key].push_back(stuck_.size());
    std::set<lifecycle::api::Key>& resources = stuck_.emplace_back();
    for (const ResourceView& resource : stuck) resources.insert(*resource.key);
  }

  // Returns how often the last state has occurred.
  int Rounds() const { return static_cast<int>(visits_.at(last_).size()); }

  // Whether the last state closes a cycle in which no resource is stuck throughout. Two resources
  // that each fail for good need never wait at the same time, because their attempts take long.
  bool ResourcesRestInTurns() const {
    const std::vector<size_t>& visits = visits_.at(last_);
    if (visits.size() < 2) return false;
    return absl::c_none_of(stuck_.back(), [&](const lifecycle::api::Key& resource) {
      return std::all_of(stuck_.begin() + visits[visits.size() - 2], stuck_.end(),
                         [&](const auto& resources) { return resources.contains(resource); });
    });
  }

 private:
  engine::Key128 last_;
  std::map<engine::Key128, std::vector<size_t>> visits_;  // Indexes into `stuck_`.
  std::vector<std::set<lifecycle::api::Key>> stuck_;
};

// Counts premises and excuses, and keeps the violation of the first property. Guarantees come
// first.
class WalkRecorder final : public engine::Recorder {
 public:
  explicit WalkRecorder(WalkCounts& counts) : counts_(counts) {}

  void Violation(uint32_t number, uint32_t, engine::TextFn text) override {
    const auto property = static_cast<Property>(number);
    if (LevelOf(property) == Level::kConvention) {
      if (!counts_.deviations.contains(property))
        counts_.deviations[property] = Deviation::Decode(text());
    } else if (!failure || property < failure->property) {
      failure = Walk::Failure{property, text()};
    }
  }
  void Premise(uint32_t property) override { ++counts_.premises[property]; }
  void Goal(uint32_t goal, uint32_t) override {
    if (const std::optional<size_t> excuse = ExcuseOfGoal(goal)) ++counts_.excused[*excuse];
    const std::optional<KnownWindow> window = WindowOfGoal(goal);
    if (window && InfoOf(*window).is_hole) counts_.holes.insert(*window);
  }

  std::optional<Walk::Failure> failure;

 private:
  WalkCounts& counts_;
};

class CrashPointCounter final : public engine::CrashSink<sim::World> {
 public:
  bool Take(const engine::CrashOffer<sim::World>&) override {
    ++count;
    return false;
  }

  uint32_t count = 0;
};

}  // namespace

QuietSteps QuietStepsOf(std::vector<OperatorSystem::Step> steps) {
  QuietSteps quiet;
  for (OperatorSystem::Step& step : steps) {
    const bool ends_a_fault =
        !step.pass && (step.world->Is(sim::Act::kLift) || step.world->Is(sim::Act::kRetire) ||
                       step.world->Is(sim::StallStep::kEnd));
    if (!step.traits.recovers && !ends_a_fault) continue;
    if (!step.pass && step.world->kind() == sim::StepKind::kAdvanceClock) {
      quiet.clock = std::move(step);
    } else if (!step.pass && step.world->kind() == sim::StepKind::kPerson && !ends_a_fault) {
      quiet.help.push_back(std::move(step));
    } else {
      quiet.automatic.push_back(std::move(step));
    }
  }
  return quiet;
}

Walk::Walk(OperatorSystem& system, sim::World start, WalkCounts& counts, uint32_t faults)
    : system_(system), counts_(counts), state_(std::move(start)), faults_(faults) {
  status_ = system_.EndStateOf(state_).Status();
}

std::vector<OperatorSystem::Step> Walk::Steps() {
  std::vector<OperatorSystem::Step> steps;
  system_.Steps(state_, steps);
  return steps;
}

Walk::Offers Walk::OffersOf(const Move& move) {
  engine::FindingList ignored;
  CrashPointCounter crash_points;
  engine::StepRun<sim::World> run(ignored, crash_points);
  run.Start({.picks = move.picks, .faults = faults_});
  system_.Execute(state_, move.step, run);
  return {run.points(), crash_points.count};
}

bool Walk::Take(const Move& move) {
  STOPGAP_CHECK(!has_harm(), "a walk ends when it violates a guarantee");
  WalkRecorder recorder(counts_);
  engine::Retaken<sim::World> crashed;
  engine::OneCrashPoint<sim::World> sink(move.crash_point, crashed);
  engine::StepRun<sim::World> run(recorder, sink);
  run.Start({.picks = move.picks, .faults = faults_ + move.step.traits.faults});
  std::optional<sim::World> end = system_.Execute(state_, move.step, run);
  const bool crashes = move.crash_point != 0;
  if (run.picks_made() != run.picks_given() || crashed.crash_taken != crashes) return false;

  const uint32_t faults = crashes ? crashed.faults : run.faults();
  ++counts_.steps;
  counts_.passes += move.step.pass ? 1 : 0;
  counts_.crashes += crashes ? 1 : 0;
  counts_.faults += faults - std::exchange(faults_, faults);
  state_ = *std::move(crashes ? crashed.state : end);
  moves_.push_back(move);

  engine::Visit visit(recorder, engine::kNoNode, faults_);
  status_ = system_.Check(state_, visit);
  if (recorder.failure && (!failure_ || LevelOf(recorder.failure->property) == Level::kGuarantee)) {
    failure_ = std::move(recorder.failure);
    failure_->moves = moves_.size();
  }
  return true;
}

// Returns false if the walk has failed, or need not go on.
bool Walk::RunUntilAtRest(absl::FunctionRef<bool()> is_known_to_recover) {
  const size_t moves_before = moves_.size();
  base::Random random(system_.Key(state_).lo);
  IdleStates idle;
  int steps_at_once = 0;
  bool is_deadlock = false;
  StepBudget budget(state_, kRecoveryStepsMax);
  while (budget.Spend(state_.now_ms) && ++steps_at_once <= kStepsAtOnceMax) {
    if (is_known_to_recover()) return false;
    const QuietSteps quiet = QuietStepsOf(Steps());
    if (quiet.automatic.empty() && status_ == engine::StateStatus::kOpen) {
      idle.Add(system_.Key(state_), system_.EndStateOf(state_).StuckResources());
      if (idle.ResourcesRestInTurns()) status_ = engine::StateStatus::kWaiting;
    }
    if (!quiet.automatic.empty()) {
      Take({random.OneOf(quiet.automatic)});
    } else if (status_ != engine::StateStatus::kOpen) {
      ++counts_.premises[static_cast<size_t>(PropertyNamed(kRecoveryEnds))];
      return true;
    } else if (quiet.clock && idle.Rounds() < kIdleRoundsMax) {
      Take({*quiet.clock});
      steps_at_once = 0;
    } else {
      is_deadlock = !quiet.clock;
      break;
    }
    if (has_harm()) return false;
  }
  failure_ = Failure{PropertyNamed(kRecoveryEnds), DescribeHang(system_, state_), moves_before,
                     /*is_hang=*/true, is_deadlock};
  return false;
}

void Walk::RunQuietPhase(std::set<engine::Key128>* recovering) {
  std::vector<engine::Key128> visited;
  const auto is_known_to_recover = [&] {
    if (recovering == nullptr) return false;
    visited.push_back(system_.Key(state_));
    return recovering->contains(visited.back());
  };
  // Each kind of help has a budget, so this ends.
  while (!has_harm() && RunUntilAtRest(is_known_to_recover) &&
         status_ == engine::StateStatus::kWaiting) {
    const QuietSteps quiet = QuietStepsOf(Steps());
    if (quiet.help.empty()) break;
    Take({base::Random(system_.Key(state_).hi).OneOf(quiet.help)});
  }
  if (recovering != nullptr && !has_harm()) recovering->insert(visited.begin(), visited.end());
}

namespace {

struct Attempt {
  std::string type;  // Of its claim.
  int64_t at_ms = 0;
};

// Runs on without faults or help, and returns the attempts that `resource` begins.
std::vector<Attempt> AttemptsAfter(const OperatorSystem& system, const sim::World& start,
                                   const lifecycle::api::Key& resource) {
  constexpr int kStepsMax = 500;  // Enough for four rounds of a schema's seven operations.
  OperatorSystem endless = system.ForWalks().Endless();
  WalkCounts counts;
  Walk walk(endless, start, counts, /*faults=*/1);
  base::Random random(0);
  std::vector<Attempt> attempts;
  std::string job;
  for (int steps = 0; steps < kStepsMax && !walk.has_harm(); ++steps) {
    const QuietSteps quiet = QuietStepsOf(walk.Steps());
    if (quiet.automatic.empty() && !quiet.clock) break;
    walk.Take({quiet.automatic.empty() ? *quiet.clock : random.OneOf(quiet.automatic)});
    const auto* claim = guarantees::ResourceAt(walk.state(), resource).claim;
    if (claim != nullptr && claim->job_name() != job)
      attempts.push_back({claim->type(), walk.state().now_ms});
    job = claim == nullptr ? "" : claim->job_name();
  }
  return attempts;
}

// Returns the length of the shortest round of types with which `attempts` end three times, or 0.
size_t PeriodOf(const std::vector<Attempt>& attempts) {
  const auto has_same_type = [](const Attempt& a, const Attempt& b) { return a.type == b.type; };
  for (size_t period = 1; 3 * period <= attempts.size(); ++period) {
    const auto first = attempts.end() - 3 * period;
    if (std::equal(first, attempts.end() - period, first + period, has_same_type)) return period;
  }
  return 0;
}

std::string DescribeLoop(const std::vector<Attempt>& attempts) {
  const size_t period = PeriodOf(attempts);
  if (period == 0) return "";
  std::vector<std::string> types;
  for (size_t at = attempts.size() - period; at < attempts.size(); ++at)
    types.push_back(attempts[at].type);
  auto first = absl::c_find(types, lifecycle::api::operation::kResolve);
  if (first == types.end()) first = absl::c_min_element(types);
  absl::c_rotate(types, first);
  std::string text = absl::StrJoin(types.begin(), types.end() - 1, ", ");
  const bool pauses = attempts.back().at_ms > attempts[attempts.size() - 1 - period].at_ms;
  return absl::StrCat(text, period == 1 ? "" : " and ", types.back(),
                      period == 1 ? " repeats" : " repeat", " for ever",
                      pauses ? "" : ", without a pause");
}

}  // namespace

std::string DescribeHang(const OperatorSystem& system, const sim::World& stuck) {
  const EndState end = system.EndStateOf(stuck);
  const std::vector<ResourceView> resources = end.StuckResources();
  if (resources.empty()) return end.DescribeHang();
  return end.DescribeHang(DescribeLoop(AttemptsAfter(system, stuck, *resources.front().key)));
}

engine::Path PathOf(OperatorSystem& system, const sim::World& start,
                    const std::vector<Move>& moves) {
  engine::Path path;
  sim::World state = start;
  for (const Move& move : moves) {
    auto retaken = engine::Retake(system, state, move.step, move.picks, move.crash_point, 0);
    STOPGAP_CHECK(retaken.state && retaken.all_picks_made, "a walk does not repeat");
    path.entries.push_back({.step = system.Label(state, move.step),
                            .choices = std::move(retaken.choices),
                            .crash_point = {move.crash_point, std::move(retaken.crash_label)},
                            .key = system.Key(*retaken.state)});
    state = *std::move(retaken.state);
  }
  return path;
}

}  // namespace model
