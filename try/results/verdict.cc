#include "try/results/verdict.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/command.h"
#include "reports/merge.h"
#include "reports/result.h"
#include "try/faults/action.h"
#include "try/results/shard.h"

namespace try_ {
namespace {

using reports::CampaignReport;
using reports::Plural;
using reports::Result;

auto OrderOf(const reports::Check& check) {
  return std::pair(check.position_size(),
                   std::vector<uint32_t>(check.position().begin(), check.position().end()));
}

// Restores the order of one search in the result of several shards.
void Sort(Result& result) {
  std::stable_sort(result.mutable_checks()->pointer_begin(), result.mutable_checks()->pointer_end(),
                   [](const auto* a, const auto* b) { return OrderOf(*a) < OrderOf(*b); });
  std::stable_sort(result.mutable_rules()->pointer_begin(), result.mutable_rules()->pointer_end(),
                   [](const auto* a, const auto* b) { return a->match() < b->match(); });
  CampaignReport& campaign = *result.mutable_campaign();
  for (auto* figures : {campaign.mutable_forgiven(), campaign.mutable_unjudged()}) {
    std::stable_sort(figures->pointer_begin(), figures->pointer_end(),
                     [](const auto* a, const auto* b) { return a->name() < b->name(); });
  }

  auto& faults = *result.mutable_campaign()->mutable_faults();
  std::stable_sort(faults.pointer_begin(), faults.pointer_end(), [](const auto* a, const auto* b) {
    return RankOf(a->name()) < RankOf(b->name());
  });
}

// Faults whose descriptions differ only in a detail.
struct AlikeFaults {
  std::string before, after;
  std::vector<std::string> details = {};
};

void AddFault(const reports::Check::Clause& fault, std::vector<AlikeFaults>& groups) {
  auto group = absl::c_find_if(groups, [&](const AlikeFaults& one) {
    return one.before == fault.before() && one.after == fault.after();
  });
  if (group == groups.end()) group = groups.insert(group, {fault.before(), fault.after()});
  if (!absl::c_linear_search(group->details, fault.detail()))
    group->details.push_back(fault.detail());
}

std::string TextOf(const AlikeFaults& group) {
  constexpr size_t kDetailsMax = 4;
  const auto listed = absl::MakeSpan(group.details).subspan(0, kDetailsMax);
  const size_t more = group.details.size() - listed.size();
  return absl::StrCat(group.before, absl::StrJoin(listed, ", or "), group.after,
                      more == 0 ? "" : absl::StrCat(", or ", more, " more"));
}

// Returns the check's name as an item of the finding's `seen_in`.
std::string HistoryName(const reports::Check& check, const reports::CauseReport& finding) {
  return finding.workloads().empty() ? check.name() : check.group() + ": " + check.name();
}

// Sorts a finding's histories, and summarizes all but the first with one line per kind of fault.
void SummarizeTriggers(const Result& result, reports::CauseReport& finding) {
  if (finding.seen_in().empty()) return;
  std::vector<const reports::Check*> others;
  for (const reports::Check& check : result.checks()) {
    const std::string name = HistoryName(check, finding);
    if (name != finding.seen_in(0) && absl::c_linear_search(finding.seen_in(), name))
      others.push_back(&check);
  }
  absl::c_stable_sort(others, [](const reports::Check* a, const reports::Check* b) {
    return absl::c_lexicographical_compare(a->complexity(), b->complexity());
  });
  finding.mutable_seen_in()->DeleteSubrange(1, finding.seen_in_size() - 1);
  std::vector<AlikeFaults> groups;
  std::vector<std::string> combined;  // The histories with several faults.
  for (const reports::Check* check : others) {
    finding.add_seen_in(HistoryName(*check, finding));
    if (check->has_only_fault()) {
      AddFault(check->only_fault(), groups);
    } else {
      combined.push_back(check->name());
    }
  }
  finding.clear_other_triggers();
  for (const AlikeFaults& group : groups) finding.add_other_triggers(TextOf(group));
  if (combined.empty()) return;
  const size_t more = combined.size() - 1;
  finding.add_other_triggers(absl::StrCat(
      combined[0], more == 0 ? "" : absl::StrCat(", or ", more, " more with several faults")));
}

std::string SelectionText(const Result& result) {
  const CampaignReport& campaign = result.campaign();
  const std::string total = " of " + Plural(campaign.planned_runs(), "run");
  if (!result.incomplete().empty()) return absl::StrCat(PlannedRunsDoneIn(result), total);
  return absl::StrCat("the first ", campaign.selected_runs(), total);
}

void LinkChecks(Result& result) {
  for (reports::Check& check : *result.mutable_checks()) {
    check.clear_cause();
    check.clear_warning();
    for (const reports::CauseReport& bug : result.causes()) {
      if (absl::c_linear_search(bug.seen_in(), HistoryName(check, bug)))
        check.add_cause(bug.number());
    }
    for (const reports::CauseReport& warning : result.warnings()) {
      if (absl::c_linear_search(warning.seen_in(), HistoryName(check, warning)))
        check.add_warning(warning.number());
    }
    if (check.cause().empty()) continue;
    check.set_status(reports::Check::failed);
    check.clear_message();
  }
}

void SettleFindings(Result& result) {
  RegroupFindings(result);
  if (!result.has_shard()) DropWeakerFindings(result);
  LinkChecks(result);
  for (reports::CauseReport* finding : reports::FindingsOf(result)) {
    SummarizeTriggers(result, *finding);
    Summarize(*finding);
  }
}

size_t UnconfirmedIn(const Result& result) {
  return absl::c_count_if(result.warnings(),
                          [](const auto& one) { return !one.questions().empty(); });
}

std::string UnconfirmedText(const Result& result) {
  return Plural(UnconfirmedIn(result), "unconfirmed finding");
}

using Remarks = std::vector<std::string>;

void AddRuleCounts(const Result& result, Remarks& remarks) {
  const size_t unused =
      absl::c_count_if(result.rules(), [](const auto& one) { return one.runs() == 0; });
  const size_t used = result.rules_size() - unused;
  if (used > 0) remarks.push_back(Plural(used, "rule") + " used");
  if (unused > 0) remarks.push_back(Plural(unused, "unused rule"));
}

void AddUncomparedKinds(const CampaignReport& campaign, Remarks& remarks) {
  const Texts kinds(campaign.uncompared_kinds().begin(), campaign.uncompared_kinds().end());
  if (!kinds.empty()) remarks.push_back("skipped periods unchecked: " + absl::StrJoin(kinds, ", "));
}

// Returns the limits of a workload's verdict, and its warnings and rules.
Remarks RemarksOn(const Result& result) {
  const CampaignReport& campaign = result.campaign();
  Remarks remarks;
  if (campaign.planned_runs() > 0) remarks.push_back(SelectionText(result));
  AddUncomparedKinds(campaign, remarks);
  remarks.insert(remarks.end(), campaign.limits().begin(), campaign.limits().end());
  if (!result.causes().empty() && UnconfirmedIn(result) > 0)
    remarks.push_back(UnconfirmedText(result));
  if (const size_t warnings = result.warnings_size() - UnconfirmedIn(result); warnings > 0)
    remarks.push_back(Plural(warnings, "warning"));
  if (!campaign.untested().empty())
    remarks.push_back(Plural(campaign.untested_size(), "untested fault"));
  const bool has_reference_run = !campaign.writes().empty();
  if (has_reference_run && !campaign.virtual_clock())
    remarks.push_back("in real time, so long timers were not tested");
  AddRuleCounts(result, remarks);
  return remarks;
}

void AddIncompleteCheck(const std::string& name, const std::string& reason, Result& result) {
  result.add_incomplete(reason);
  reports::Check& check = *result.add_checks();
  check.set_group(reports::kControllerGroup);
  check.set_name(name);
  check.set_status(reports::Check::incomplete);
  check.set_message(reason);
}

// A fault that the controller's client makes impossible is skipped, but some fault must fire.
void RequireAFault(Result& result) {
  const auto skipped = absl::c_find_if(result.checks(), [](const reports::Check& check) {
    return check.status() == reports::Check::skipped;
  });
  if (RunsIn(result) > 0 || skipped == result.checks().end()) return;
  AddIncompleteCheck("a fault fires", "inconclusive; no fault fired: " + skipped->message(),
                     result);
}

// A saved history that no longer reaches its fault proves nothing.
void RequireTriggers(Result& result) {
  Texts files;
  for (const reports::TriggerReport& trigger : result.campaign().triggers()) {
    if (trigger.outcome() == reports::TriggerReport::unreached)
      files.insert(trigger.schedule_file());
  }
  for (const std::string& file : files)
    AddIncompleteCheck(file, "inconclusive; " + file + " no longer reaches a fault", result);
}

// A reader of the checks alone, as in JUnit, must not see a pass either.
void RequireConfirmation(Result& result) {
  for (reports::Check& check : *result.mutable_checks()) {
    for (const reports::CauseReport& warning : result.warnings()) {
      if (warning.questions().empty() || !absl::c_linear_search(check.warning(), warning.number()))
        continue;
      check.set_status(reports::Check::incomplete);
      check.set_message(absl::StrCat("unconfirmed: ", warning.title(), "\n", warning.questions(0)));
    }
  }
}

// A verdict and the start of its headline.
struct Conclusion {
  CampaignReport::Verdict verdict;
  std::string summary;
};

Conclusion ConclusionOf(const Result& result) {
  if (!result.causes().empty()) {
    const char* when = result.campaign().interrupted() ? " before the run was interrupted" : "";
    return {CampaignReport::failed, Plural(result.causes_size(), "bug") + when};
  }
  if (UnconfirmedIn(result) > 0) {
    return {CampaignReport::inconclusive,
            absl::StrCat("inconclusive; ", UnconfirmedText(result), ", with a question for you")};
  }
  const bool lacks_evidence = result.campaign().lacks_evidence();
  if (!result.inconclusive().empty() && !lacks_evidence) {
    return {CampaignReport::inconclusive,
            "inconclusive; in the reference run, " + result.inconclusive(0)};
  }
  if (!result.incomplete().empty()) return {CampaignReport::undecided, result.incomplete(0)};
  if (!lacks_evidence) return {CampaignReport::passed, "no bugs"};
  return {CampaignReport::inconclusive,
          absl::StrCat("inconclusive; no bugs in ", Plural(RunsIn(result), "run"), ", but ",
                       reports::kNoEvidence)};
}

// `all` is the sum of `workloads`.
Conclusion ConclusionOf(const std::vector<Result>& workloads, const Result& all) {
  size_t failed = 0, undecided = 0, with_remarks = 0;
  for (const Result& workload : workloads) {
    if (!workload.causes().empty()) {
      ++failed;
    } else if (workload.campaign().verdict() != CampaignReport::passed) {
      ++undecided;
    } else if (!RemarksOn(workload).empty()) {
      ++with_remarks;
    }
  }
  const std::string total = Plural(workloads.size(), "workload");
  if (failed > 0) {
    return {CampaignReport::failed,
            absl::StrCat(Plural(all.causes_size(), "bug"), " in ", failed, " of ", total,
                         undecided > 0 ? absl::StrCat("; ", undecided, " without a verdict") : "")};
  }
  if (undecided > 0) {
    const CampaignReport::Verdict verdict = all.inconclusive().empty() && UnconfirmedIn(all) == 0
                                                ? CampaignReport::undecided
                                                : CampaignReport::inconclusive;
    return {verdict,
            absl::StrCat(CampaignReport::Verdict_Name(verdict), " in ", undecided, " of ", total)};
  }
  return {CampaignReport::passed,
          absl::StrCat("no bugs in ", total,
                       with_remarks > 0 ? absl::StrCat("; ", with_remarks, " with remarks") : "")};
}

void SetConclusion(const Conclusion& conclusion, const Remarks& remarks, Result& result) {
  std::string headline = conclusion.summary;
  for (const std::string& remark : remarks) absl::StrAppend(&headline, "; ", remark);
  reports::SetVerdict(conclusion.verdict, headline, result);
}

// Returns a workload's result with its name in all texts.
Result Labelled(Result result) {
  const std::string name = result.workload(), prefix = name + ": ";
  if (result.checks().empty()) {
    result.add_incomplete(result.headline());
    reports::Check& check = *result.add_checks();
    check.set_name("the workload is tested");
    check.set_status(reports::Check::incomplete);
    check.set_message(result.headline());
  }
  reports::CampaignReport& campaign = *result.mutable_campaign();
  for (auto* lines :
       {result.mutable_incomplete(), result.mutable_inconclusive(), result.mutable_notes(),
        campaign.mutable_writes(), campaign.mutable_conditions(), campaign.mutable_untested(),
        campaign.mutable_unplanned()}) {
    for (std::string& line : *lines) line.insert(0, prefix);
  }
  for (reports::CauseReport* finding : reports::FindingsOf(result)) {
    finding->add_workloads(name);
    for (std::string& history : *finding->mutable_seen_in()) history.insert(0, prefix);
  }
  for (reports::MaskedField& masked : *result.mutable_masked_fields())
    masked.mutable_object()->insert(0, prefix);
  for (reports::Check& check : *result.mutable_checks()) {
    check.set_group(name);
    if (!check.write().empty()) check.mutable_write()->insert(0, prefix);
  }
  campaign.clear_unplanned_kinds();
  campaign.clear_written();
  campaign.clear_evidence();
  campaign.clear_lacks_evidence();
  campaign.clear_reference_file();
  campaign.clear_table_draft();
  result.clear_workload();
  result.clear_shard();
  return result;
}

}  // namespace

uint64_t RunsIn(const Result& result) {
  uint64_t runs = 0;
  for (const reports::Figure& figure : result.figures()) {
    if (figure.name() == reports::kRunsFigure) runs += figure.value();
  }
  return runs;
}

uint64_t PlannedRunsDoneIn(const Result& result) {
  uint64_t runs = 0;
  for (const reports::Figure& kind : result.campaign().fault_kinds()) runs += kind.value();
  return runs;
}

void Conclude(Result& result) {
  Sort(result);
  if (!result.has_shard()) {
    RequireTriggers(result);
    RequireAFault(result);
  }
  SettleFindings(result);
  if (!result.has_shard()) RequireConfirmation(result);
  Remarks remarks = RemarksOn(result);
  // Without a bug, the summary itself gives the reason why a search is incomplete.
  const bool may_have_more_bugs =
      !result.causes().empty() && !result.incomplete().empty() && !result.campaign().interrupted();
  if (may_have_more_bugs) remarks.push_back("incomplete: " + result.incomplete(0));
  const bool lacks_evidence = result.campaign().lacks_evidence();
  if (result.has_shard()) {  // Its reports must not look like a pass.
    const bool has_other_summary = !result.causes().empty() || !result.incomplete().empty() ||
                                   (!result.inconclusive().empty() && !lacks_evidence);
    if (has_other_summary) remarks.push_back(reports::kOnlyAShard);
    result.add_incomplete(reports::kOnlyAShard);
    reports::Check& check = *result.add_checks();
    check.set_group(reports::kControllerGroup);
    check.set_name(reports::kOnlyAShard);
    check.set_status(reports::Check::incomplete);
  }
  const Conclusion conclusion = ConclusionOf(result);
  if (lacks_evidence && conclusion.verdict != CampaignReport::inconclusive)
    remarks.push_back(reports::kNoEvidence);
  SetConclusion(conclusion, remarks, result);
}

Result CombineWorkloads(const std::vector<Result>& workloads,
                        const std::vector<reports::RuleUse>& unused) {
  Result all = reports::NewResult(reports::kTryCommand);
  size_t selected = 0, planned = 0;
  for (const Result& workload : workloads) {
    selected += workload.campaign().selected_runs();
    planned += workload.campaign().planned_runs();
    all.MergeFrom(Labelled(workload));
  }
  all.mutable_rules()->Add(unused.begin(), unused.end());
  reports::AddUp(all);
  SettleFindings(all);
  all.mutable_campaign()->set_selected_runs(selected);
  all.mutable_campaign()->set_planned_runs(planned);
  Remarks remarks;
  if (planned > 0) remarks.push_back(SelectionText(all));
  AddUncomparedKinds(all.campaign(), remarks);
  AddRuleCounts(all, remarks);
  SetConclusion(ConclusionOf(workloads, all), remarks, all);
  return all;
}

int ExitCodeOf(const std::vector<Result>& workloads) {
  const auto has_bug = [](const Result& one) { return !one.causes().empty(); };
  const auto has_invalid_input = [](const Result& one) {
    return one.campaign().verdict() == CampaignReport::unspecified;
  };
  const auto has_passed = [](const Result& one) {
    return one.campaign().verdict() == CampaignReport::passed;
  };
  if (absl::c_any_of(workloads, has_bug)) return base::kExitFailed;
  if (absl::c_any_of(workloads, has_invalid_input)) return base::kExitUsage;
  const auto has_changed = [](const Result& one) {
    return one.campaign().verdict() == CampaignReport::changed;
  };
  if (std::ranges::any_of(workloads, has_changed)) return base::kExitStale;
  if (!absl::c_all_of(workloads, has_passed)) return base::kExitIncomplete;
  return base::kExitOk;
}

}  // namespace try_
