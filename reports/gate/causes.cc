#include "reports/gate/causes.h"

#include <algorithm>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "model/guarantees/spec.h"
#include "model/judge/properties.h"
#include "reports/result.h"

namespace reports {
namespace {

using engine::Event;
using engine::PropertyViolation;
using engine::TimelineStep;

PlaceReport PlaceOf(const Event& event) {
  PlaceReport place;
  if (event.kind() == Event::RULE) {
    place.set_what(absl::StrCat("the last rule that it followed is ", event.text()));
  } else if (event.kind() == Event::READ || event.kind() == Event::END) {
    place.set_what(event.text());
  } else {
    place.set_what(event.does().empty() ? absl::StrCat("requests \"", event.text(), "\"")
                                        : event.does());
  }
  place.set_source(event.source());
  place.set_function(event.function().substr(0, event.function().find('<')));
  return place;
}

using Events = google::protobuf::RepeatedPtrField<Event>;

// Returns the index of the last event of `kind` at or before `at` that has a source line, or -1.
int LastOf(const Events& events, int at, Event::Kind kind) {
  for (at = std::min(at, events.size() - 1); at >= 0; --at) {
    if (events[at].kind() == kind && !events[at].source().empty()) return at;
  }
  return -1;
}

// Returns whether the event includes a write other than routine bookkeeping.
bool IsSignificant(const Event& event) {
  return std::any_of(event.writes().begin(), event.writes().end(), [](const std::string& write) {
    return write != "lease-held" && write != "job-cleanup-set" && write != "waiting-shown";
  });
}

// Returns the violating call and its rule, or the pass's last actions if no call is to blame.
std::vector<PlaceReport> PlacesOf(const Events& events, int at) {
  const bool by_call = at >= 0 && at < events.size() &&
                       (events[at].kind() == Event::REQUEST || events[at].kind() == Event::READ);
  const int call = by_call ? at : LastOf(events, at, Event::REQUEST);
  const int rule = LastOf(events, at, Event::RULE);
  std::vector<PlaceReport> places;
  if (const int end = LastOf(events, at, Event::END); end >= 0 && call < 0)
    places.push_back(PlaceOf(events[end]));
  if (by_call || call > rule) places.push_back(PlaceOf(events[call]));
  if (rule >= 0) places.push_back(PlaceOf(events[rule]));
  if (places.size() < 2 && !by_call && call >= 0) places.push_back(PlaceOf(events[call]));
  // Add the previous significant or failed write of the same pass.
  for (int before = call - 1; before >= 0; --before) {
    const bool has_failed = !events[before].response().empty() && !HasExpectedError(events[before]);
    if (!(has_failed || IsSignificant(events[before])) || events[before].source().empty()) continue;
    places.push_back(PlaceOf(events[before]));
    std::string what = "before that it " + places.back().what();
    if (has_failed) absl::StrAppend(&what, ", and gets an error (", events[before].response(), ")");
    places.back().set_what(what);
    break;
  }
  return places;
}

// The last write of a pass before step `before`: the state that the next one acted on.
std::optional<PlaceReport> PrecedingWrite(const engine::Timeline& timeline, int before) {
  for (int step = before - 1; step >= 0; --step) {
    const Events& events = timeline.steps(step).events();
    for (int at = events.size() - 1; at >= 0; --at) {
      if (!IsSignificant(events[at])) continue;
      PlaceReport place = PlaceOf(events[at]);
      place.set_what(absl::StrCat("step ", step, " ", place.what()));
      return place;
    }
  }
  return std::nullopt;
}

void AddPrecedingWrite(const engine::Timeline& timeline, int before,
                       std::vector<PlaceReport>& places) {
  const std::optional<PlaceReport> preceding = PrecedingWrite(timeline, before);
  if (!preceding) return;
  const bool known = std::any_of(places.begin(), places.end(), [&](const PlaceReport& place) {
    return place.source() == preceding->source();
  });
  if (known) return;
  places.push_back(*preceding);
  if (places.size() == 1)
    places.front().set_what("at or before the manager's last write, where " + preceding->what());
}

// Whether the step is a pass over the resource that hangs. If the hang names none, any pass is.
bool IsAboutTheHang(const engine::Timeline& timeline, const TimelineStep& step) {
  const std::string& text = timeline.cycle().text();
  return !absl::StrContains(text, '/') || absl::StartsWith(text, step.about() + " ");
}

// Returns the index of the rule at which a pass has ended, or -1. A failed pass then follows one
// more, which only emits a Warning about the error.
int DecidingRule(const Events& events) {
  const int last = LastOf(events, events.size(), Event::RULE);
  const bool has_failed = LastOf(events, events.size(), Event::END) < 0;
  const bool only_warns = has_failed && LastOf(events, events.size(), Event::WARNING) == last + 1;
  return only_warns ? LastOf(events, last - 1, Event::RULE) : last;
}

// Returns the last rule of the last pass over the resource that hangs, and the line that ends that
// pass.
std::vector<PlaceReport> PlacesOfWait(const engine::Timeline& timeline) {
  std::vector<PlaceReport> places;
  for (const auto* steps :
       {&timeline.steps(), &timeline.cycle().stem(), &timeline.cycle().loop()}) {
    for (const TimelineStep& step : *steps) {
      const Events& events = step.events();
      const int rule = DecidingRule(events);
      if (rule < 0 || !IsAboutTheHang(timeline, step)) continue;
      const int end = LastOf(events, events.size(), Event::END);
      places = {PlaceOf(events[std::max(end, rule)])};
      places.front().set_what("keeps waiting under the rule " + events[rule].text());
      places.emplace_back().set_what("each pass " + events.rbegin()->text());
    }
  }
  return places;
}

// Returns the writes that a hanging resource repeats. Those that discard work come first, since
// they cause the repetition. Without any, returns where it waits.
std::vector<PlaceReport> PlacesInCycle(const engine::Timeline& timeline) {
  constexpr size_t kPlacesMax = 3;
  constexpr absl::string_view kThrowsAway[] = {"claim-discarded", "reading-retried",
                                               "mark-withdrawn", "migration-plan-dropped"};
  std::vector<PlaceReport> away, others;
  std::set<std::string> sources;
  for (const TimelineStep& step : timeline.cycle().loop()) {
    if (!IsAboutTheHang(timeline, step)) continue;
    for (const Event& event : step.events()) {
      if (!IsSignificant(event) || !sources.insert(event.source()).second) continue;
      const bool throws_away =
          std::any_of(event.writes().begin(), event.writes().end(), [&](const std::string& write) {
            return std::find(std::begin(kThrowsAway), std::end(kThrowsAway), write) !=
                   std::end(kThrowsAway);
          });
      (throws_away ? away : others).push_back(PlaceOf(event));
    }
  }
  away.insert(away.end(), others.begin(), others.end());
  if (away.size() > kPlacesMax) away.resize(kPlacesMax);
  if (away.empty()) away = PlacesOfWait(timeline);
  if (away.empty()) AddPrecedingWrite(timeline, timeline.steps_size(), away);
  return away;
}

// A violation of a timeline: the indexes of its step and of itself in that step.
struct Position {
  int step = 0;
  int violation = 0;
};

// Returns the lines of the first of `passes` that violates `property`, if any does.
std::optional<std::vector<PlaceReport>> PlacesAfterRestart(
    const google::protobuf::RepeatedPtrField<engine::NextPass>& passes,
    const std::string& property) {
  for (const engine::NextPass& pass : passes) {
    for (const PropertyViolation& violation : pass.violations()) {
      if (violation.property() == property) return PlacesOf(pass.events(), violation.event());
    }
  }
  return std::nullopt;
}

// Returns the lines of the violation's own pass. There are none if another actor's step has it.
std::vector<PlaceReport> PlacesAt(const engine::Timeline& timeline, Position at) {
  const TimelineStep& step = timeline.steps(at.step);
  const PropertyViolation& violation = step.violations(at.violation);
  if (violation.event() >= 0) {
    std::vector<PlaceReport> places = PlacesOf(step.events(), violation.event());
    if (violation.has_lost_write()) {
      PlaceReport lost = PlaceOf(violation.lost_write());
      lost.set_what("without the fault, it " + lost.what());
      places.insert(places.begin(), std::move(lost));
    }
    return places;
  }
  if (violation.after_restart()) {
    if (auto places = PlacesAfterRestart(step.next(), violation.property())) return *places;
  }
  return PlacesOf(step.events(), step.events_size());
}

// A violation of the run itself comes before one that only a restart would cause.
std::optional<Position> FirstViolationOf(const std::string& property,
                                         const engine::Timeline& timeline) {
  std::optional<Position> after_restart;
  for (int step = 0; step < timeline.steps_size(); ++step) {
    for (int at = 0; at < timeline.steps(step).violations_size(); ++at) {
      const PropertyViolation& violation = timeline.steps(step).violations(at);
      if (violation.property() != property) continue;
      if (!violation.after_restart()) return Position{step, at};
      if (!after_restart) after_restart = Position{step, at};
    }
  }
  return after_restart;
}

// Returns the first invariant that fails on the way to a harm, which is usually closer to the bug.
// One that the run itself breaks comes before one that only a restart would break.
std::optional<Position> FirstSignIn(const engine::Timeline& timeline) {
  std::optional<Position> first;
  std::tuple<bool, int, int, model::Risk> first_rank;
  for (int at = 0; at < timeline.steps_size(); ++at) {
    const TimelineStep& step = timeline.steps(at);
    for (int index = 0; index < step.violations_size(); ++index) {
      const PropertyViolation& sign = step.violations(index);
      const model::PropertyInfo& info = model::InfoOf(model::PropertyNamed(sign.property()));
      if (info.level != model::Level::kInvariant || info.kind == model::PropertyKind::kComparison)
        continue;
      const int event = sign.event() < 0 ? step.events_size() : sign.event();
      const std::tuple rank(sign.after_restart(), at, event, info.risk);
      if (first && first_rank <= rank) continue;
      first = {at, index};
      first_rank = rank;
    }
  }
  return first;
}

// Sets the first sign of `cause`, and puts its line and its rule before the cause's own lines.
void SetFirstSign(const std::string& message, std::vector<PlaceReport> places, CauseReport& cause) {
  constexpr size_t kPlacesMax = 2;
  cause.set_first_sign(message);
  places.resize(std::min(places.size(), kPlacesMax));
  for (const PlaceReport& own : cause.where()) {
    const auto is_same = [&](const PlaceReport& place) { return place.source() == own.source(); };
    if (absl::c_none_of(places, is_same)) places.push_back(own);
  }
  cause.mutable_where()->Assign(places.begin(), places.end());
}

// Adds the last write of the latest pass with a fault before step `sign`. The pass that went wrong
// has usually misread what that write left behind.
void AddWriteBeforeTheFault(const engine::Timeline& timeline, int sign, CauseReport& cause) {
  for (int at = sign - 1; at >= 0; --at) {
    const TimelineStep& step = timeline.steps(at);
    if (step.faults().empty() || absl::c_none_of(step.events(), IsSignificant)) continue;
    std::vector<PlaceReport> places(cause.where().begin(), cause.where().end());
    AddPrecedingWrite(timeline, at + 1, places);
    return cause.mutable_where()->Assign(places.begin(), places.end());
  }
}

// One violation among those of all scenarios.
struct Seen {
  int scenario = 0;
  int violation = 0;
  std::vector<PlaceReport> where;
  size_t cause = 0;  // Union-find parent: an earlier violation with the same cause.
};

// Returns the scenarios and the violated regressions.
std::vector<ScenarioReport*> SourcesOfViolations(GateReport& report) {
  std::vector<ScenarioReport*> sources;
  for (ScenarioReport& scenario : *report.mutable_scenarios()) sources.push_back(&scenario);
  for (RegressionReport& regression : *report.mutable_regressions()) {
    if (regression.has_failure()) sources.push_back(regression.mutable_failure());
  }
  return sources;
}

class Gatherer {
 public:
  explicit Gatherer(GateReport& report) : scenarios_(SourcesOfViolations(report)) {
    for (int scenario = 0; scenario < std::ssize(scenarios_); ++scenario) {
      const size_t first = seen_.size();
      for (int at = 0; at < scenarios_[scenario]->violations_size(); ++at) {
        Add(scenario, at);
        for (size_t other = first; other + 1 < seen_.size(); ++other) {
          if (ShowsBoth(seen_[other], seen_.back())) Join(other, seen_.size() - 1);
        }
      }
    }
  }

  std::vector<CauseReport> Causes() {
    std::map<size_t, std::vector<size_t>> causes;
    for (size_t at = 0; at < seen_.size(); ++at) causes[RootOf(at)].push_back(at);
    std::vector<std::pair<size_t, std::vector<size_t>>> ordered;
    for (auto& [root, members] : causes) {
      const size_t simplest = *std::min_element(
          members.begin(), members.end(), [&](size_t a, size_t b) { return Rank(a) < Rank(b); });
      ordered.emplace_back(simplest, std::move(members));
    }
    std::sort(ordered.begin(), ordered.end(),
              [&](const auto& a, const auto& b) { return Rank(a.first) < Rank(b.first); });
    std::vector<CauseReport> reports;
    for (const auto& [simplest, members] : ordered) {
      reports.push_back(Report(simplest, members));
      reports.back().set_number(static_cast<uint32_t>(reports.size()));
      for (const size_t member : members) {
        MutableOf(member)->set_cause(static_cast<uint32_t>(reports.size()));
      }
    }
    return reports;
  }

 private:
  const ViolationReport& Of(size_t at) const {
    return scenarios_[seen_[at].scenario]->violations(seen_[at].violation);
  }
  ViolationReport* MutableOf(size_t at) {
    return scenarios_[seen_[at].scenario]->mutable_violations(seen_[at].violation);
  }

  void Add(int scenario, int at) {
    const ViolationReport& violation = scenarios_[scenario]->violations(at);
    Seen seen{scenario, at, LocateViolation(violation.timeline(), violation.property()),
              seen_.size()};
    const std::string source = seen.where.empty() ? "" : seen.where[0].source();
    seen_.push_back(std::move(seen));
    const std::string key = source.empty() ? violation.property() : source;
    const auto [known, fresh] = by_source_.emplace(key, seen_.size() - 1);
    if (!fresh) Join(known->second, seen_.size() - 1);
  }

  // Returns whether either violation's trace also violates the other's property.
  bool ShowsBoth(const Seen& one, const Seen& other) const {
    const auto shows = [&](const Seen& run, const Seen& what) {
      const auto& violations = *scenarios_[run.scenario];
      const std::string& property = violations.violations(what.violation).property();
      for (const TimelineStep& step : violations.violations(run.violation).timeline().steps()) {
        for (const PropertyViolation& found : step.violations()) {
          if (found.property() == property) return true;
        }
      }
      return false;
    };
    return shows(one, other) || shows(other, one);
  }

  size_t RootOf(size_t at) const {
    while (seen_[at].cause != at) at = seen_[at].cause;
    return at;
  }
  void Join(size_t one, size_t other) {
    const size_t first = std::min(RootOf(one), RootOf(other));
    seen_[RootOf(one)].cause = first;
    seen_[RootOf(other)].cause = first;
  }

  model::Property PropertyOf(size_t at) const { return model::PropertyNamed(Of(at).property()); }

  // Sort key: guarantees first and comparisons last, then the gravest risk, the fewest faults and
  // the fewest steps.
  std::tuple<model::Level, bool, model::Risk, uint32_t, uint32_t, size_t> Rank(size_t at) const {
    const model::PropertyInfo& info = model::InfoOf(PropertyOf(at));
    return {info.level,     info.kind == model::PropertyKind::kComparison,
            info.risk,      Of(at).faults(),
            Of(at).steps(), at};
  }

  bool HasAnyHarm() const {
    for (size_t at = 0; at < seen_.size(); ++at) {
      if (model::LevelOf(PropertyOf(at)) == model::Level::kGuarantee) return true;
    }
    return false;
  }

  // Takes the first sign of a harm whose trace has none from another trace of the same cause.
  void BorrowFirstSign(size_t harm, const std::vector<size_t>& members, CauseReport& cause) const {
    std::optional<size_t> first;
    const auto order = [&](size_t at) {
      const bool is_comparison =
          model::InfoOf(PropertyOf(at)).kind == model::PropertyKind::kComparison;
      return std::tuple(seen_[at].scenario != seen_[harm].scenario, is_comparison, Of(at).steps());
    };
    for (const size_t member : members) {
      if (model::LevelOf(PropertyOf(member)) != model::Level::kInvariant) continue;
      if (!first || order(member) < order(*first)) first = member;
    }
    if (!first) return;
    SetFirstSign("in another run, " + Of(*first).text(), seen_[*first].where, cause);
  }

  CauseReport Report(size_t simplest, const std::vector<size_t>& members) const {
    const ViolationReport& violation = Of(simplest);
    const ScenarioReport& scenario = *scenarios_[seen_[simplest].scenario];
    CauseReport cause = CauseOf(violation.property(), violation.text(), violation.timeline());
    if (model::LevelOf(PropertyOf(simplest)) != model::Level::kGuarantee) {
      cause.set_harm(HasAnyHarm() ? "none was traced to this violation"
                                  : "none was found within the search, but an invariant is broken");
    } else if (cause.first_sign().empty()) {
      BorrowFirstSign(simplest, members, cause);
    }
    cause.set_scenario(scenario.scenario());
    cause.set_input_file(scenario.path());
    cause.set_design(scenario.design());
    cause.set_faults(violation.faults());
    cause.set_steps(violation.steps());
    cause.set_schedule(violation.schedule());
    std::set<std::string> others;
    for (const size_t member : members) {
      if (Of(member).property() != cause.property()) others.insert(Of(member).property());
      const std::string& name = scenarios_[seen_[member].scenario]->scenario();
      if (cause.seen_in().empty() || *cause.seen_in().rbegin() != name) cause.add_seen_in(name);
    }
    for (const std::string& property : others) {
      cause.add_also_violates(property);
      if (model::LevelOf(model::PropertyNamed(property)) != model::Level::kGuarantee) continue;
      CauseReport::OtherHarm& harm = *cause.add_other_harms();
      harm.set_property(property);
      harm.set_schedule(Of(SimplestOf(property, members)).schedule());
    }
    return cause;
  }

  // Requires that one of `members` violates `property`.
  size_t SimplestOf(const std::string& property, std::vector<size_t> members) const {
    std::erase_if(members, [&](size_t at) { return Of(at).property() != property; });
    return *absl::c_min_element(members, [&](size_t a, size_t b) { return Rank(a) < Rank(b); });
  }

  const std::vector<ScenarioReport*> scenarios_;
  std::vector<Seen> seen_;
  std::map<std::string, size_t> by_source_;
};

// Whether a resource has the claim or the record of an Apply just before or after the step at `at`.
bool HasOpenApply(const engine::Timeline& timeline, const std::optional<Position>& at) {
  std::set<std::string> open;  // The subjects of model/passes/facts.h.
  const auto follow = [&](const auto& facts) {
    for (const engine::Fact& fact : facts) {
      const bool is_record = fact.of().starts_with("proof") || fact.of().starts_with("unresolved");
      const bool is_claim = fact.of().starts_with("claim") && fact.is().starts_with("Apply");
      open.erase(fact.of());
      if (is_claim || (is_record && !fact.is().empty())) open.insert(fact.of());
    }
    return !open.empty();
  };
  bool was_open = false;
  bool is_open = follow(timeline.stored());
  for (int step = 0; step < (at ? at->step + 1 : timeline.steps_size()); ++step)
    was_open = std::exchange(is_open, follow(timeline.steps(step).stored()));
  return was_open || is_open;
}

}  // namespace

std::string TitleOfViolation(absl::string_view message) {
  return absl::StrCat(message.substr(0, message.find("; ")), ".");
}

std::vector<std::string> FaultsIn(const engine::Timeline& timeline) {
  std::vector<std::string> faults;
  for (const TimelineStep& step : timeline.steps()) {
    faults.insert(faults.end(), step.faults().begin(), step.faults().end());
  }
  return faults;
}

std::vector<PlaceReport> LocateViolation(const engine::Timeline& timeline,
                                         const std::string& property) {
  const auto matches = [&](const PropertyViolation& found) { return found.property() == property; };
  if (absl::c_any_of(timeline.violations(), matches))
    return PlacesAfterRestart(timeline.next(), property).value_or(std::vector<PlaceReport>());
  const std::optional<Position> at = FirstViolationOf(property, timeline);
  if (!at) return PlacesInCycle(timeline);
  std::vector<PlaceReport> places = PlacesAt(timeline, *at);
  const bool is_after_step = timeline.steps(at->step).violations(at->violation).after_restart();
  AddPrecedingWrite(timeline, at->step + (is_after_step ? 1 : 0), places);
  return places;
}

void AssignRoles(const std::string& property, engine::Timeline& timeline) {
  const auto assign = [&](std::optional<Position> at, PropertyViolation::Role role) {
    if (at) timeline.mutable_steps(at->step)->mutable_violations(at->violation)->set_role(role);
  };
  assign(FirstViolationOf(property, timeline), PropertyViolation::REPORTED);
  if (model::LevelOf(model::PropertyNamed(property)) == model::Level::kGuarantee)
    assign(FirstSignIn(timeline), PropertyViolation::FIRST_SIGN);
}

CauseReport CauseOf(const std::string& property, const std::string& message,
                    const engine::Timeline& timeline) {
  const model::PropertyInfo& info = model::InfoOf(model::PropertyNamed(property));
  CauseReport cause;
  cause.set_property(property);
  cause.set_title(TitleOfViolation(message));
  cause.set_level(std::string(model::LevelName(info.level)));
  cause.set_expected(std::string(info.definition));
  const size_t end_of_title = message.find("; ");
  cause.set_actual(message.substr(end_of_title == std::string::npos ? 0 : end_of_title + 2));
  for (PlaceReport& place : LocateViolation(timeline, property))
    *cause.add_where() = std::move(place);
  for (std::string& fault : FaultsIn(timeline)) cause.add_injected_faults(std::move(fault));
  const std::optional<Position> reported = FirstViolationOf(property, timeline);
  if (reported && timeline.steps(reported->step).violations(reported->violation).after_restart())
    cause.add_injected_faults("the manager restarts");
  *cause.mutable_timeline() = timeline;
  AssignRoles(property, *cause.mutable_timeline());
  if (info.level != model::Level::kGuarantee) {
    cause.set_risk(model::RiskText(info, HasOpenApply(timeline, reported)));
    return cause;
  }
  for (const model::guarantees::Guarantee& guarantee : model::guarantees::Guarantees()) {
    if (guarantee.name == property)
      cause.set_harm(absl::StrCat("breaks the guarantee \"", guarantee.headline, "\""));
  }
  if (const std::optional<Position> sign = FirstSignIn(timeline)) {
    // The sign says more than the write that merely precedes the harm.
    if (const std::optional<Position> harm = FirstViolationOf(property, timeline)) {
      const std::vector<PlaceReport> own = PlacesAt(timeline, *harm);
      if (!PlacesAt(timeline, *sign).empty()) cause.mutable_where()->Assign(own.begin(), own.end());
    }
    std::vector<PlaceReport> places = PlacesAt(timeline, *sign);
    const PropertyViolation& violation = timeline.steps(sign->step).violations(sign->violation);
    if (!places.empty() && !violation.after_restart())
      places.front().set_what(absl::StrCat("step ", sign->step, " ", places.front().what()));
    SetFirstSign(violation.text(), std::move(places), cause);
    AddWriteBeforeTheFault(timeline, sign->step, cause);
  }
  return cause;
}

void GatherCauses(GateReport& report) {
  Gatherer gatherer(report);
  std::vector<CauseReport> causes = gatherer.Causes();
  for (ScenarioReport* scenario : SourcesOfViolations(report)) {
    for (ViolationReport& violation : *scenario->mutable_violations()) {
      violation.clear_timeline();
      violation.clear_schedule();
    }
  }
  report.clear_causes();
  for (CauseReport& cause : causes) *report.add_causes() = std::move(cause);
}

}  // namespace reports
