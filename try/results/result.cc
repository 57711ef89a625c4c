#include "try/results/result.h"

#include <algorithm>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "base/check.h"
#include "base/command.h"
#include "base/sha256.h"
#include "google/protobuf/text_format.h"
#include "reports/result.h"
#include "try/config/campaign.h"
#include "try/config/edit.h"
#include "try/faults/edits.h"
#include "try/faults/selection.h"
#include "try/results/evidence.h"
#include "try/results/missing_features.h"
#include "try/results/places.h"
#include "try/results/position.h"
#include "try/results/premises.h"
#include "try/results/schedule_file.h"
#include "try/results/shard.h"
#include "try/results/verdict.h"
#include "try/search/redactor.h"
#include "try/search/schedule.h"
#include "try/search/timeline.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

using reports::Plural;

const char* RequirementOf(OracleKind oracle) {
  switch (oracle) {
    case OracleKind::kState:
      return "The state at each convergence point matches the reference run.";
    case OracleKind::kEffects:
      return "Jobs and commands run, and objects and values are replaced, as often as in the "
             "reference run.";
    case OracleKind::kAvailability:
      return "Groups of Pods stay available as in the reference run and within their disruption "
             "budgets, and the controller has a leader.";
    case OracleKind::kProgress:
      return "The controller makes progress as in the reference run.";
    case OracleKind::kEdits:
      return "An edit ends as the direct creation of the edited objects does.";
    case OracleKind::kInvariant:
      return "All invariants hold.";
    case OracleKind::kConventions:
    case OracleKind::kRecovery:
    case OracleKind::kHealth:
      break;
  }
  STOPGAP_UNREACHABLE("the difference is no finding, or names its own requirement");
}

// Returns the description of the run's fault, unless it has several or none.
std::optional<Clause> OnlyFaultOf(RunRequest request) {
  if (FaultsIn(request).size() != 1) return std::nullopt;
  request.faults[0].clear_code();  // The list of schedules has the status codes.
  request.faults[0].clear_replaces_pod();
  return ClausesOf(request.faults)[0].clause;
}

// Moves the first difference of each step to the front. The screen shows only a few, and the many
// differences of one edit would hide those of the next.
Differences EachStepFirst(const Differences& all) {
  Differences first, rest;
  std::set<int64_t> steps;
  for (const Difference& one : all) (steps.insert(one.step).second ? first : rest).push_back(one);
  Append(rest, first);
  return first;
}

reports::CauseReport SummaryOf(const SearchView& search, const Cause& cause) {
  reports::CauseReport report;
  const RunResult& run = search.exploration.results[cause.results[0]];
  Differences differences = run.differences;
  const auto lead = differences.begin() + static_cast<std::ptrdiff_t>(run.lead.index);
  std::rotate(differences.begin(), lead, lead + 1);
  if (OracleOf(differences[0]) == OracleKind::kEdits) differences = EachStepFirst(differences);
  report.set_title(TitleOf(differences[0]));
  report.set_actual(ActualOf(differences[0]));
  report.set_severity(cause.IsBug() ? reports::CauseReport::error : reports::CauseReport::warning);
  report.set_property(NameOf(OracleOf(differences[0])));
  const std::string& requirement = differences[0].requirement;
  report.set_expected(requirement.empty() ? RequirementOf(OracleOf(differences[0])) : requirement);
  if (const std::string& reason = differences[0].reason; !reason.empty())
    absl::StrAppend(report.mutable_expected(), " A rule makes this a warning: ", reason);
  for (const Difference& difference : differences) {
    reports::StateDifference* added = report.add_differences();
    added->set_object(TitleOf(difference.object));
    added->set_field(difference.field);
    added->set_expected(Redacted(difference).expected);
    added->set_actual(Redacted(difference).found);
    added->set_text(LineOf(difference));
  }
  // A resync with a longer period may still repair the state.
  const bool has_waited_a_horizon =
      search.session.opened().virtual_clock() && search.reference.run->horizon_ms == 0;
  if (cause.IsBug() && OracleOf(differences[0]) == OracleKind::kState && has_waited_a_horizon) {
    absl::StrAppend(report.mutable_actual(), "; not repaired within the horizon of ",
                    search.session.campaign().horizon());
  }
  for (const std::string& fault : FaultsIn(run.run->request)) report.add_injected_faults(fault);
  for (const size_t at : cause.results)
    AddQuestions(search.exploration.results[at].questions, report);
  AddPlaces(run, search, report);
  const std::string logged = FirstNewError(*run.run, *search.reference.run);
  if (!absl::StrContains(report.actual(), logged))
    report.set_logged_error(
        search.session.options().is_for_upload ? "a new error, which the replay shows" : logged);
  report.set_faults(report.injected_faults_size());
  return report;
}

// Returns a text that is equal for histories with the same input up to the same harm, and with
// faults at the same places. Two workloads thus share only the triggers of their common beginning.
std::string TriggerKeyOf(const RunResult& run, const config::Campaign& campaign,
                         const Environment& redactor) {
  const std::vector<std::string> steps = config::StepNamesOf(campaign);
  const auto steps_to_harm = absl::MakeSpan(steps).subspan(0, run.Leading().step + 1);
  std::string key = InstallationOf(campaign) + absl::StrJoin(steps_to_harm, "\n");
  std::string sites;
  for (const size_t index : FaultedWritesIn(*run.run)) sites += CallSiteOf(run.run->writes[index]);
  for (const InjectedFault& injected : run.faults) {
    const Fault& fault = injected.fault;
    absl::StrAppend(&key, fault.action(), injected.holder, fault.code(), fault.pod(),
                    fault.seconds(), PlaceKeyOf(injected), fault.edit().patch(),
                    fault.edit().is_reverted() ? "reverted" : "");
  }
  for (const Root& root : run.roots) {
    if (!root.is_link()) key += RedactedIdOf(root, redactor);
  }
  return base::Sha256Hex(redactor.Redact(key) + sites);
}

void AddTriggers(const SearchView& search, const Cause& cause, const Environment& redactor,
                 reports::ShardFinding& finding) {
  for (const size_t at : cause.results) {
    const RunResult& run = search.exploration.results[at];
    schedule::Trigger trigger =
        TriggerOf(ScheduleOf(*run.run, search.session.snapshots()), search.session.campaign());
    trigger.set_faults(redactor.Redact(Describe(run.run->request)));
    trigger.set_harm(HarmIdOf(run.Leading(), redactor));
    HideSecrets(redactor, *trigger.mutable_run());
    reports::ShardFinding::Trigger& added = *finding.add_triggers();
    added.set_key(TriggerKeyOf(run, search.session.campaign(), redactor));
    added.add_cost(trigger.steps_size());
    for (const uint32_t part : ComplexityOf(run)) added.add_cost(part);
    google::protobuf::TextFormat::PrintToString(RedactedTrigger(trigger, search.session.campaign()),
                                                added.mutable_schedule());
  }
}

reports::CauseReport CauseOf(const SearchView& search, const Cause& cause) {
  reports::CauseReport report = SummaryOf(search, cause);
  for (const size_t run : cause.results)
    report.add_seen_in(Describe(search.exploration.results[run].run->request));
  *report.mutable_timeline() =
      TimelineOf(search.exploration.results[cause.results[0]], search.session.snapshots());
  for (engine::TimelineStep& step : *report.mutable_timeline()->mutable_steps()) {
    for (engine::Event& event : *step.mutable_events())
      event.set_response(ShownResponse(event.response(), search.session));
  }
  report.set_steps(static_cast<uint32_t>(report.timeline().steps_size()));
  return report;
}

// Returns the places in which a run without a finding differs from the reference run. It has no
// values, which may be secret.
std::vector<std::string> UnjudgedPlacesOf(const RunResult& run) {
  if (!run.differences.empty()) return {};
  std::vector<std::string> places;
  for (const Difference& one : run.unjudged) {
    if (one.object.kind == "Endpoints" || one.object.kind == "EndpointSlice") continue;
    const std::string place = absl::StrCat(TitleOf(FamilyOf(one.object)),
                                           one.field.empty() ? "" : " ", GenericPath(one.field));
    if (!absl::c_linear_search(places, place)) places.push_back(place);
  }
  return places;
}

// The matrix of the HTML report shows this text.
std::string HealthyText(std::vector<std::string> places) {
  constexpr size_t kListedMax = 8;
  if (const size_t count = places.size(); count > kListedMax) {
    places.resize(kListedMax);
    places.push_back(absl::StrCat("and ", count - kListedMax, " more"));
  }
  return places.empty() ? ""
                        : absl::StrCat("healthy, but different in ", absl::StrJoin(places, ", "));
}

// Adds one check per distinct fault sequence. Conclude fails those that show a bug.
void AddChecks(const SearchView& search, reports::Result& result) {
  std::set<std::string> names;
  for (const RunResult& run : search.exploration.results) {
    const std::string name = Describe(run.run->request);
    if (!names.insert(name).second) continue;
    reports::Check* check = result.add_checks();
    check->set_group(reports::kControllerGroup);
    check->set_name(name);
    SetPosition(run.run->request, *check);
    check->mutable_position()->Assign(run.position.begin(), run.position.end());
    for (const uint32_t part : ComplexityOf(run)) check->add_complexity(part);
    check->set_status(reports::Check::passed);
    check->set_message(HealthyText(UnjudgedPlacesOf(run)));
    if (run.differences.empty()) continue;
    if (const std::optional<Clause> clause = OnlyFaultOf(run.run->request)) {
      check->mutable_only_fault()->set_before(clause->before);
      check->mutable_only_fault()->set_detail(clause->detail);
      check->mutable_only_fault()->set_after(clause->after);
    }
  }
}

std::string ExplanationOf(const UntestedFault& fault) {
  switch (fault.reason) {
    case UntestedFault::Reason::kOutOfTime:
      return "untested, because the time budget ran out";
    case UntestedFault::Reason::kNeverFired:
      return "untested, because the fault never fired";
    case UntestedFault::Reason::kImpossible:
      return fault.obstacle;
  }
  STOPGAP_UNREACHABLE("a fault is untested for an unknown reason");
}

void AddUntested(const SearchView& search, reports::Result& result) {
  using enum UntestedFault::Reason;
  for (const UntestedFault& fault : search.exploration.untested) {
    const std::string text = Describe(fault.run);
    if (fault.reason != kImpossible) result.mutable_campaign()->add_untested(text);
    if (fault.reason == kNeverFired) result.add_incomplete("a fault never fired: " + text);
    reports::Check* check = result.add_checks();
    check->set_group(reports::kControllerGroup);
    check->set_name(text);
    check->set_status(fault.reason == kImpossible ? reports::Check::skipped
                                                  : reports::Check::incomplete);
    check->set_untested(true);
    check->set_message(ExplanationOf(fault));
    check->mutable_position()->Assign(fault.position.begin(), fault.position.end());
    SetPosition(fault.run, *check);
  }
}

// Counts the controller's changes by their kind, in the order of the first of each.
std::string WrittenIn(const RunRecord& run) {
  constexpr size_t kListedMax = 5;
  std::vector<std::string> kinds;
  std::map<std::string, size_t> counts;
  for (const WriteRecord& write : run.writes) {
    const bool is_own =
        write.by() == WriteRecord::CONTROLLER && write.changed() && !write.election();
    const std::string kind = write.group() == kCallGroup ? "to the application" : write.kind();
    if (is_own && ++counts[kind] == 1 && kinds.size() < kListedMax) kinds.push_back(kind);
  }
  for (std::string& kind : kinds) absl::StrAppend(&kind, " (", counts[kind], ")");
  if (counts.size() > kListedMax) kinds.push_back(Plural(counts.size() - kListedMax, "more kind"));
  return absl::StrJoin(kinds, ", ");
}

void AddCounts(const SearchView& search, reports::Result& result) {
  reports::CampaignReport& report = *result.mutable_campaign();
  for (const std::string& label : search.reference.labels) report.add_writes(label);
  report.set_virtual_clock(search.session.opened().virtual_clock());
  report.set_service_account(search.session.opened().service_account());
  std::map<std::string, size_t> counts;  // By action. Conclude sorts them.
  for (const RunResult& run : search.exploration.results) {
    const Faults& faults = run.run->request.faults;
    const size_t counted = run.run->request.walk != 0 ? faults.size() : 1;
    for (const Fault& fault : faults | std::views::reverse | std::views::take(counted))
      ++counts[fault.action()];
  }
  for (const auto& [action, count] : counts) {
    reports::Figure& figure = *report.add_faults();
    figure.set_name(action);
    figure.set_value(count);
  }
  reports::AddFigure(reports::kWritesFigure, report.writes_size(), result);
  const size_t runs = absl::c_count_if(search.exploration.results,
                                       [](const RunResult& run) { return !run.repeats_run; });
  reports::AddFigure(reports::kRunsFigure, std::max<size_t>(runs, 1) - 1, result);
}

void AddUpgradeNotes(const UpgradeEffects& effects, reports::Result& result) {
  const auto add = [&](const char* verb, const std::vector<Subject>& objects) {
    if (objects.empty()) return;
    const auto title = [](std::string* text, const Subject& one) { *text += TitleOf(one); };
    result.add_notes(
        absl::StrCat("an upgrade without faults ", verb, " ", absl::StrJoin(objects, ", ", title)));
  };
  add("deletes", effects.deleted);
  add("rolls the Pods of", effects.rolled);
  if (effects.deleted.empty() && effects.rolled.empty())
    result.add_notes("an upgrade without faults deletes and rolls nothing");
}

void AddNotes(const SearchView& search, reports::Result& result) {
  for (const std::string& line : search.exploration.selection.unplanned)
    result.mutable_campaign()->add_unplanned(line);
  for (const std::string& kind : search.exploration.selection.unplanned_kinds)
    result.mutable_campaign()->add_unplanned_kinds(kind);
  if (search.exploration.upgrade_effects)
    AddUpgradeNotes(*search.exploration.upgrade_effects, result);
  for (const auto& [label, write] :
       RejectedWrites(*search.reference.run, search.session.snapshots())) {
    result.add_notes(absl::StrCat("always rejected, even without faults: ", label, " (",
                                  write->code(), " ", write->message(), ")"));
  }
  const std::vector<config::Step> steps = config::ChangesOf(search.session.campaign());
  for (const int32_t step : search.reference.success.ignored_steps) {
    result.add_notes(absl::StrCat("the controller changes nothing after step ", step, " (",
                                  config::LabelOf(steps.at(step - 1)), ")"));
  }
  for (const std::string& line : search.reference.oracle->notes()) result.add_notes(line);
  for (const Subject& object : search.reference.success.auxiliary)
    result.add_notes(TitleOf(object) +
                     " needs no evidence: it has no status, and seems to serve another resource");
  for (const auto& [command, times] : search.reference.oracle->repeated()) {
    result.add_notes(absl::StrCat("command ran up to ", times, " times: ", TitleOf(command)));
  }
}

void AddMaskedFields(const SearchView& search, reports::Result& result) {
  for (const auto& [place, reason] : search.reference.oracle->Exemptions()) {
    reports::MaskedField* masked = result.add_masked_fields();
    masked->set_object(TitleOf(place.subject));
    masked->set_kind(KindNameOf(place.subject));
    masked->set_field(place.path);
    masked->set_reason(reason);
  }
}

// Adds the reference run's conditions, and a failed check if that run is inconclusive.
void AddHealth(const SearchView& search, reports::Result& result) {
  AddConditions(search, *result.mutable_campaign());
  const auto passes = [](const protocol::Converged& one) { return one.verify_failure().empty(); };
  const bool has_verified = search.session.campaign().has_verify() && search.reference.status.ok();
  if (has_verified && absl::c_all_of(search.reference.run->converged, passes)) {
    result.mutable_campaign()->add_conditions(
        "`verify` passes at each convergence point of the reference run");
  }
  if (!search.reference.is_inconclusive()) return;
  for (const Problem& problem : search.reference.health.problems)
    result.add_inconclusive(problem.text);
  reports::Check* check = result.add_checks();
  check->set_group(reports::kControllerGroup);
  check->set_name("the reference run does its work");
  check->set_status(reports::Check::failed);
  check->set_message("inconclusive: " + absl::StrJoin(result.inconclusive(), "\n"));
}

// Adds the evidence that the reference run has succeeded, or else a failed check.
void AddSuccess(const SearchView& search, reports::Result& result) {
  if (search.reference.success.IsProven()) {
    result.mutable_campaign()->set_evidence(absl::StrJoin(search.reference.success.evidence, ", "));
    return;
  }
  result.mutable_campaign()->set_lacks_evidence(true);
  for (const std::string& line : MissingEvidence(search.reference.success))
    result.add_inconclusive(line);
  reports::Check* check = result.add_checks();
  check->set_group(reports::kControllerGroup);
  check->set_name("the reference run shows success");
  check->set_status(reports::Check::failed);
  check->set_message(absl::StrCat("inconclusive: ", reports::kNoEvidence, "\n",
                                  absl::StrJoin(result.inconclusive(), "\n")));
}

// Names the kinds of which the controller creates objects that are not compared. If it creates
// nothing else, a pass would say nothing about its work.
void AddUncomparedKinds(const SearchView& search, reports::Result& result) {
  const RunRecord& run = *search.reference.run;
  Texts kinds;
  bool has_other_result = false;
  for (size_t at = 0; at < run.writes.size(); ++at) {
    const WriteRecord& write = run.writes[at];
    const bool is_own = write.by() == WriteRecord::CONTROLLER;
    if (is_own && IsCreation(write) && !write.election()) {
      const bool is_compared = !ChangesUncomparedObject(run, at, search.session.snapshots());
      if (!is_compared) kinds.insert(write.kind());
      has_other_result |= is_compared;
    }
    const bool is_outside_cluster =
        write.by() == WriteRecord::EXTERNAL || write.group() == kCallGroup;
    has_other_result |= is_outside_cluster && IsSignificant(write);
  }
  result.mutable_campaign()->mutable_uncompared_kinds()->Assign(kinds.begin(), kinds.end());
  if (kinds.empty() || has_other_result) return;
  result.add_inconclusive(
      "the controller creates only periodic objects, and a skipped period would not show");
  reports::Check* check = result.add_checks();
  check->set_group(reports::kControllerGroup);
  check->set_name("the controller's work is compared");
  check->set_status(reports::Check::failed);
  check->set_message("inconclusive: " + *result.inconclusive().rbegin());
}

// Names a write that no tested run reaches, and a horizon that would include it.
void AddLateWrite(const LateWrite& write, reports::Result& result) {
  const absl::Duration delay = absl::Milliseconds(write.delay_ms);
  const absl::Duration unit = delay > absl::Minutes(30) ? absl::Hours(1) : absl::Minutes(1);
  result.add_notes(
      absl::StrCat("\"", write.label, "\" waits for a timer beyond the horizon; pass --horizon ",
                   absl::FormatDuration(absl::Ceil(delay * 1.1, unit)), " to test it"));
  result.mutable_campaign()->add_limits("writes beyond the horizon were not tested");
}

void CopyCounts(const std::map<std::string, uint64_t>& counts,
                google::protobuf::RepeatedPtrField<reports::Figure>& figures) {
  for (const auto& [name, runs] : counts) {
    reports::Figure& figure = *figures.Add();
    figure.set_name(name);
    figure.set_value(runs);
  }
}

// Counts the runs whose fault has fired, by what they test.
void AddCoverage(const SearchView& search, reports::CampaignReport& campaign) {
  std::set<size_t> tested;  // Indexes in Selection::rated.
  for (const RunResult& run : search.exploration.results) {
    if (!run.position.empty() && run.run->request.walk == 0)
      tested.insert(search.exploration.selection.order.at(run.position[0]));
  }
  std::map<std::string, uint64_t> call_sites, steps, kinds;
  for (size_t at = 0; at < search.exploration.selection.rated.size(); ++at) {
    const RatedRun& run = search.exploration.selection.rated[at];
    const uint32_t runs = tested.count(at);
    if (!run.call_site.empty() && !run.hits_uncompared_object) call_sites[run.call_site] += runs;
    if (run.step)
      steps[absl::StrCat("step ", *run.step, " of ", search.session.campaign().name())] += runs;
    kinds[kFaultActions.at(run.kind.rank)->name] += runs;
  }
  CopyCounts(call_sites, *campaign.mutable_call_sites());
  CopyCounts(steps, *campaign.mutable_steps());
  CopyCounts(kinds, *campaign.mutable_fault_kinds());
}

void AddDerivedFields(const Exploration& exploration, reports::CampaignReport& campaign) {
  std::map<std::string, uint64_t> tried, skipped;
  for (const std::string& field : exploration.selection.derived_fields) tried[field] = 0;
  for (const RunResult& run : exploration.results) {
    const RunRequest& request = run.run->request;
    if (IsOnlyEdit(request) && !run.position.empty()) ++tried[FieldTitleOf(*EditOf(request))];
  }
  for (const UntestedFault& one : exploration.untested) {
    if (IsOnlyEdit(one.run) && one.reason == UntestedFault::Reason::kImpossible)
      ++skipped[FieldTitleOf(*EditOf(one.run))];
  }
  CopyCounts(tried, *campaign.mutable_derived_fields());
  CopyCounts(skipped, *campaign.mutable_skipped_fields());
}

// Reports how far the settings and the machine have narrowed the checks.
void AddRestrictions(const SearchView& search, reports::Result& result) {
  reports::CampaignReport& campaign = *result.mutable_campaign();
  AddCoverage(search, campaign);
  AddDerivedFields(search.exploration, campaign);
  if (const std::optional<BrokenStep>& broken = search.reference.broken_step)
    campaign.add_limits(absl::StrCat("the faults end before step ", broken->step));
  if (search.exploration.selection.is_limited) {
    campaign.set_selected_runs(search.exploration.selection.planned.size());
    campaign.set_planned_runs(search.exploration.selection.rated.size());
  }
  if (search.exploration.selection.all_walks > 0) campaign.add_limits(kOnlyWalks);
  if (search.exploration.has_walks_left) campaign.add_limits("the time budget has ended them");
  std::vector<std::string> kinds;  // The file and a flag may name the same one.
  for (const std::string& kind : search.session.campaign().faults()) {
    if (std::find(kinds.begin(), kinds.end(), kind) == kinds.end()) kinds.push_back(kind);
  }
  if (!kinds.empty()) campaign.add_limits("faults limited to " + absl::StrJoin(kinds, ", "));
  if (search.session.opened().keeps_files())
    campaign.add_limits("files outside $HOME and $TMPDIR survive crashes");
  if (!search.session.opened().isolated() && WorksAsLeader(*search.reference.run))
    campaign.add_limits("a paused leader cannot be tested on the host's network");
  if (search.session.opened().virtual_clock() && !search.exploration.nondeterminism.empty()) {
    result.add_notes("runs are not reproducible: " + search.exploration.nondeterminism);
    campaign.add_limits("the runs are not deterministic");
  }
  if (!search.session.pool().known_commits().empty()) {
    result.add_notes(
        "SQL that repeats the reference run is not dumped after each commit, so a brief effect "
        "of the server's clock or of a sequence may be missed; `whole-runs` dumps each");
  } else if (const config::Campaign& settings = search.session.campaign();
             settings.has_postgres() && !config::HasWholeRuns(settings)) {
    result.add_notes(
        "no commit to PostgreSQL could be predicted, so each was dumped, which is slow; the usual "
        "causes are an `invariant`, and a random value or a time in the first statements");
  }
  if (search.exploration.has_skipped_masked_crash) {
    result.add_notes(
        "after two crashes, states that differ only in a timestamp or a random value count as one");
  }
  const auto& writes = search.reference.run->writes;
  const auto all = std::count_if(writes.begin(), writes.end(), IsSignificant);
  const auto targets = std::count_if(writes.begin(), writes.end(), IsFaultTarget);
  if (targets == all) return;
  result.mutable_campaign()->add_limits(
      absl::StrCat("focused on ", targets, " of ", all, " changes"));
}

// Reports the user's rules that have matched. The reference run counts only in the first shard.
void AddRules(const SearchView& search, reports::Result& result) {
  std::map<size_t, uint32_t> runs;
  for (const size_t rule : search.reference.rules)
    runs[rule] = search.session.options().shard.number == 1 ? 1 : 0;
  for (const RunResult& run : search.exploration.results) {
    for (const size_t rule : run.rules) ++runs[rule];
  }
  for (const auto& [rule, count] : runs) {
    if (count > 0)
      *result.add_rules() =
          ReportOf(search.session.campaign().rules(static_cast<int>(rule)), count);
  }
}

void AddPassedDifferences(const SearchView& search, reports::CampaignReport& campaign) {
  std::map<std::string, uint64_t> forgiven, unjudged;
  for (const RunResult& run : search.exploration.results) {
    for (const std::string& reason : run.forgiven) ++forgiven[reason];
    for (const std::string& place : UnjudgedPlacesOf(run)) ++unjudged[place];
  }
  CopyCounts(forgiven, *campaign.mutable_forgiven());
  CopyCounts(unjudged, *campaign.mutable_unjudged());
}

// Reports the objects among the inputs that the verdict does not cover.
void AddSkipped(const SearchView& search, reports::Result& result) {
  size_t samples = 0, others = 0;
  for (const auto& skipped : search.session.opened().skipped()) {
    if (!skipped.unusable() && !skipped.has_objects()) continue;
    result.add_notes(absl::StrCat("skipped ", skipped.file(), ": ", skipped.reason()));
    ++(skipped.unusable() ? samples : others);
  }
  if (samples > 0) result.mutable_campaign()->add_limits(Plural(samples, "skipped sample"));
  if (others > 0) result.mutable_campaign()->add_limits(Plural(others, "skipped input"));
}

}  // namespace

reports::RuleUse ReportOf(const config::Rule& rule, uint32_t runs) {
  reports::RuleUse report;
  report.set_match(config::MatchText(rule.match()));
  report.set_reason(rule.reason());
  report.set_runs(runs);
  return report;
}

reports::Result ResultOf(const SearchView& search, const std::vector<std::string>& schedules,
                         const std::string& input_file, const Environment& redactor) {
  reports::Result result = reports::NewResult(reports::kTryCommand);
  result.set_revision(base::Revision());
  result.mutable_campaign()->set_interrupted(search.session.was_interrupted());
  result.mutable_campaign()->set_host_network(
      search.session.options().pool.open.allow_host_network());
  if (search.reference.run != nullptr)
    result.mutable_campaign()->set_written(WrittenIn(*search.reference.run));
  for (const SavedTrigger& saved : search.exploration.triggers)
    *result.mutable_campaign()->add_triggers() = saved.report;
  AddMissingFeatures(search, result);
  if (!search.reference.status.ok()) {
    result.add_incomplete("no faults were injected, because the reference run failed");
    AddHealth(search, result);
    return result;
  }
  AddCounts(search, result);
  AddMaskedFields(search, result);
  AddNotes(search, result);
  for (size_t at = 0; at < search.exploration.causes.size(); ++at) {
    const Cause& cause = search.exploration.causes[at];
    auto& list = cause.IsBug() ? *result.mutable_causes() : *result.mutable_warnings();
    reports::CauseReport report = CauseOf(search, cause);
    report.set_number(static_cast<uint32_t>(list.size() + 1));
    report.set_input_file(input_file);
    AddRoots(search, cause, redactor, report);
    AddTriggers(search, cause, redactor, *report.mutable_shard());
    AddEvidence(search, cause, report);
    if (at < schedules.size()) report.set_schedule(schedules[at]);
    list.Add(std::move(report));
  }
  AddChecks(search, result);
  AddUntested(search, result);
  if (search.session.was_interrupted())
    result.add_incomplete("interrupted; the results are partial");
  for (const std::string& reason : search.exploration.incomplete) result.add_incomplete(reason);
  AddHealth(search, result);
  AddSuccess(search, result);
  AddUncomparedKinds(search, result);
  AddRestrictions(search, result);
  AddSkipped(search, result);
  AddRules(search, result);
  AddPremises(search, result);
  AddPassedDifferences(search, *result.mutable_campaign());
  if (search.exploration.late_write) AddLateWrite(*search.exploration.late_write, result);
  return result;
}

reports::CauseReport DescriptionOf(const SearchView& search, const Cause& cause,
                                   const Environment& redactor) {
  reports::CauseReport report = SummaryOf(search, cause);
  AddRoots(search, cause, redactor, report);
  return report;
}

}  // namespace try_
