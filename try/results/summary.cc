#include "try/results/summary.h"

#include <algorithm>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/command.h"
#include "reports/render/details.h"
#include "reports/result.h"

namespace try_ {
namespace {

using google::protobuf::RepeatedPtrField;

void AddUp(RepeatedPtrField<reports::Figure>& figures) {
  RepeatedPtrField<reports::Figure> sums;
  for (const reports::Figure& figure : figures) {
    const auto sum =
        absl::c_find_if(sums, [&](const auto& one) { return one.name() == figure.name(); });
    if (sum == sums.end()) {
      *sums.Add() = figure;
    } else {
      sum->set_value(sum->value() + figure.value());
    }
  }
  figures.Swap(&sums);
}

// Returns a workload's result with its name in all texts, and numbers that follow those of `all`.
reports::Result Labelled(const WorkloadResult& workload, const reports::Result& all) {
  reports::Result result = workload.result;
  const std::string prefix = workload.name + ": ";
  if (workload.exit_code == base::kExitUsage || result.verdict().empty())
    result.add_incomplete(result.headline());
  reports::CampaignReport& campaign = *result.mutable_campaign();
  for (auto* lines :
       {result.mutable_incomplete(), result.mutable_inconclusive(), result.mutable_notes(),
        campaign.mutable_writes(), campaign.mutable_conditions(), campaign.mutable_untested()}) {
    for (std::string& line : *lines) line.insert(0, prefix);
  }
  const auto renumber = [&](RepeatedPtrField<reports::CauseReport>& causes, int earlier) {
    for (reports::CauseReport& cause : causes) {
      cause.set_number(cause.number() + earlier);
      cause.mutable_title()->insert(0, prefix);
    }
  };
  renumber(*result.mutable_causes(), all.causes_size());
  renumber(*result.mutable_warnings(), all.warnings_size());
  renumber(*result.mutable_flaky(), all.flaky_size());
  for (reports::MaskedField& masked : *result.mutable_masked_fields())
    masked.mutable_object()->insert(0, prefix);
  for (reports::Check& check : *result.mutable_checks()) {
    check.set_group(workload.name);
    for (uint32_t& number : *check.mutable_cause()) number += all.causes_size();
    for (uint32_t& number : *check.mutable_warning()) number += all.warnings_size();
    if (!check.write().empty()) check.mutable_write()->insert(0, prefix);
  }
  if (workload.exit_code == base::kExitUsage || result.verdict().empty()) {
    reports::Check& check = *result.add_checks();
    check.set_group(workload.name);
    check.set_name("the workload is tested");
    check.set_status("incomplete");
    check.set_message(result.headline());
  }
  result.clear_known();
  return result;
}

}  // namespace

int CombinedExitCode(const std::vector<WorkloadResult>& workloads) {
  for (const int code : {base::kExitFailed, base::kExitUsage, base::kExitIncomplete}) {
    if (absl::c_any_of(workloads, [&](const auto& one) { return one.exit_code == code; }))
      return code;
  }
  return base::kExitOk;
}

reports::Result CombineWorkloads(const std::vector<WorkloadResult>& workloads) {
  reports::Result all = reports::NewResult("stopgap try");
  size_t failed = 0, undecided = 0, qualified = 0;
  for (const WorkloadResult& workload : workloads) {
    all.MergeFrom(Labelled(workload, all));
    failed += workload.result.causes().empty() ? 0 : 1;
    undecided += workload.result.causes().empty() && workload.exit_code != base::kExitOk ? 1 : 0;
    qualified +=
        workload.exit_code == base::kExitOk && workload.result.headline() != "no bugs" ? 1 : 0;
  }
  AddUp(*all.mutable_figures());
  AddUp(*all.mutable_campaign()->mutable_faults());
  std::set<std::string> bugs;
  for (const reports::CauseReport& cause : all.causes()) bugs.insert(cause.id());
  const std::string total = reports::Plural(workloads.size(), "workload");
  std::string headline = absl::StrCat("no bugs in ", total);
  all.set_verdict("passed");
  if (failed > 0) {
    all.set_verdict("failed");
    headline = absl::StrCat(reports::Plural(bugs.size(), "bug"), " in ", failed, " of ", total);
    if (undecided > 0) absl::StrAppend(&headline, "; ", undecided, " without a verdict");
  } else if (undecided > 0) {
    all.set_verdict(all.inconclusive().empty() ? "undecided" : "inconclusive");
    headline = absl::StrCat(all.verdict(), " in ", undecided, " of ", total);
  } else if (qualified > 0) {
    absl::StrAppend(&headline, "; ", qualified, " with remarks");
  }
  all.set_headline(headline);
  return all;
}

void CountKnownInHeadline(reports::Result& result) {
  const size_t gone =
      absl::c_count_if(result.known(), [](const auto& one) { return one.schedules() == 0; });
  const size_t present = result.known_size() - gone;
  std::string* headline = result.mutable_headline();
  if (present > 0 && headline->starts_with("no bugs")) headline->insert(2, " new");
  if (present > 0) absl::StrAppend(headline, "; ", reports::Plural(present, "known finding"));
  if (gone > 0) absl::StrAppend(headline, "; ", reports::Plural(gone, "known finding"), " gone");
}

std::string WorkloadHeading(const std::string& name, bool is_first) {
  return absl::StrCat(is_first ? "" : "\n", "== Workload ", name, "\n");
}

std::string SummaryText(const std::vector<WorkloadResult>& workloads,
                        const reports::Result& combined) {
  int width = 0;
  for (const WorkloadResult& one : workloads) width = std::max<int>(width, one.name.size());
  std::string text = "\n== Summary\n";
  for (const WorkloadResult& one : workloads)
    absl::StrAppendFormat(&text, "%-*s  %s\n", width, one.name, one.result.headline());
  reports::Result known;
  *known.mutable_known() = combined.known();
  for (const std::string& line : reports::NoticesOf(known)) absl::StrAppend(&text, line, "\n");
  return absl::StrCat(text, "\nverdict: ", combined.headline(), "\n");
}

}  // namespace try_
