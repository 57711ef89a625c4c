#include "cli/try/result.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "cli/common/command.h"
#include "live/timeline.h"
#include "reports/result.h"

namespace cli {
namespace {

using live::Campaign;
using live::Fault;
using live::TraceStep;
using reports::Plural;

std::string DifferenceLine(const live::Difference& difference) {
  return absl::StrCat(difference.object, " ", live::Describe(difference));
}

// Describes the faults injected in one step, in order.
std::vector<std::string> FaultsInStep(const TraceStep& step) {
  std::vector<std::string> faults;
  const bool crashed = step.entry.crash_point.ordinal != 0;
  if (step.fault.kind != Fault::Kind::kNone) {
    faults.push_back(crashed ? step.entry.step : live::Describe(step.fault, {step.write}));
  }
  if (crashed) faults.push_back(step.entry.crash_point.label);
  return faults;
}

std::vector<std::string> FaultsInTrace(const TraceStep& last) {
  std::vector<std::string> all;
  for (const TraceStep* step = &last; step != nullptr; step = step->before.get()) {
    const std::vector<std::string> faults = FaultsInStep(*step);
    all.insert(all.begin(), faults.begin(), faults.end());
  }
  return all;
}

std::string DescribeTrace(const TraceStep& last) {
  const std::vector<std::string> faults = FaultsInTrace(last);
  return faults.empty() ? "no faults" : absl::StrJoin(faults, "; then ");
}

// Returns the step with the trace's only fault, or null unless there is exactly one.
const TraceStep* OnlyFault(const TraceStep& last) {
  if (FaultsInTrace(last).size() != 1) return nullptr;
  const TraceStep* step = &last;
  while (FaultsInStep(*step).empty()) step = step->before.get();
  return step;
}

// Summarizes all traces of a cause except the simplest, with one line per kind of fault.
void AddOtherTriggers(const Campaign& campaign, const live::Cause& cause,
                      reports::CauseReport& report) {
  std::vector<std::pair<Fault, std::vector<std::string>>> groups;
  size_t combined = 0;
  for (size_t i = 1; i < cause.results.size(); ++i) {
    const TraceStep* step = OnlyFault(*campaign.results()[cause.results[i]].trace);
    if (step == nullptr || (step->fault.kind == Fault::Kind::kNone && step->write.empty())) {
      ++combined;
      continue;
    }
    Fault fault = step->fault;
    fault.write = 0;
    fault.snapshot.clear();
    auto group = std::find_if(groups.begin(), groups.end(),
                              [&](const auto& other) { return other.first == fault; });
    if (group == groups.end()) group = groups.emplace(group, fault, std::vector<std::string>());
    group->second.push_back(step->write);
  }
  for (auto& [fault, writes] : groups) {
    constexpr size_t kWritesMax = 4;
    const size_t more = writes.size() - std::min(writes.size(), kWritesMax);
    writes.resize(writes.size() - more);
    report.add_other_triggers(absl::StrCat(live::Describe(fault, writes),
                                           more == 0 ? "" : absl::StrCat(", or ", more, " more")));
  }
  if (combined > 0) {
    report.add_other_triggers(
        absl::StrCat("several faults are combined (", Plural(combined, "schedule"), ")"));
  }
}

reports::CauseReport CauseOf(Campaign& campaign, const live::Cause& cause) {
  const live::RunResult& simplest = campaign.results()[cause.results[0]];
  reports::CauseReport report;
  report.set_title(TitleOf(cause));
  report.set_property("same-end-state");
  report.set_expected("The end state matches the reference run and satisfies all invariants.");
  for (const live::Difference& difference : simplest.differences) {
    reports::StateDifference* added = report.add_differences();
    added->set_object(difference.object);
    added->set_field(difference.field);
    added->set_expected(difference.expected);
    added->set_actual(difference.found);
    added->set_text(DifferenceLine(difference));
  }
  for (const std::string& fault : FaultsInTrace(*simplest.trace)) report.add_injected_faults(fault);
  report.set_faults(simplest.faults);
  AddOtherTriggers(campaign, cause, report);
  for (const size_t run : cause.results)
    report.add_seen_in(DescribeTrace(*campaign.results()[run].trace));
  *report.mutable_timeline() = live::TimelineOf(simplest, campaign.snapshots());
  report.set_steps(static_cast<uint32_t>(report.timeline().steps_size()));
  return report;
}

// Adds one check per distinct fault sequence, which fails if one of `result.causes` lists it.
void AddChecks(const Campaign& campaign, reports::Result& result) {
  std::set<std::string> names;
  for (const live::RunResult& run : campaign.results()) {
    const std::string name = DescribeTrace(*run.trace);
    if (!names.insert(name).second) continue;
    reports::Check* check = result.add_checks();
    check->set_group("controller");
    check->set_name(name);
    for (const reports::CauseReport& cause : result.causes()) {
      if (std::count(cause.seen_in().begin(), cause.seen_in().end(), name) > 0)
        check->add_cause(cause.number());
    }
    check->set_status(check->cause().empty() ? "passed" : "failed");
  }
}

void AddCounts(const Campaign& campaign, reports::Result& result) {
  reports::CampaignReport& report = *result.mutable_campaign();
  for (const std::string& label : campaign.system().labels()) report.add_writes(label);
  std::map<Fault::Kind, size_t> counts;
  for (const live::RunResult& run : campaign.results()) {
    const TraceStep* before = run.trace->before.get();
    if (run.request.fault.kind != Fault::Kind::kNone) {
      ++counts[run.request.fault.kind];
    } else if (before != nullptr) {
      // A plain restart tests the crash or graceful shutdown that ended the previous process.
      ++counts[before->entry.crash_point.ordinal != 0 ? Fault::Kind::kNone : before->fault.kind];
    }
  }
  for (const live::FaultDefinition& definition : live::FaultDefinitions()) {
    const size_t count = counts[definition.kind];
    if (count == 0) continue;
    reports::Figure* figure = report.add_faults();
    figure->set_name(count == 1 ? definition.name : definition.plural);
    figure->set_value(count);
  }
  reports::AddFigure("writes", report.writes_size(), result);
  reports::AddFigure("runs", campaign.results().size(), result);
  reports::AddFigure("states", campaign.exploration().statistics.states, result);
}

// Returns the nonexistent namespaces that the controller writes to. The sandbox allows such writes.
std::set<std::string> MissingNamespaces(Campaign& campaign) {
  const live::RunRecord& reference = campaign.system().reference();
  const std::string& initial = campaign.opened().snapshot();
  std::set<std::string> existing = {"default", "kube-system", "kube-public", "kube-node-lease"};
  for (const std::string* snapshot : {&initial, &reference.snapshot}) {
    for (const auto& [title, object] : campaign.snapshots().Get(*snapshot).objects) {
      absl::string_view name = title;
      if (absl::ConsumePrefix(&name, "Namespace ")) existing.emplace(name);
    }
  }
  // Assume that the namespaces of the initial objects exist.
  for (const auto& [title, object] : campaign.snapshots().Get(initial).objects) {
    const size_t space = title.find(' ');
    const size_t slash = title.find('/', space);
    if (slash != std::string::npos) existing.insert(title.substr(space + 1, slash - space - 1));
  }
  std::set<std::string> missing;
  for (const live::WriteRecord& write : reference.writes) {
    const bool stored = write.by() == live::WriteRecord::CONTROLLER && write.code() < 400;
    if (stored && !write.namespace_().empty() && existing.count(write.namespace_()) == 0) {
      missing.insert(write.namespace_());
    }
  }
  return missing;
}

void AddNotes(Campaign& campaign, reports::Result& result) {
  for (const std::string& name : MissingNamespaces(campaign)) {
    result.add_notes(absl::StrCat("namespace ", name,
                                  " does not exist, so a real cluster would reject the "
                                  "controller's writes to it; add it with --apply"));
  }
  for (const auto& [label, write] :
       live::RejectedWrites(campaign.system().reference(), campaign.snapshots())) {
    result.add_notes(absl::StrCat("always rejected, even without faults: ", label, " (",
                                  write->code(), " ", write->message(), ")"));
  }
  for (const live::Difference& difference : campaign.cluster_fault_effects()) {
    result.add_notes("--cluster-fault changes the end state: " + DifferenceLine(difference));
  }
  for (const auto& [command, times] : campaign.oracle().repeated()) {
    result.add_notes(absl::StrCat("command ran up to ", times, " times: ", command));
  }
}

void AddMaskedFields(Campaign& campaign, reports::Result& result) {
  const auto add = [&](const std::string& object, const std::string& field,
                       const std::string& reason) {
    reports::MaskedField* masked = result.add_masked_fields();
    masked->set_object(object);
    masked->set_field(field);
    masked->set_reason(reason);
  };
  for (const auto& [object, fields] : campaign.snapshots().mask().fields) {
    for (const std::string& field : fields) add(object, field, "differs between reference runs");
  }
  for (const live::Difference& difference : campaign.oracle().nondeterministic()) {
    add(difference.object, difference.field,
        "differs between reference runs: " + live::Describe(difference));
  }
}

// Adds the reference run's conditions, and sets the verdict if that run is inconclusive.
void AddHealth(const Campaign& campaign, reports::Result& result) {
  *result.mutable_campaign()->mutable_conditions() = campaign.health().conditions();
  if (!campaign.is_inconclusive()) return;
  *result.mutable_inconclusive() = campaign.health().errors();
  result.mutable_inconclusive()->MergeFrom(campaign.health().unmet());
  reports::Check* check = result.add_checks();
  check->set_group("controller");
  check->set_name("the reference run does its work");
  check->set_status("failed");
  check->set_message("inconclusive: " + absl::StrJoin(result.inconclusive(), "\n"));
  if (!result.causes().empty()) return;  // A bug is still a bug.
  result.set_verdict("inconclusive");
  result.set_headline("inconclusive; in the reference run, " + result.inconclusive(0));
}

void SetVerdict(const Campaign& campaign, reports::Result& result) {
  if (campaign.was_interrupted()) {
    result.add_incomplete("interrupted; the results are partial");
  } else if (!model::IsComplete(campaign.exploration().ended)) {
    result.add_incomplete("a limit was reached before all faults were injected");
  }
  for (const std::string& error : campaign.system().errors()) {
    result.add_incomplete("a run could not be executed: " + error);
  }
  if (!result.causes().empty()) {
    result.set_verdict("failed");
    result.set_headline(Plural(result.causes_size(), "bug") +
                        (campaign.was_interrupted() ? " before the run was interrupted" : ""));
  } else if (!result.incomplete().empty()) {
    result.set_verdict("undecided");
    result.set_headline(result.incomplete(0));
  } else {
    result.set_verdict("passed");
    result.set_headline(result.flaky().empty()
                            ? "no bugs; every end state matches the reference run"
                            : "no reproducible bugs; " +
                                  Plural(result.flaky_size(), "flaky difference"));
  }
}

}  // namespace

std::string TitleOf(const live::Cause& cause) {
  using Kind = live::Difference::Kind;
  const live::Difference& first = cause.differences.front();
  if (first.kind == Kind::kExtra) return "Extra " + first.object;
  if (first.kind == Kind::kMissing) return "Missing " + first.object;
  if (first.kind == Kind::kField) return absl::StrCat(first.object, ": ", first.field, " differs");
  if (first.kind == Kind::kExternal) return "The external dependency's state differs";
  return DifferenceLine(first);
}

reports::Result CampaignResult(Campaign& campaign, const std::vector<std::string>& schedules,
                               const std::string& input_file) {
  reports::Result result = reports::NewResult("stopgap try");
  result.set_revision(Revision());
  if (!campaign.has_begun()) {
    result.add_incomplete("no faults were injected, because the reference run failed");
    AddHealth(campaign, result);
    return result;
  }
  AddCounts(campaign, result);
  AddMaskedFields(campaign, result);
  AddNotes(campaign, result);
  for (size_t at = 0; at < campaign.causes().size(); ++at) {
    const live::Cause& cause = campaign.causes()[at];
    if (cause.reproduced == live::Cause::Reproduced::kWithoutFaults) {
      result.add_notes("ignored because it also occurs without faults: " + TitleOf(cause));
      continue;
    }
    auto& list = cause.IsBug() ? *result.mutable_causes() : *result.mutable_flaky();
    reports::CauseReport report = CauseOf(campaign, cause);
    report.set_number(static_cast<uint32_t>(list.size() + 1));
    report.set_input_file(input_file);
    if (at < schedules.size()) report.set_schedule_file(schedules[at]);
    report.set_replay(ReplayCommand(report.schedule_file()));
    list.Add(std::move(report));
  }
  AddChecks(campaign, result);
  SetVerdict(campaign, result);
  AddHealth(campaign, result);
  return result;
}

std::string WriteTable(Campaign& campaign) {
  // By snapshot: the result of a plain restart there, and the bugs that need an additional fault.
  std::map<model::Key128, std::string> outcomes;
  std::map<model::Key128, std::set<std::string>> with_fault;
  for (size_t i = 0; i < campaign.results().size(); ++i) {
    const live::RunResult& run = campaign.results()[i];
    std::vector<std::string> bugs;
    for (const live::Cause& cause : campaign.causes()) {
      if (cause.IsBug() && std::count(cause.results.begin(), cause.results.end(), i) > 0)
        bugs.push_back(TitleOf(cause));
    }
    const model::Key128 key = campaign.snapshots().KeyOf(run.request.snapshot);
    if (run.request.fault.kind == Fault::Kind::kNone) {
      outcomes[key] = bugs.empty() ? "recovers" : absl::StrJoin(bugs, "; ");
      continue;
    }
    for (const std::string& bug : bugs) {
      with_fault[key].insert(
          absl::StrCat(bug, " if ", live::Describe(run.request.fault, {run.trace->write})));
    }
  }
  std::string text = "| write | result of a crash after it |\n| --- | --- |\n";
  const auto& writes = campaign.system().reference().writes;
  model::Key128 last = campaign.snapshots().KeyOf(campaign.opened().snapshot());
  std::string outcome = "not tested";
  size_t no_ops = 0;
  for (size_t i = 0; i < writes.size(); ++i) {
    const std::string& snapshot = writes[i].snapshot();
    const model::Key128 key = snapshot.empty() ? last : campaign.snapshots().KeyOf(snapshot);
    if (key == last) {
      ++no_ops;
      continue;
    }
    last = key;
    // A write that the controller never observes has no run and inherits the previous outcome.
    if (const auto known = outcomes.find(key); known != outcomes.end()) outcome = known->second;
    std::string cell = outcome;
    for (const std::string& bug : with_fault[key]) absl::StrAppend(&cell, "; ", bug);
    absl::StrAppend(&text, "| ", absl::StrReplaceAll(campaign.system().labels()[i], {{"|", "\\|"}}),
                    " | ", absl::StrReplaceAll(cell, {{"|", "\\|"}}), " |\n");
  }
  if (no_ops > 0) absl::StrAppend(&text, "\nOmitted: ", Plural(no_ops, "no-op write"), ".\n");
  return text;
}

}  // namespace cli
