#include "try/results/screen.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "base/command.h"
#include "reports/render/terminal.h"
#include "reports/render/timeline.h"
#include "reports/result.h"
#include "try/checks/check.h"
#include "try/oracles/reference/problem.h"
#include "try/results/missing_features.h"
#include "try/results/schedule_file.h"
#include "try/results/verdict.h"

namespace try_ {
namespace {

using reports::Plural;
using reports::Result;

// Returns a row of a finding. A long text keeps its first lines and its last one.
std::string Row(const char* label, const std::string& text, size_t lines_max = 3) {
  constexpr size_t kColumns = 106;
  if (text.empty()) return "";
  std::vector<std::string> lines = reports::Wrapped(OneLine(text), kColumns);
  if (lines.size() > lines_max) {
    lines[lines_max - 1] = "... " + lines.back();
    lines.resize(lines_max);
  }
  return absl::StrFormat("  %-12s%s\n", label, absl::StrJoin(lines, "\n              "));
}

std::string BugText(const reports::CauseReport& bug) {
  std::string text = absl::StrCat("BUG ", bug.number(), "  ", bug.title(), "\n");
  if (!bug.differences().empty()) {
    const int more = bug.differences_size() - 1;
    text += Row("actual", bug.actual() + (more == 0 ? "" : "; " + Plural(more, "more difference")));
  }
  text +=
      Row("faults",
          bug.injected_faults().empty() ? "none" : absl::StrJoin(bug.injected_faults(), "; then "),
          /*lines_max=*/6);
  for (int at = 0; at < bug.where_size(); ++at)
    text += Row(at == 0 ? "where" : "", bug.where(at).source() + ": " + bug.where(at).what());
  text += Row("logged", bug.logged_error(), /*lines_max=*/2);
  if (bug.id().empty()) return text;  // `check` concludes no result.
  text += Row("id", absl::StrCat(bug.id(), "; seen in ", Plural(bug.seen_in_size(), "run"),
                                 bug.workloads().empty() ? "" : " of ",
                                 absl::StrJoin(bug.workloads(), ", ")));
  if (!bug.replay().empty()) return absl::StrCat(text, "  replay      ", bug.replay(), "\n");
  if (bug.schedule().empty()) return text;
  return absl::StrCat(text, "\nThe schedule could not be saved:\n", bug.schedule());
}

// All differences between the edits and the direct creations are one finding, and so are all
// leftovers. But each may have its own cause.
std::string OtherPathsText(const reports::CauseReport& warning) {
  constexpr int kListedMax = 4;
  if (warning.property() != NameOf(OracleKind::kEdits) &&
      warning.property() != NameOf(OracleKind::kConventions))
    return "";
  std::string text;
  for (int at = 1; at < std::min(warning.differences_size(), kListedMax); ++at)
    text += Row("also", warning.differences(at).text());
  const int more = warning.differences_size() - kListedMax;
  return more > 0 ? text + Row("also", Plural(more, "more difference")) : text;
}

// The verdict follows the line of an only workload, which therefore omits it.
std::string WorkloadSummary(const Result& workload, bool is_only) {
  const reports::CampaignReport& campaign = workload.campaign();
  std::vector<std::string> parts;
  if (campaign.verdict() == reports::CampaignReport::inconclusive) {
    parts.push_back(workload.verdict());
  } else if (!is_only) {
    parts.push_back(workload.headline());
  }
  const bool has_walks = std::ranges::contains(campaign.limits(), kOnlyWalks);
  if (RunsIn(workload) > 0 && campaign.planned_runs() == 0)
    parts.push_back(Plural(RunsIn(workload), has_walks ? "random walk" : "run"));
  if (!campaign.written().empty()) parts.push_back("wrote " + campaign.written());
  if (!campaign.evidence().empty()) parts.push_back("evidence: " + campaign.evidence());
  if (campaign.lacks_evidence()) parts.emplace_back("no evidence of success");
  return absl::StrJoin(parts, "; ");
}

size_t SkippedRunsIn(const Result& workload) {
  const reports::CampaignReport& campaign = workload.campaign();
  if (campaign.interrupted() && campaign.planned_runs() > 0)
    return campaign.planned_runs() - PlannedRunsDoneIn(workload);
  return campaign.planned_runs() - campaign.selected_runs() +
         absl::c_count_if(workload.checks(), [](const auto& check) { return check.untested(); });
}

// Counts the kinds of fault that no workload has planned.
size_t CountUnplannedKinds(const std::vector<Result>& workloads) {
  std::map<std::string, size_t> counts;
  size_t plans = 0;
  for (const Result& workload : workloads) {
    if (!workload.campaign().writes().empty()) ++plans;
    for (const std::string& kind : workload.campaign().unplanned_kinds()) ++counts[kind];
  }
  return absl::c_count_if(counts, [&](const auto& kind) { return kind.second == plans; });
}

// Returns the command that rewrites the regression `file` without its unreached triggers.
std::string RefreshCommand(const std::string& file, const std::string& config) {
  schedule::Schedule schedule;
  schedule.mutable_arguments()->set_config(config);
  return absl::StrCat(base::ReplayCommand(file), ReplayArgumentsOf(schedule), " --save-regression ",
                      std::filesystem::path(file).stem().string());
}

}  // namespace

std::string FindingsText(const Result& result) {
  constexpr int kWarningsMax = 5;
  std::string text;
  for (const reports::CauseReport& bug : result.causes()) text += BugText(bug) + "\n";
  Texts asked;
  for (int at = 0; at < std::min(result.warnings_size(), kWarningsMax); ++at) {
    const reports::CauseReport& warning = result.warnings(at);
    const bool is_unconfirmed = !warning.questions().empty();
    absl::StrAppend(&text, is_unconfirmed ? "UNCONFIRMED " : "WARNING ", at + 1, "  ",
                    warning.title(), "\n", Row("actual", warning.actual()));
    text += OtherPathsText(warning);
    if (is_unconfirmed) text += Row("faults", absl::StrJoin(warning.injected_faults(), "; then "));
    for (const std::string& question : warning.questions()) {
      if (asked.insert(question).second) text += Row("question", question, /*lines_max=*/4);
    }
  }
  if (result.warnings_size() > kWarningsMax)
    absl::StrAppend(&text, "and ", Plural(result.warnings_size() - kWarningsMax, "more warning"),
                    "\n");
  return result.warnings().empty() ? text : text + "\n";
}

std::string TriggersText(const Result& result, const std::string& config) {
  using reports::TriggerReport;
  std::map<std::string, std::multimap<TriggerReport::Outcome, std::string>> files;
  for (const TriggerReport& one : result.campaign().triggers())
    files[one.schedule_file()].emplace(one.outcome(), one.reason());
  std::string text;
  size_t gone = 0, passed = 0, skipped = 0;
  for (const auto& [file, reasons] : files) {
    const auto share = [&all = reasons](TriggerReport::Outcome outcome) {
      const std::string& reason = all.lower_bound(outcome)->second;
      return absl::StrCat(all.count(outcome), " of ", Plural(all.size(), "trigger"),
                          reason.empty() ? "" : ": ", reason, "\n");
    };
    skipped += reasons.count(TriggerReport::skipped);
    if (reasons.contains(TriggerReport::fails)) {
      absl::StrAppend(&text, file, " fails with ", share(TriggerReport::fails));
    } else if (reasons.contains(TriggerReport::unreached)) {
      absl::StrAppend(&text, file, " does not reach ", share(TriggerReport::unreached),
                      "  If the change that causes this is intended, ",
                      reasons.contains(TriggerReport::gone)
                          ? "keep its other triggers: " + RefreshCommand(file, config)
                          : "delete the file.",
                      "\n");
    } else if (reasons.contains(TriggerReport::undecided)) {
      absl::StrAppend(&text, file, " has no verdict for ", share(TriggerReport::undecided));
    } else if (reasons.contains(TriggerReport::fails_otherwise)) {
      absl::StrAppend(&text, file, ": the saved finding is gone, but another one shows with ",
                      share(TriggerReport::fails_otherwise));
    } else if (!reasons.contains(TriggerReport::skipped)) {
      ++gone;
      passed += reasons.size();
    }
  }
  // A bug of the same report may be the saved one, with another trigger.
  if (gone > 0 && !result.causes().empty()) {
    absl::StrAppend(&text, "passed: ", Plural(passed, "saved trigger"), "\n");
  } else if (gone > 0) {
    absl::StrAppend(&text, Plural(gone, "saved finding"), gone == 1 ? " is" : " are",
                    " gone, with ", Plural(passed, "trigger"), "\n");
  }
  if (skipped > 0) absl::StrAppend(&text, "left out: ", Plural(skipped, "saved trigger"), "\n");
  return text;
}

std::string WorkloadsText(const std::vector<Result>& workloads) {
  std::string text;
  std::set<std::string> shown;  // Workloads that begin alike often have the same problem.
  for (const Result& workload : workloads) {
    const std::string summary = WorkloadSummary(workload, /*is_only=*/workloads.size() == 1);
    if (!summary.empty()) absl::StrAppend(&text, workload.workload(), ": ", summary, "\n");
    if (!shown.insert(absl::StrJoin(workload.inconclusive(), "\n")).second) continue;
    if (workload.campaign().lacks_evidence()) {
      text += reports::MissingEvidenceText(workload);
      continue;
    }
    for (const std::string& line : workload.inconclusive()) {
      const bool is_in_verdict =
          workloads.size() == 1 && absl::StrContains(workload.headline(), line);
      if (!is_in_verdict) absl::StrAppend(&text, "  problem: ", line, "\n");
    }
  }
  return text;
}

std::string EditsText(const Result& result) {
  const reports::CampaignReport& campaign = result.campaign();
  Texts skipped;
  for (const reports::Figure& one : campaign.skipped_fields()) skipped.insert(one.name());
  size_t tried = 0;
  for (const reports::Figure& one : campaign.derived_fields()) {
    if (one.value() == 0) continue;
    ++tried;
    skipped.erase(one.name());
  }
  if (campaign.derived_fields().empty()) return "";
  return absl::StrCat("derived edits: ", Plural(tried, "field"), " tried, ", skipped.size(),
                      " skipped, ", campaign.derived_fields_size() - tried - skipped.size(),
                      " left\n");
}

std::string UnjudgedText(const Result& result) {
  const int count = result.campaign().unjudged_size();
  if (count == 0) return "";
  return absl::StrCat("not judged: ", Plural(count, "other difference"),
                      " after faults of Pods or nodes; the report lists ",
                      count == 1 ? "it\n" : "them\n");
}

std::string OmissionsText(const std::vector<Result>& workloads) {
  size_t runs = 0, forgiven = 0;
  std::set<std::string> masked, notes;
  for (const Result& workload : workloads) {
    const reports::CampaignReport& campaign = workload.campaign();
    runs += SkippedRunsIn(workload);
    for (const reports::MaskedField& one : workload.masked_fields())
      masked.insert(one.object() + " " + one.field());
    for (const reports::Figure& rule : campaign.forgiven()) forgiven += rule.value();
    notes.insert(workload.notes().begin(), workload.notes().end());
    notes.insert(campaign.unplanned().begin(), campaign.unplanned().end());
  }
  if (runs == 0 && forgiven == 0 && masked.empty() && notes.empty()) return "";
  return MissingFeaturesText(notes) +
         absl::StrCat("skipped: ", Plural(CountUnplannedKinds(workloads), "kind"), " of fault, ",
                      Plural(runs, "planned run"), "; masked: ", Plural(masked.size(), "field"),
                      forgiven == 0 ? "" : "; forgiven: " + Plural(forgiven, "case"), "; ",
                      Plural(notes.size(), "note"), "\n");
}

}  // namespace try_
