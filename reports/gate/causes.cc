#include "reports/gate/causes.h"

#include <algorithm>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "model/properties/properties.h"

namespace reports {
namespace {

using engine::Event;
using engine::PropertyViolation;
using engine::TimelineStep;

PlaceReport PlaceOf(const Event& event) {
  PlaceReport place;
  if (event.kind() == Event::RULE) {
    place.set_what(absl::StrCat("follows ", event.text()));
  } else if (event.kind() == Event::READ) {
    place.set_what(event.text());
  } else {
    place.set_what(event.does().empty() ? absl::StrCat("requests \"", event.text(), "\"")
                                        : event.does());
  }
  place.set_source(event.source());
  place.set_function(event.function());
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
  if (by_call || call > rule) places.push_back(PlaceOf(events[call]));
  if (rule >= 0) places.push_back(PlaceOf(events[rule]));
  if (places.size() < 2 && !by_call && call >= 0) places.push_back(PlaceOf(events[call]));
  // Add the previous significant write of the same pass.
  for (int before = call - 1; before >= 0; --before) {
    if (!IsSignificant(events[before]) || events[before].source().empty()) continue;
    places.push_back(PlaceOf(events[before]));
    places.back().set_what(absl::StrCat("before that it ", places.back().what()));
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
  if (!known) places.push_back(*preceding);
}

// Returns the writes in a liveness cycle. Those that discard work come first, since they cause the
// repetition. For a deadlock, returns the last write.
std::vector<PlaceReport> PlacesInCycle(const engine::Timeline& timeline) {
  constexpr size_t kPlacesMax = 3;
  constexpr absl::string_view kThrowsAway[] = {"claim-discarded", "reading-retried",
                                               "mark-withdrawn", "migration-plan-dropped"};
  std::vector<PlaceReport> away, others;
  std::set<std::string> sources;
  for (const TimelineStep& step : timeline.cycle().loop()) {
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
  if (away.empty()) AddPrecedingWrite(timeline, timeline.steps_size(), away);
  return away;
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

  // Sort key: violations that endanger data first and comparisons last, then specific properties
  // before general ones, then those that risk more than a leftover or a hang, then fewest faults,
  // then fewest steps.
  std::tuple<bool, bool, bool, bool, uint32_t, uint32_t, size_t> Rank(size_t at) const {
    const ViolationReport& violation = Of(at);
    const auto property = model::PropertyByName(violation.property());
    const bool lesser = !property || !model::EndangersData(*property);
    const bool comparison =
        property && model::InfoOf(*property).kind == model::PropertyKind::kComparison;
    const bool general = !property || *property >= model::Property::kEveryVerdictIsSound;
    const bool is_mild =
        !property || !model::IsGraver(*property, model::Property::kNothingIsLeftInSilence);
    return {lesser, comparison, general, is_mild, violation.faults(), violation.steps(), at};
  }

  // Reports the most severe risk in the group, which may not be that of the simplest trace.
  void SetWorstRisk(const std::vector<size_t>& members, CauseReport& cause) const {
    std::optional<model::Property> worst = model::PropertyByName(cause.property());
    for (const size_t member : members) {
      const auto property = model::PropertyByName(Of(member).property());
      if (!worst || !property || !model::IsGraver(*property, *worst)) continue;
      worst = property;
      cause.set_risk(
          absl::StrCat(model::InfoOf(*property).risk, " (", model::InfoOf(*property).name, ")"));
    }
  }

  CauseReport Report(size_t simplest, const std::vector<size_t>& members) const {
    const ViolationReport& violation = Of(simplest);
    const ScenarioReport& scenario = *scenarios_[seen_[simplest].scenario];
    CauseReport cause;
    cause.set_property(violation.property());
    cause.set_title(TitleOfViolation(violation.text()));
    if (const auto property = model::PropertyByName(violation.property())) {
      cause.set_risk(std::string(model::InfoOf(*property).risk));
      cause.set_expected(std::string(model::InfoOf(*property).definition));
    }
    SetWorstRisk(members, cause);
    cause.set_actual(violation.text());
    for (const PlaceReport& place : seen_[simplest].where) *cause.add_where() = place;
    for (std::string& fault : FaultsIn(violation.timeline()))
      cause.add_injected_faults(std::move(fault));
    cause.set_scenario(scenario.scenario());
    cause.set_input_file(scenario.path());
    cause.set_design(scenario.design());
    cause.set_faults(violation.faults());
    cause.set_steps(violation.steps());
    *cause.mutable_timeline() = violation.timeline();
    cause.set_schedule(violation.schedule());
    std::set<std::string> others;
    for (const size_t member : members) {
      if (Of(member).property() != cause.property()) others.insert(Of(member).property());
      const std::string& name = scenarios_[seen_[member].scenario]->scenario();
      if (cause.seen_in().empty() || *cause.seen_in().rbegin() != name) cause.add_seen_in(name);
    }
    for (const std::string& property : others) cause.add_also_violates(property);
    return cause;
  }

  const std::vector<ScenarioReport*> scenarios_;
  std::vector<Seen> seen_;
  std::map<std::string, size_t> by_source_;
};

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
  // A violation in a state may come from the pass that would follow a restart.
  const auto after_restart = [&]() -> std::optional<std::vector<PlaceReport>> {
    for (const engine::NextPass& pass : timeline.next()) {
      const auto there = std::find_if(pass.violations().begin(), pass.violations().end(), matches);
      if (there != pass.violations().end()) return PlacesOf(pass.events(), there->event());
    }
    return std::nullopt;
  };
  if (std::any_of(timeline.violations().begin(), timeline.violations().end(), matches)) {
    return after_restart().value_or(std::vector<PlaceReport>());
  }
  for (int at = 0; at < timeline.steps_size(); ++at) {
    const TimelineStep& step = timeline.steps(at);
    const auto violation =
        std::find_if(step.violations().begin(), step.violations().end(), matches);
    if (violation == step.violations().end()) continue;
    const bool in_state = violation->event() < 0;
    if (auto places = in_state ? after_restart() : std::nullopt) {
      AddPrecedingWrite(timeline, at + 1, *places);
      return *places;
    }
    std::vector<PlaceReport> places =
        PlacesOf(step.events(), in_state ? step.events_size() : violation->event());
    AddPrecedingWrite(timeline, at, places);
    return places;
  }
  return PlacesInCycle(timeline);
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
