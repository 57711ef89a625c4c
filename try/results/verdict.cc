#include "try/results/verdict.h"

#include <algorithm>
#include <map>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "base/command.h"
#include "reports/merge.h"
#include "reports/render/details.h"
#include "reports/result.h"
#include "try/results/shard.h"
#include "try/sandbox/fault.h"

namespace try_ {
namespace {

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
  const absl::Span<const FaultDefinition> kinds = FaultDefinitions();
  const auto rank = [&](const reports::Figure* figure) {
    return absl::c_find_if(kinds, [&](const auto& kind) { return figure->name() == kind.plural; });
  };
  auto& faults = *result.mutable_campaign()->mutable_faults();
  std::stable_sort(faults.pointer_begin(), faults.pointer_end(),
                   [&](const auto* a, const auto* b) { return rank(a) < rank(b); });
}

// Sorts a finding's histories, and summarizes all but the first with one line per kind of fault.
void SummarizeTriggers(const Result& result, reports::CauseReport& finding) {
  if (finding.seen_in().empty()) return;
  std::multimap<std::vector<uint32_t>, std::string> others;
  for (const reports::Check& check : result.checks()) {
    if (check.name() != finding.seen_in(0) &&
        absl::c_linear_search(finding.seen_in(), check.name()))
      others.emplace(std::vector(check.complexity().begin(), check.complexity().end()),
                     check.name());
  }
  finding.mutable_seen_in()->DeleteSubrange(1, finding.seen_in_size() - 1);
  // A text may quote a write, or end with an order.
  using Form = std::pair<std::string, std::string>;
  std::vector<std::pair<Form, std::vector<std::string>>> groups;
  size_t combined = 0;
  for (auto [complexity, text] : others) {
    finding.add_seen_in(text);
    // The list of schedules has the status codes.
    if (MatchesGlob("*\" is temporarily rejected with HTTP *", text))
      text.erase(text.rfind(" with "));
    if (absl::StrContains(text, "; then ")) {
      ++combined;
      continue;
    }
    const bool is_order = text.find('"') == text.npos && text.ends_with(')');
    const size_t begin = std::min(is_order ? text.rfind(' ') + 1 : text.find('"'), text.size());
    const size_t end = std::max(begin, is_order ? text.size() - 1 : text.rfind('"') + 1);
    const Form form(text.substr(0, begin), text.substr(end));
    auto group = absl::c_find_if(groups, [&](const auto& one) { return one.first == form; });
    if (group == groups.end()) group = groups.insert(group, {form, {}});
    const std::string part = text.substr(begin, end - begin);
    if (!absl::c_linear_search(group->second, part)) group->second.push_back(part);
  }
  finding.clear_other_triggers();
  for (auto& [form, parts] : groups) {
    constexpr size_t kPartsMax = 4;
    const size_t more = parts.size() - std::min(parts.size(), kPartsMax);
    parts.resize(parts.size() - more);
    finding.add_other_triggers(absl::StrCat(form.first, absl::StrJoin(parts, ", or "), form.second,
                                            more == 0 ? "" : absl::StrCat(", or ", more, " more")));
  }
  if (combined > 0) {
    finding.add_other_triggers(
        absl::StrCat("several faults are combined (", Plural(combined, "schedule"), ")"));
  }
}

std::string SampleText(const reports::CampaignReport& campaign) {
  return absl::StrCat("a sample of ", campaign.sampled_runs(), " of ",
                      Plural(campaign.planned_runs(), "run"));
}

void LinkChecks(Result& result) {
  for (reports::Check& check : *result.mutable_checks()) {
    check.clear_cause();
    check.clear_warning();
    for (const reports::CauseReport& bug : result.causes()) {
      if (absl::c_linear_search(bug.seen_in(), check.name())) check.add_cause(bug.number());
    }
    for (const reports::CauseReport& warning : result.warnings()) {
      if (absl::c_linear_search(warning.seen_in(), check.name()))
        check.add_warning(warning.number());
    }
    if (check.cause().empty()) continue;
    check.set_status("failed");
    check.clear_message();
  }
}

// Adds the numbers of used and unused rules to the headline.
void CountRules(Result& result) {
  const size_t unused =
      absl::c_count_if(result.rules(), [](const auto& one) { return one.runs() == 0; });
  const size_t used = result.rules_size() - unused;
  if (used > 0) absl::StrAppend(result.mutable_headline(), "; ", Plural(used, "rule"), " used");
  if (unused > 0) absl::StrAppend(result.mutable_headline(), "; ", Plural(unused, "unused rule"));
}

// Returns a workload's result with its name in all texts, and numbers that follow those of `all`.
Result Labelled(Result result, const Result& all) {
  const std::string name = result.workload(), prefix = name + ": ";
  if (result.checks().empty()) {
    result.add_incomplete(result.headline());
    reports::Check& check = *result.add_checks();
    check.set_name("the workload is tested");
    check.set_status("incomplete");
    check.set_message(result.headline());
  }
  reports::CampaignReport& campaign = *result.mutable_campaign();
  for (auto* lines :
       {result.mutable_incomplete(), result.mutable_inconclusive(), result.mutable_notes(),
        campaign.mutable_writes(), campaign.mutable_conditions(), campaign.mutable_untested()}) {
    for (std::string& line : *lines) line.insert(0, prefix);
  }
  for (const auto& [findings, earlier] :
       {std::pair(result.mutable_causes(), all.causes_size()),
        std::pair(result.mutable_warnings(), all.warnings_size())}) {
    for (reports::CauseReport& finding : *findings) {
      finding.set_number(finding.number() + earlier);
      finding.mutable_title()->insert(0, prefix);
      finding.clear_files();
    }
  }
  for (reports::MaskedField& masked : *result.mutable_masked_fields())
    masked.mutable_object()->insert(0, prefix);
  for (reports::Check& check : *result.mutable_checks()) {
    check.set_group(name);
    for (uint32_t& number : *check.mutable_cause()) number += all.causes_size();
    for (uint32_t& number : *check.mutable_warning()) number += all.warnings_size();
    if (!check.write().empty()) check.mutable_write()->insert(0, prefix);
  }
  result.clear_workload();
  result.clear_shard();
  return result;
}

}  // namespace

void Conclude(Result& result) {
  Sort(result);
  if (!result.has_shard()) DropWeakerFindings(result);
  LinkChecks(result);
  for (reports::CauseReport* finding : reports::FindingsOf(result)) {
    SummarizeTriggers(result, *finding);
    Summarize(*finding);
  }
  if (result.has_shard()) {  // Its reports must not look like a pass.
    result.add_incomplete(reports::kOnlyAShard);
    reports::Check& check = *result.add_checks();
    check.set_group("controller");
    check.set_name(reports::kOnlyAShard);
    check.set_status("incomplete");
  }
  const reports::CampaignReport& campaign = result.campaign();
  const auto set = [&](const char* verdict, const std::string& headline) {
    result.set_verdict(verdict);
    result.set_headline(headline);
  };
  if (!result.causes().empty()) {
    set("failed", Plural(result.causes_size(), "bug") +
                      (campaign.interrupted() ? " before the run was interrupted" : ""));
  } else if (!result.inconclusive().empty()) {
    set("inconclusive", "inconclusive; in the reference run, " + result.inconclusive(0));
  } else if (!result.incomplete().empty()) {
    set("undecided", result.incomplete(0));
  } else {
    set("passed", "no bugs");
  }
  const auto qualify = [&](const std::string& text) {
    absl::StrAppend(result.mutable_headline(), "; ", text);
  };
  if (campaign.planned_runs() > 0) qualify(SampleText(campaign));
  for (const std::string& limit : campaign.limits()) qualify(limit);
  if (!result.warnings().empty()) qualify(Plural(result.warnings_size(), "warning"));
  if (!campaign.untested().empty()) qualify(Plural(campaign.untested_size(), "untested fault"));
  if (!campaign.virtual_clock() && !campaign.writes().empty())
    qualify("in real time, so long timers were not tested");
  CountRules(result);
  if (result.has_shard() && !result.headline().starts_with(reports::kOnlyAShard))
    qualify(reports::kOnlyAShard);
}

Result CombineWorkloads(const std::vector<Result>& workloads,
                        const std::vector<reports::RuleUse>& unused) {
  Result all = reports::NewResult(reports::kTryCommand);
  size_t failed = 0, undecided = 0, qualified = 0, sampled = 0, planned = 0;
  for (const Result& workload : workloads) {
    sampled += workload.campaign().sampled_runs();
    planned += workload.campaign().planned_runs();
    all.MergeFrom(Labelled(workload, all));
    const bool passed = workload.verdict() == "passed";
    failed += workload.causes().empty() ? 0 : 1;
    undecided += workload.causes().empty() && !passed ? 1 : 0;
    qualified += passed && workload.headline() != "no bugs" ? 1 : 0;
  }
  all.mutable_rules()->Add(unused.begin(), unused.end());
  reports::AddUp(all);
  std::set<std::string> bugs;
  for (const reports::CauseReport& cause : all.causes()) bugs.insert(cause.id());
  const std::string total = Plural(workloads.size(), "workload");
  std::string headline = absl::StrCat("no bugs in ", total);
  all.set_verdict("passed");
  if (failed > 0) {
    all.set_verdict("failed");
    headline = absl::StrCat(Plural(bugs.size(), "bug"), " in ", failed, " of ", total);
    if (undecided > 0) absl::StrAppend(&headline, "; ", undecided, " without a verdict");
  } else if (undecided > 0) {
    all.set_verdict(all.inconclusive().empty() ? "undecided" : "inconclusive");
    headline = absl::StrCat(all.verdict(), " in ", undecided, " of ", total);
  } else if (qualified > 0) {
    absl::StrAppend(&headline, "; ", qualified, " with remarks");
  }
  all.mutable_campaign()->set_sampled_runs(sampled);
  all.mutable_campaign()->set_planned_runs(planned);
  if (planned > 0) absl::StrAppend(&headline, "; ", SampleText(all.campaign()));
  all.set_headline(headline);
  CountRules(all);
  return all;
}

int ExitCodeOf(const std::vector<Result>& workloads) {
  const auto any = [&](const auto& predicate) { return absl::c_any_of(workloads, predicate); };
  if (any([](const Result& one) { return !one.causes().empty() && !one.campaign().interrupted(); }))
    return base::kExitFailed;
  if (any([](const Result& one) { return one.verdict().empty(); })) return base::kExitUsage;
  if (any([](const Result& one) { return one.verdict() != "passed"; }))
    return base::kExitIncomplete;
  return base::kExitOk;
}

std::string WorkloadHeading(const std::string& name, bool is_first) {
  return absl::StrCat(is_first ? "" : "\n", "== Workload ", name, "\n");
}

std::string SummaryText(const std::vector<Result>& workloads, const Result& combined) {
  int width = 0;
  for (const Result& one : workloads) width = std::max<int>(width, one.workload().size());
  std::string text = "\n== Summary\n";
  for (const Result& one : workloads)
    absl::StrAppendFormat(&text, "%-*s  %s\n", width, one.workload(), one.headline());
  Result rules;
  *rules.mutable_rules() = combined.rules();
  for (const std::string& line : reports::NoticesOf(rules)) absl::StrAppend(&text, line, "\n");
  return absl::StrCat(text, "\nverdict: ", combined.headline(), "\n");
}

}  // namespace try_
