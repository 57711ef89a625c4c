#include "model/search/lost_writes.h"

#include <cstdlib>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/random.h"
#include "engine/retake.h"
#include "lifecycle/api/names.h"
#include "model/passes/check_context.h"
#include "model/passes/recorder.h"
#include "model/search/cut_runs.h"

namespace model {
namespace {

namespace api = lifecycle::api;

// A longer run is not compared. recovery-ends judges whether it ends.
constexpr int kComparedStepsMax = 3000;
// Order 0 always takes the first step, so that runs soon meet in equal states. A difference counts
// only if the runs without the fault have it in these further, random orders too.
constexpr uint64_t kRandomOrders = 8;
// The resolution of stored times. So short a delay changes a duration, but hardly any decision.
constexpr int64_t kShortDelayMs = 1000;

// Lists the crash points of a pass, and takes none.
class OrdinalsOfStops final : public engine::CrashSink<sim::World> {
 public:
  bool Take(const engine::CrashOffer<sim::World>& offer) override {
    ordinals.push_back(offer.ordinal);
    return false;
  }

  std::vector<uint32_t> ordinals;
};

Move WithoutLastFault(Move move) {
  if (std::exchange(move.crash_point, 0) == 0) move.picks.pop_back();
  return move;
}

bool HasUnknownOutcome(const sim::World& state) {
  return absl::c_any_of(state.objects, [](const sim::Entry& entry) {
    const ResourceView view = ViewOf(entry.object);
    return view.unresolved != nullptr ||
           (view.proof != nullptr && view.proof->outcome() != api::proof_outcome::kApplySucceeded);
  });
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
std::vector<FactDifference> DifferencesOf(
    const std::set<StoredFact>& facts, const std::vector<const std::set<StoredFact>*>& references) {
  std::vector<FactDifference> differences;
  for (const StoredFact& fact : *references.front()) {
    const auto has_it = [&](const auto* reference) { return reference->contains(fact); };
    if (!facts.contains(fact) && absl::c_all_of(references, has_it))
      differences.push_back({fact, /*is_missing=*/true});
  }
  for (const StoredFact& fact : facts) {
    const auto has_it = [&](const auto* reference) { return reference->contains(fact); };
    if (absl::c_none_of(references, has_it)) differences.push_back({fact, /*is_missing=*/false});
  }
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
    return is_count ? one.value : "\"" + one.value + "\"";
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

// A value as a text and its numbers: "took 12s" is "took #s" and {12}.
struct SplitValue {
  std::string text;
  std::vector<int64_t> numbers;
};

// The values of one place, as in a list, are joined.
std::map<FactPlace, SplitValue> ValuesOf(const std::set<StoredFact>& facts) {
  std::map<FactPlace, SplitValue> values;
  for (const StoredFact& fact : facts) {
    if (fact.kind != StoredFact::Kind::kHasValue) continue;
    SplitValue& value = values[fact.place];
    for (absl::string_view rest = fact.value; !rest.empty();) {
      const absl::string_view digits = rest.substr(0, rest.find_first_not_of("0123456789"));
      int64_t number = 0;
      const bool is_number = absl::SimpleAtoi(digits, &number);
      if (is_number) value.numbers.push_back(number);
      value.text += is_number ? '#' : rest.front();
      rest.remove_prefix(is_number ? digits.size() : 1);
    }
  }
  return values;
}

// Whether one short delay changes `prompt` into `delayed`, and that many `delays` suffice to change
// it into `actual`. The text and every number that a delay leaves alone must be equal.
bool IsWithinDelays(const SplitValue& prompt, const SplitValue& delayed, const SplitValue& actual,
                    int64_t delays) {
  for (const SplitValue* other : {&delayed, &actual}) {
    if (other->text != prompt.text || other->numbers.size() != prompt.numbers.size()) return false;
  }
  for (size_t at = 0; at < prompt.numbers.size(); ++at) {
    const int64_t growth = std::abs(delayed.numbers[at] - prompt.numbers[at]);
    if (std::abs(actual.numbers[at] - prompt.numbers[at]) > growth * delays) return false;
  }
  return delayed.numbers != prompt.numbers;
}

// Whether the pass has a failed request, and delivers a Warning that names the object
// of `place`. A Pod goes by its Job's name. Every Warning is about the resource, so none announces
// a loss in that.
bool IsAnnounced(const PassRecord& faulted, const FactPlace& place) {
  const bool may_have_failed = faulted.trace.faulted || !faulted.end.truth.rejections.empty();
  if (!may_have_failed || !sim::DeliversEvents(faulted.end, faulted.trace.resource.namespace_))
    return false;
  if (place.object.empty() || place.object == MaskedName(faulted.trace.resource)) return false;
  const size_t begin = place.object.find('/') + 1;
  const std::string name = place.object.substr(begin, place.object.find(' ') - begin);
  return absl::c_any_of(faulted.trace.warnings, [&](const std::string& warning) {
    const std::vector<std::string> words =
        absl::StrSplit(MaskedText(warning), absl::ByAnyChar(" /,;:\"()"));
    return absl::c_linear_search(words, name);
  });
}

}  // namespace

struct LostWrites::End {
  sim::World state;
  base::Hash128 outcome;
  std::set<StoredFact> facts;
  std::optional<Course> after_a_refresh = {};
};

LostWrites::LostWrites(const OperatorSystem& system)
    : system_(system.Endless().ForWalks()), runner_(system.runner()) {}
LostWrites::~LostWrites() = default;

std::vector<Move> LostWrites::FaultsOf(const sim::World& state,
                                       const OperatorSystem::Step& pass) const {
  std::vector<Move> moves;
  // Adds the pass with these picks and each stop that follows them. Returns its choice points.
  const auto add = [&](const engine::Picks& picks) {
    engine::FindingList ignored;
    OrdinalsOfStops stops;
    engine::StepRun<sim::World> run(ignored, stops);
    run.Start({.picks = picks, .fresh_from = picks.empty() ? 0 : picks.back().point + 1});
    if (const bool pauses = !runner_.Record(state, pass.id, &run).result; !pauses) {
      if (!picks.empty()) moves.push_back({.step = pass, .picks = picks});
      for (const uint32_t ordinal : stops.ordinals) moves.push_back({pass, picks, ordinal});
    }
    return run.points();
  };
  const std::vector<engine::Run::Point> points = add({});
  for (uint32_t point = 0; point < points.size(); ++point) {
    for (uint32_t option = 1; option < points[point].options; ++option) add({{point, option}});
  }
  return moves;
}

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

// Like the quiet phase of a walk. Returns nullopt if the state is at rest or is a deadlock.
std::optional<OperatorSystem::Step> LostWrites::NextStep(const sim::World& state, uint64_t order) {
  std::vector<OperatorSystem::Step> steps;
  system_.Steps(state, steps);
  const QuietSteps quiet = QuietStepsOf(std::move(steps));
  const auto one_of = [&](const std::vector<OperatorSystem::Step>& offered) {
    return order == 0 ? offered.front()
                      : base::Random(system_.Key(state).lo + order).OneOf(offered);
  };
  if (!quiet.automatic.empty()) return one_of(quiet.automatic);
  const engine::StateStatus status = system_.EndStateOf(state).Status();
  if (status == engine::StateStatus::kOpen) return quiet.clock;
  if (status == engine::StateStatus::kWaiting && !quiet.help.empty()) return one_of(quiet.help);
  return std::nullopt;
}

sim::World LostWrites::Take(const sim::World& state, const OperatorSystem::Step& step,
                            const OnPass& on_pass) {
  if (!step.pass) return system_.TakeUnchecked(state, *step.world);
  PassRecord record = runner_.Record(state, step.id);
  if (on_pass) on_pass(record);
  return runner_.NextState(std::move(record));
}

LostWrites::Course LostWrites::Follow(sim::World state, uint64_t order, const OnPass& on_pass) {
  const bool is_remembered = order == 0 && !on_pass;
  state = StartOfQuietPhase(std::move(state));
  std::vector<std::pair<engine::Key128, bool>> trail;  // With HasUnknownOutcome().
  Course course;
  while (trail.size() < kComparedStepsMax) {
    const engine::Key128 key = system_.Key(state);
    if (is_remembered) {
      // A state of this very trail has no end so far, which is right for a cycle.
      const auto [known, is_new] = courses_.try_emplace(key);
      course = known->second;
      if (!is_new) break;
    }
    trail.emplace_back(key, HasUnknownOutcome(state));
    if (const std::optional<OperatorSystem::Step> step = NextStep(state, order)) {
      state = Take(state, *step, on_pass);
      continue;
    }
    std::unique_ptr<End>& end = ends_[key];
    if (end == nullptr)
      end = std::make_unique<End>(End{state, OutcomeOfRun(state), FactsOfStore(state)});
    course.end = end.get();
    course.end_ms = state.now_ms;
    break;
  }
  for (auto at = trail.rbegin(); at != trail.rend(); ++at) {
    course.had_unknown_outcome |= at->second;
    if (is_remembered) courses_[at->first] = course;
  }
  return course;
}

// Lets the longest refresh interval pass, since a write that a refresh repeats is only delayed.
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
    while (latest.end != nullptr) {
      const sim::World& state = latest.end->state;
      std::vector<OperatorSystem::Step> steps;
      system_.Steps(state, steps);
      const std::optional<OperatorSystem::Step> clock = QuietStepsOf(std::move(steps)).clock;
      if (!clock) break;
      sim::World advanced = Take(state, *clock, nullptr);
      left_ms -= std::max<int64_t>(advanced.now_ms - state.now_ms, 1);
      if (left_ms < 0) break;
      const Course next = Follow(std::move(advanced), /*order=*/0, on_pass);
      latest = {next.end, latest.had_unknown_outcome || next.had_unknown_outcome};
    }
    later = latest;
  }
  return {later->end, course.had_unknown_outcome || later->had_unknown_outcome};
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

// Returns the places whose value measures time, and differs by no more than the fault has delayed
// the run. `start` is the state before the pass, and the others are those after it. To learn how
// fast a value grows, this delays the run without the fault, before or after its pass.
std::set<FactPlace> LostWrites::PlacesExplainedByDelay(const sim::World& start,
                                                       const sim::World& plain,
                                                       const sim::World& faulted) {
  // The key of a state omits the times that are only shown, so no remembered course will do.
  const auto follow = [this](sim::World state, int64_t delay_ms) {
    state.now_ms += delay_ms;
    return Follow(std::move(state), /*order=*/0, [](const PassRecord&) {});
  };
  const Course with_fault = follow(faulted, 0);
  std::set<FactPlace> places;
  for (const sim::World* state : {&start, &plain}) {
    const Course prompt = follow(*state, 0);
    const Course delayed = follow(*state, kShortDelayMs);
    if (with_fault.end == nullptr || prompt.end == nullptr || delayed.end == nullptr) continue;
    const int64_t delay_ms = std::abs(with_fault.end_ms - prompt.end_ms);
    const int64_t delays = (delay_ms + kShortDelayMs - 1) / kShortDelayMs;
    auto delayed_values = ValuesOf(delayed.end->facts);
    auto faulted_values = ValuesOf(with_fault.end->facts);
    for (const auto& [place, value] : ValuesOf(prompt.end->facts)) {
      if (IsWithinDelays(value, delayed_values[place], faulted_values[place], delays))
        places.insert(place);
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
  AfterARefresh(Follow(reference.next, /*order=*/0, find), find);
  return found;
}

EndComparison LostWrites::Compare(const sim::World& state, const Move& move) {
  const TakenPass reference = TakePass(state, WithoutLastFault(move));
  EndComparison comparison = Compare(state, move, reference);
  comparison.writes = reference.record.trace.writes;
  return comparison;
}

EndComparison LostWrites::Compare(const sim::World& state, const Move& move,
                                  const TakenPass& reference_pass) {
  using enum EndComparison::Kind;
  const TakenPass pass = TakePass(state, move);
  const PassRecord& record = pass.record;
  const bool stops = move.crash_point != 0;
  // A resumed pass writes from stale reads, so it is no reference: a stop rightly drops such
  // writes.
  const bool is_paused = !reference_pass.record.result || (!record.result && !stops);
  if (is_paused || record.trace.resumed) return {kNotComparable};

  Course faulted = Follow(pass.next, /*order=*/0);
  const Course plain = Follow(reference_pass.next, /*order=*/0);
  const auto is_comparable = [&](const Course& reference) {
    return faulted.end != nullptr && reference.end != nullptr &&
           faulted.end->outcome == reference.end->outcome &&
           faulted.had_unknown_outcome == reference.had_unknown_outcome;
  };
  if (!is_comparable(plain)) return {kNotComparable};
  if (faulted.end == plain.end || faulted.end->facts == plain.end->facts) return {kSame};

  faulted = AfterARefresh(faulted);
  // Other steps may come before the pass, unless the reference needs its failed request.
  const sim::World& start = reference_pass.record.trace.faulted ? reference_pass.next : state;
  std::vector<const std::set<StoredFact>*> references;
  std::vector<FactDifference> differences;
  for (uint64_t order = 0; order <= kRandomOrders; ++order) {
    const Course reference = AfterARefresh(order == 0 ? plain : Follow(start, order));
    if (!is_comparable(reference)) continue;
    references.push_back(&reference.end->facts);
    differences = DifferencesOf(faulted.end->facts, references);
    if (differences.empty()) return {kSame};
  }
  const auto is_announced = [&](const FactDifference& one) {
    const auto by = [&](const PassRecord& failed) {
      return IsAnnounced(failed, one.fact.place) || IsAnnounced(failed, one.fact.other);
    };
    // The run without this fault may give up too: after an earlier failed request of its pass, or
    // under a rejection that still lasts.
    return by(reference_pass.record) || (!stops && by(record));
  };
  std::erase_if(differences, is_announced);
  if (differences.empty()) return {kNotComparable};
  const std::set<FactPlace> durations =
      PlacesExplainedByDelay(state, reference_pass.next, pass.next);
  std::erase_if(differences, [&](const FactDifference& one) {
    return one.fact.kind == StoredFact::Kind::kHasValue && durations.contains(one.fact.place);
  });
  if (differences.empty()) return {kNotComparable};
  // The run without the fault decides, because the lost write may be what ends the refreshes.
  if (AwaitsItsRefresh(state, record.trace.resource, plain)) return {kNotComparable};

  const StoredFact& fact = differences.front().fact;
  std::optional<engine::Event> write = WriteOf(reference_pass, {fact.place, fact.other});
  const std::string text = absl::StrCat(api::ShortName(record.trace.resource), ": after ",
                                        stops ? "a crash" : "a failed request", ", the run ends ",
                                        DifferenceText(differences.front(), faulted.end->facts),
                                        write ? "; see the write at " + write->source() : "");
  return {.kind = kLost, .text = text, .write = std::move(write)};
}

}  // namespace model
