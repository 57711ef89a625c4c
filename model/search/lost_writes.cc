#include "model/search/lost_writes.h"

#include <cstdlib>
#include <iterator>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/random.h"
#include "engine/retake.h"
#include "lifecycle/api/names.h"
#include "model/passes/check_context.h"
#include "model/passes/recorder.h"
#include "model/search/cut_runs.h"
#include "model/search/durations.h"
#include "sim/users/rejections.h"

namespace model {
namespace {

namespace api = lifecycle::api;

// A longer run is not compared. recovery-ends judges whether it ends.
constexpr int kComparedStepsMax = 3000;
constexpr size_t kComparedRestsMax = 32;
// Order 0 always takes the first step, so that runs soon meet in equal states. A difference counts
// only if the runs without the fault have it in these further, random orders too.
constexpr uint64_t kRandomOrders = 8;
// A fault also delays its resource, for longer than a random order is likely to. In the order
// kFirstYieldingOrder + N, the passes of Process::work[N] wait until nothing else can move.
constexpr uint64_t kFirstYieldingOrder = kRandomOrders + 1;
// The resolution of stored times. So short a delay changes a duration, but hardly any decision.
constexpr int64_t kShortDelayMs = 1000;
// Long enough to change a name or a duration that is given in minutes.
constexpr int64_t kLongDelayMs = 60'000;

// Keeps the state at each crash point of a pass, which goes on.
class StatesAtStops final : public engine::CrashSink<sim::World> {
 public:
  bool Take(const engine::CrashOffer<sim::World>& offer) override {
    by_ordinal.emplace_back(offer.ordinal, offer.make());
    return false;
  }

  std::vector<std::pair<uint32_t, sim::World>> by_ordinal;
};

base::Hash128 DigestOfFacts(const std::set<StoredFact>& facts) {
  base::Hasher digest;
  for (const auto& [kind, place, value, other] : facts) {
    digest.Int(static_cast<uint64_t>(kind)).Text(place.object).Text(place.path).Text(value);
    digest.Text(other.object).Text(other.path);
  }
  return digest.Finish();
}

Move WithoutLastFault(Move move) {
  if (std::exchange(move.crash_point, 0) == 0) move.picks.pop_back();
  return move;
}

// What the manager does not know about an Apply, as a set of bits. Its records differ with that.
enum Doubt : uint8_t { kOutcome = 1, kJobExists = 2, kExecutorHasEnded = 4 };

uint8_t DoubtsIn(const sim::World& state) {
  uint8_t doubts = 0;
  for (const sim::Entry& entry : state.objects) {
    const ResourceView view = ViewOf(entry.object);
    if (view.unresolved != nullptr) {
      doubts |= kOutcome;
      if (view.unresolved->job_uid().empty()) doubts |= kJobExists;
      if (view.unresolved->may_write_until_ms() != 0) doubts |= kExecutorHasEnded;
    }
    if (view.proof != nullptr && view.proof->outcome() != api::proof_outcome::kApplySucceeded) {
      doubts |= kOutcome;
      if (view.proof->apply_job_uid().empty()) doubts |= kJobExists;
    }
  }
  return doubts;
}

// Hashes the databases, what users have done, and the state of each resource in outline.
base::Hash128 OutcomeOfRun(const sim::World& end) {
  base::Hasher outcome;
  for (const auto& database : end.truth.databases) {
    outcome.Int(database->in_force).Int(database->statements).Bool(database->changed_by_hand);
    for (const auto& file : database->files)
      outcome.Int(file.committed).Bool(file.recorded).Bool(file.dirty);
  }
  for (const auto& [act, left] : end.person) outcome.Int(left);
  for (const sim::Entry& entry : end.objects) {
    const ResourceView view = ViewOf(entry.object);
    if (view.key == nullptr) continue;
    outcome.Text(MaskedName(*view.key)).Int(view.meta->generation()).Text(*view.phase);
    outcome.Bool(view.claim != nullptr)
        .Bool(view.proof != nullptr)
        .Bool(view.unresolved != nullptr);
    // Of two resources with one database, either may be the one that applies.
    if (view.schema != nullptr) outcome.Bool(view.schema->status().has_applied());
    if (view.migration != nullptr) outcome.Text(view.migration->status().last_run().outcome());
  }
  return outcome.Finish();
}

// A fact that all runs without the fault have and the run with it lacks, or the reverse.
struct FactDifference {
  StoredFact fact;
  bool is_missing = false;
};

// Returns the differences, the plainest first: a missing object comes before its fields.
std::vector<FactDifference> DifferencesOf(const std::set<StoredFact>& facts,
                                          const std::set<StoredFact>& reference) {
  std::vector<StoredFact> missing, extra;
  absl::c_set_difference(reference, facts, std::back_inserter(missing));
  absl::c_set_difference(facts, reference, std::back_inserter(extra));
  std::vector<FactDifference> differences;
  for (StoredFact& fact : missing) differences.push_back({std::move(fact), /*is_missing=*/true});
  for (StoredFact& fact : extra) differences.push_back({std::move(fact), /*is_missing=*/false});
  absl::c_stable_sort(differences,
                      [](const auto& a, const auto& b) { return a.fact.kind < b.fact.kind; });
  return differences;
}

std::string PlaceText(const FactPlace& place) {
  return place.path.empty() ? place.object : absl::StrCat(place.path, " of ", place.object);
}

// Completes "the run ends ...". `facts` are those of that run.
std::string DifferenceText(const FactDifference& difference, const std::set<StoredFact>& facts) {
  const StoredFact& fact = difference.fact;
  const std::string place = PlaceText(fact.place);
  switch (fact.kind) {
    case StoredFact::Kind::kExists:
      return (difference.is_missing ? "without " : "with a leftover ") + place;
    case StoredFact::Kind::kSharesName:
      return absl::StrCat("with ", place, difference.is_missing ? " different from " : " equal to ",
                          PlaceText(fact.other));
    case StoredFact::Kind::kHasValue:
    case StoredFact::Kind::kHasCount:
      break;
  }
  const bool is_count = fact.kind == StoredFact::Kind::kHasCount;
  const auto shown = [&](const StoredFact& one) {
    return is_count ? one.value : "\"" + absl::Utf8SafeCEscape(one.value) + "\"";
  };
  const std::string where = (is_count ? " of " : " in ") + place;
  const auto actual = facts.lower_bound({.kind = fact.kind, .place = fact.place});
  const bool has_another =
      actual != facts.end() && actual->kind == fact.kind && actual->place == fact.place;
  if (difference.is_missing && has_another)
    return absl::StrCat("with ", shown(*actual), " instead of ", shown(fact), where);
  return absl::StrCat(difference.is_missing ? "without " : "with ", shown(fact), where);
}

bool Changes(const SentWrite& write, const FactPlace& place) {
  if (!write.stored || MaskedName(write.request.key) != place.object) return false;
  if (write.before == nullptr || write.after == nullptr) return true;
  return absl::c_any_of(api::Diff(*write.before->message, *write.after->message),
                        [&](const api::FieldPath& changed) {
                          const std::string path = MaskedText(changed.ToString());
                          return absl::StartsWith(place.path, path) ||
                                 (!place.path.empty() && changed.IsUnder(place.path));
                        });
}

// Whether the pass has a failed request, and delivers a Warning that names the object
// of `place`. A Pod's name starts with its Job's. Every Warning is about the resource, so none
// announces a loss in that.
bool IsAnnounced(const PassRecord& faulted, const FactPlace& place) {
  const bool may_have_failed = faulted.trace.faulted || !faulted.end.truth.rejections.empty();
  if (faulted.trace.warnings.empty()) return false;
  if (!may_have_failed || !sim::DeliversEvents(faulted.end, faulted.trace.resource.namespace_))
    return false;
  if (place.object.empty() || place.object == MaskedName(faulted.trace.resource)) return false;
  const size_t begin = place.object.find('/') + 1;
  const std::string name = place.object.substr(begin, place.object.find(' ') - begin);
  const bool is_pod = absl::StartsWith(place.object, "pod/");
  return absl::c_any_of(faulted.trace.warnings, [&](const std::string& warning) {
    const std::vector<std::string> words =
        absl::StrSplit(MaskedText(warning), absl::ByAnyChar(" /,;:\"()"));
    return absl::c_any_of(words, [&](const std::string& word) {
      return word == name || (is_pod && absl::EndsWith(word, "*") && absl::StartsWith(name, word));
    });
  });
}

bool ClaimsAnApply(const PassRecord& record) {
  if (!record.trace.writes.Has(Write::kClaimWritten)) return false;
  const api::ActiveOperation* claim =
      guarantees::ResourceAt(record.end, record.trace.resource).claim;
  return claim != nullptr && IsApply(*claim);
}

bool HasNewObject(const sim::World& before, const sim::World& after) {
  return absl::c_any_of(after.objects, [&](const sim::Entry& entry) {
    return before.Find(entry.object->key) == nullptr;
  });
}

}  // namespace

struct LostWrites::End {
  sim::World state;
  base::Hash128 outcome;
  std::set<StoredFact> facts;
  base::Hash128 digest_of_facts = DigestOfFacts(facts);
  std::optional<Course> after_a_refresh = {};
  std::optional<Course> after_help = {};  // In the first order. It has no end if nobody helps.
};

LostWrites::LostWrites(const OperatorSystem& system)
    : system_(system.Endless().ForWalks()), runner_(system.runner()) {}
LostWrites::~LostWrites() = default;

LostWrites::TakenPass LostWrites::TakePass(const sim::World& state, const Move& move) const {
  engine::FindingList ignored;
  engine::Retaken<sim::World> crashed;
  engine::OneCrashPoint<sim::World> sink(move.crash_point, crashed);
  engine::StepRun<sim::World> run(ignored, sink);
  run.Start({.picks = move.picks});
  PassRecord record = runner_.Record(state, move.step.id, &run);
  STOPGAP_CHECK(crashed.crash_taken == (move.crash_point != 0), "the pass has no such stop");
  sim::World next = crashed.crash_taken ? *std::move(crashed.state) : runner_.NextState(record);
  return {std::move(record), std::move(next)};
}

QuietSteps LostWrites::QuietStepsIn(const sim::World& state) {
  std::vector<OperatorSystem::Step> steps;
  system_.Steps(state, steps);
  return QuietStepsOf(std::move(steps));
}

OperatorSystem::Step LostWrites::OneOf(const std::vector<OperatorSystem::Step>& steps,
                                       const sim::World& state, uint64_t order) {
  // Two releases that both lead undo each other's binding, so a fixed order might never get on.
  const auto retires = absl::c_find_if(steps, [](const OperatorSystem::Step& step) {
    return !step.pass && step.world->Is(sim::Act::kRetire);
  });
  const bool is_random = order > 0 && order <= kRandomOrders;
  if (!is_random && retires != steps.end()) return *retires;
  if (order == 0) return steps.front();
  if (is_random) return base::Random(system_.Key(state).lo + order).OneOf(steps);
  const auto other = absl::c_find_if(steps, [&](const OperatorSystem::Step& step) {
    return !step.pass || step.id.work != order - kFirstYieldingOrder;
  });
  return other == steps.end() ? steps.front() : *other;
}

// Like the quiet phase of a walk, without users. Returns nullopt if the state is at rest or is a
// deadlock.
std::optional<OperatorSystem::Step> LostWrites::NextStep(const sim::World& state, uint64_t order) {
  const QuietSteps quiet = QuietStepsIn(state);
  if (!quiet.automatic.empty()) return OneOf(quiet.automatic, state, order);
  if (system_.EndStateOf(state).Status() == engine::StateStatus::kOpen) return quiet.clock;
  return std::nullopt;
}

sim::World LostWrites::Take(const sim::World& state, const OperatorSystem::Step& step,
                            const OnPass& on_pass) {
  if (!step.pass) return system_.TakeUnchecked(state, *step.world);
  PassRecord record = runner_.Record(state, step.id);
  if (on_pass) on_pass(record);
  return runner_.NextState(std::move(record));
}

// Takes steps until the next rest. With `on_pass` or a random order, `state` becomes that rest.
LostWrites::Course LostWrites::Follow(sim::World& state, uint64_t order, Until until,
                                      const OnPass& on_pass) {
  const bool is_remembered = order == 0 && !on_pass;
  std::vector<std::pair<engine::Key128, uint8_t>> trail;  // With DoubtsIn().
  Course course;
  bool is_cut = false;
  const OnPass watch = [&](const PassRecord& record) {
    is_cut = until == Until::kNextApply && ClaimsAnApply(record);
    if (on_pass) on_pass(record);
  };
  while (trail.size() < kComparedStepsMax) {
    const engine::Key128 key = system_.Key(state);
    if (is_remembered) {
      // A state of this very trail has no end so far, which is right for a cycle.
      const auto [known, is_new] = courses_.try_emplace({key, until});
      course = known->second;
      if (!is_new) break;
    }
    trail.emplace_back(key, DoubtsIn(state));
    if (const std::optional<OperatorSystem::Step> step = NextStep(state, order)) {
      sim::World next = Take(state, *step, watch);
      if (!is_cut) {
        state = std::move(next);
        continue;
      }
    }
    std::unique_ptr<End>& end = ends_[key];
    if (end == nullptr)
      end = std::make_unique<End>(End{state, OutcomeOfRun(state), FactsOfStore(state)});
    course = {.end = end.get(), .end_ms = state.now_ms, .precedes_apply = is_cut};
    break;
  }
  for (auto at = trail.rbegin(); at != trail.rend(); ++at) {
    course.doubts |= at->second;
    if (is_remembered) courses_[{at->first, until}] = course;
  }
  return course;
}

// Returns each rest of the run from `state`. Between two of them, a user takes one helpful action.
std::vector<LostWrites::Course> LostWrites::RestsOf(sim::World state, uint64_t order,
                                                    const OnPass& on_pass) {
  const bool is_remembered = order == 0 && !on_pass;
  state = StartOfQuietPhase(std::move(state));
  if (!state.truth.rejections.empty()) sim::TakeLift(state);
  const auto after_help = [&]() -> Course {
    if (system_.EndStateOf(state).Status() != engine::StateStatus::kWaiting) return {};
    const std::vector<OperatorSystem::Step> help = QuietStepsIn(state).help;
    if (help.empty()) return {};
    state = Take(state, OneOf(help, state, order), nullptr);
    return Follow(state, order, Until::kRest, on_pass);
  };
  std::vector<Course> rests;
  for (Course rest = Follow(state, order, Until::kRest, on_pass);
       rest.end != nullptr && rests.size() < kComparedRestsMax;) {
    rests.push_back(rest);
    if (is_remembered && !rest.end->after_help) {
      state = rest.end->state;
      rest.end->after_help = after_help();
    }
    rest = is_remembered ? *rest.end->after_help : after_help();
    rest.doubts |= rests.back().doubts;
  }
  return rests;
}

// Every fault of a pass is compared with the same runs.
const std::vector<LostWrites::Course>& LostWrites::RestsInOrder(const sim::World& state,
                                                                uint64_t order) {
  const auto [known, is_new] = random_rests_.try_emplace({system_.Key(state), order});
  if (is_new) known->second = RestsOf(state, order);
  return known->second;
}

// Returns the one of `rests` with the same outcome as `model`, or else a course without an end.
LostWrites::Course LostWrites::RestLike(const Course& model, const std::vector<Course>& rests) {
  const auto found = absl::c_find_if(rests, [&](const Course& rest) {
    return model.end != nullptr && rest.end != nullptr && model.end->outcome == rest.end->outcome &&
           model.doubts == rest.doubts;
  });
  return found == rests.end() ? Course() : *found;
}

// Lets the longest refresh interval pass, since a write that a refresh repeats is only delayed.
// Stops before another Apply, whose records would replace those that lack the write.
LostWrites::Course LostWrites::AfterARefresh(Course course, const OnPass& on_pass) {
  if (course.end == nullptr) return course;
  std::optional<Course>& later = course.end->after_a_refresh;
  if (!later || on_pass) {
    int64_t left_ms = 0;
    for (const sim::Entry& entry : course.end->state.objects) {
      if (const ResourceView view = ViewOf(entry.object); view.key != nullptr)
        left_ms = std::max(left_ms, WithJitter(IntervalMs(view, runner_.timing())));
    }
    Course latest = {.end = course.end};
    while (latest.end != nullptr && !latest.precedes_apply) {
      const sim::World& state = latest.end->state;
      const std::optional<OperatorSystem::Step> clock = QuietStepsIn(state).clock;
      if (!clock) break;
      sim::World advanced = Take(state, *clock, nullptr);
      left_ms -= std::max<int64_t>(advanced.now_ms - state.now_ms, 1);
      if (left_ms < 0) break;
      const uint8_t doubts = latest.doubts;
      latest = Follow(advanced, /*order=*/0, Until::kNextApply, on_pass);
      latest.doubts |= doubts;
    }
    later = latest;
  }
  return {later->end, static_cast<uint8_t>(course.doubts | later->doubts)};
}

// Returns whether the pass over `resource` in `start` belongs to a reading, while the resource does
// not read at all at the end of `course`, as when its realm is contested. The next refresh, which
// may repeat the writes of that pass, is then still to come.
bool LostWrites::AwaitsItsRefresh(const sim::World& start, const api::Key& resource,
                                  Course course) {
  const api::ActiveOperation* claim = guarantees::ResourceAt(start, resource).claim;
  const bool is_reading = claim != nullptr && claim->type() != api::operation::kApply;
  if (!is_reading || course.end->state.Find(resource) == nullptr) return false;
  bool has_refreshed = false;
  AfterARefresh(course, [&](const PassRecord& record) {
    has_refreshed |= guarantees::ResourceAt(record.end, resource).claim != nullptr;
  });
  return !has_refreshed;
}

// Returns the places whose value at `rest` measures time, and differs by no more than the fault has
// delayed the run. To learn how fast a value grows, this delays the run without the fault, before
// or after its pass.
std::set<FactPlace> LostWrites::PlacesExplainedByDelay(const Trial& trial, const Course& rest) {
  // The key of a state omits the times that are only shown, so no remembered course will do.
  const auto follow = [&](sim::World state, int64_t delay_ms) {
    state.now_ms += delay_ms;
    return RestLike(rest, RestsOf(std::move(state), /*order=*/0, [](const PassRecord&) {}));
  };
  const Course faulted = follow(trial.faulted_next, 0);
  std::set<FactPlace> places;
  for (const sim::World* state : {&trial.start, &trial.reference.next}) {
    const Course prompt = follow(*state, 0);
    if (faulted.end == nullptr || prompt.end == nullptr) continue;
    for (const int64_t unit_ms : {kShortDelayMs, kLongDelayMs}) {
      const Course delayed = follow(*state, unit_ms);
      if (delayed.end == nullptr) continue;
      // A wait may have absorbed a part of the delay.
      const int64_t left_ms = delayed.end_ms - prompt.end_ms;
      const int64_t step_ms = left_ms > 0 ? std::min(left_ms, unit_ms) : unit_ms;
      const int64_t delays = (std::abs(faulted.end_ms - prompt.end_ms) + step_ms - 1) / step_ms;
      places.merge(PlacesWithinDelays({.prompt = prompt.end->facts,
                                       .delayed = delayed.end->facts,
                                       .actual = faulted.end->facts},
                                      delays));
    }
  }
  return places;
}

// Returns the first write to one of the `places` in the run without the fault. A write that no
// check knows by name is the likelier cause, so it takes precedence.
std::optional<engine::Event> LostWrites::WriteOf(const TakenPass& reference,
                                                 const std::vector<FactPlace>& places) {
  std::optional<engine::Event> found;
  bool is_unrecognized = false;
  const OnPass find = [&](const PassRecord& record) {
    for (const SentWrite& write : record.writes) {
      const bool is_better = !found || (!is_unrecognized && HasUnrecognized(write.writes));
      if (!is_better || absl::c_none_of(places, std::bind_front(Changes, std::cref(write))))
        continue;
      is_unrecognized = HasUnrecognized(write.writes);
      found.emplace().set_kind(engine::Event::REQUEST);
      DescribeStoredWrite(write.writes, write.before, write.after, *found);
      SetSource(write.site, *found);
    }
  };
  find(reference.record);
  for (const Course& rest : RestsOf(reference.next, /*order=*/0, find)) AfterARefresh(rest, find);
  return found;
}

EndComparison LostWrites::Compare(const sim::World& state, const Move& move) {
  const TakenPass reference = TakePass(state, WithoutLastFault(move));
  const TakenPass faulted = TakePass(state, move);
  return Compare({state, reference, faulted.record, faulted.next, /*stops=*/move.crash_point != 0});
}

void LostWrites::CompareEachFault(
    const sim::World& state, const OperatorSystem::Step& pass,
    absl::FunctionRef<bool(const Move&, const EndComparison&)> visit) {
  std::optional<TakenPass> plain;
  std::vector<engine::Picks> planned(1);  // First no failed request, and then each one.
  for (size_t at = 0; at < planned.size(); ++at) {
    const engine::Picks picks = planned[at];
    engine::FindingList ignored;
    StatesAtStops stops;  // Those after the failed request.
    engine::StepRun<sim::World> run(ignored, stops);
    run.Start({.picks = picks, .fresh_from = picks.empty() ? 0 : picks.back().point + 1});
    PassRecord record = runner_.Record(state, pass.id, &run);
    if (const bool pauses = !record.result; pauses && plain) continue;
    sim::World next = runner_.NextState(record);
    const TakenPass taken = {std::move(record), std::move(next)};
    if (plain) {
      if (!visit({pass, picks}, Compare({state, *plain, taken.record, taken.next}))) return;
    } else {
      plain = taken;
      for (uint32_t point = 0; point < run.points().size(); ++point) {
        for (uint32_t option = 1; option < run.points()[point].options; ++option)
          planned.push_back({{point, option}});
      }
    }
    if (!taken.record.result) continue;
    for (auto& [ordinal, stopped] : stops.by_ordinal) {
      const EndComparison comparison =
          Compare({state, taken, taken.record, std::move(stopped), /*stops=*/true});
      if (!visit({pass, picks, ordinal}, comparison)) return;
    }
  }
}

EndComparison LostWrites::Compare(Trial trial) {
  using enum EndComparison::Kind;
  const TakenPass& reference = trial.reference;
  // A resumed pass writes from stale reads, so it is no reference: a stop rightly drops such
  // writes.
  const bool is_paused = !reference.record.result || (!trial.faulted.result && !trial.stops);
  // The manager rightly reports a request that keeps failing, and may give it up.
  const bool keeps_failing =
      trial.faulted_next.truth.rejections.size() > reference.next.truth.rejections.size();
  // A stop also drops the paused call of another entry point, whose sender may have given up.
  const bool drops_a_call =
      trial.stops && absl::c_any_of(trial.start.processes[trial.faulted.trace.id.process].work,
                                    [](const sim::Work& work) {
                                      return work.paused != nullptr && !work.Reconciles();
                                    });
  EndComparison comparison = {kNotComparable};
  if (!is_paused && !drops_a_call && !trial.faulted.trace.resumed && !keeps_failing) {
    comparison = CompareRuns(trial);
    // An object that is named by the clock is created again only if the restart takes time.
    if (comparison.kind != kLost && trial.stops && HasNewObject(trial.start, trial.faulted_next)) {
      trial.faulted_next.now_ms += kLongDelayMs;
      if (EndComparison slow = CompareRuns(trial); slow.kind == kLost) comparison = std::move(slow);
    }
  }
  comparison.writes = reference.record.trace.writes;
  return comparison;
}

// A later Apply may overwrite the lost value, so this compares the runs at each of their rests.
EndComparison LostWrites::CompareRuns(const Trial& trial) {
  using enum EndComparison::Kind;
  const std::vector<Course> plain_rests = RestsOf(trial.reference.next, /*order=*/0);
  EndComparison result = {kNotComparable};
  for (const Course& rest : RestsOf(trial.faulted_next, /*order=*/0)) {
    EndComparison at_rest = CompareRests(trial, rest, RestLike(rest, plain_rests));
    if (at_rest.kind == kLost) return at_rest;
    if (at_rest.kind == kSame) result = {kSame};
  }
  return result;
}

EndComparison LostWrites::CompareRests(const Trial& trial, const Course& faulted,
                                       const Course& plain) {
  using enum EndComparison::Kind;
  if (plain.end == nullptr) return {kNotComparable};
  if (faulted.end->digest_of_facts == plain.end->digest_of_facts) return {kSame};

  const PassRecord& record = trial.faulted;
  const Course refreshed = AfterARefresh(faulted);
  // Other steps may come before the pass, unless the reference needs its failed request.
  const sim::World& start =
      trial.reference.record.trace.faulted ? trial.reference.next : trial.start;
  std::set<base::Hash128> references;  // Most orders end alike.
  std::vector<FactDifference> differences;
  for (uint64_t at = 0; at <= kFirstYieldingOrder; ++at) {
    const uint64_t order = at < kFirstYieldingOrder ? at : at + record.trace.id.work;
    const Course rest = order == 0 ? plain : RestLike(faulted, RestsInOrder(start, order));
    const Course reference = RestLike(refreshed, {AfterARefresh(rest)});
    if (reference.end == nullptr) continue;
    if (reference.end->digest_of_facts == refreshed.end->digest_of_facts) return {kSame};
    if (!references.insert(reference.end->digest_of_facts).second) continue;
    if (references.size() == 1) {
      differences = DifferencesOf(refreshed.end->facts, reference.end->facts);
    } else {
      std::erase_if(differences, [&](const FactDifference& one) {
        return reference.end->facts.contains(one.fact) != one.is_missing;
      });
    }
    if (differences.empty()) return {kSame};
  }
  const auto is_announced = [&](const FactDifference& one) {
    const auto by = [&](const PassRecord& failed) {
      return IsAnnounced(failed, one.fact.place) || IsAnnounced(failed, one.fact.other);
    };
    // The run without this fault may give up too: after an earlier failed request of its pass, or
    // under a rejection that still lasts.
    return by(trial.reference.record) || (!trial.stops && by(record));
  };
  std::erase_if(differences, is_announced);
  if (differences.empty()) return {kNotComparable};
  const std::set<FactPlace> durations = PlacesExplainedByDelay(trial, faulted);
  std::erase_if(differences, [&](const FactDifference& one) {
    return one.fact.kind == StoredFact::Kind::kHasValue && durations.contains(one.fact.place);
  });
  if (differences.empty()) return {kNotComparable};
  // The run without the fault decides, because the lost write may be what ends the refreshes.
  if (AwaitsItsRefresh(trial.start, record.trace.resource, plain)) return {kNotComparable};

  const StoredFact& fact = differences.front().fact;
  std::optional<engine::Event> write = WriteOf(trial.reference, {fact.place, fact.other});
  const std::string text =
      absl::StrCat(api::ShortName(record.trace.resource), ": after ",
                   trial.stops ? "a crash" : "a failed request", ", the run ends ",
                   DifferenceText(differences.front(), refreshed.end->facts),
                   write ? "; see the write at " + write->source() : "");
  return {.kind = kLost, .text = text, .write = std::move(write)};
}

}  // namespace model
