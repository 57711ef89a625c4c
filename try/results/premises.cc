#include "try/results/premises.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "reports/result.h"
#include "try/oracles/reference/problem.h"

namespace try_ {

void AddPremises(const SearchView& search, reports::Result& result) {
  reports::CampaignReport& campaign = *result.mutable_campaign();
  const auto add = [&](const RunRecord& run) {
    for (const protocol::Premise& premise : run.observations.premises()) {
      reports::Premise& added = *campaign.add_premises();
      added.set_invariant(premise.invariant());
      added.set_subject(premise.subject());
      added.set_has_existed(premise.has_existed());
    }
    FoldPremises(campaign);
  };
  add(*search.reference.run);
  for (const RunResult& run : search.exploration.results) {
    add(*run.run);
  }
}

void FoldPremises(reports::CampaignReport& campaign) {
  std::vector<reports::Premise> folded;
  for (const reports::Premise& premise : campaign.premises()) {
    const auto known = std::ranges::find_if(folded, [&](const reports::Premise& one) {
      return one.invariant() == premise.invariant() && one.subject() == premise.subject();
    });
    if (known == folded.end()) {
      folded.push_back(premise);
    } else if (premise.has_existed()) {
      known->set_has_existed(true);
    }
  }
  campaign.mutable_premises()->Assign(folded.begin(), folded.end());
}

std::vector<std::string> VacuousInvariantsIn(const reports::CampaignReport& campaign,
                                             const std::string& runs) {
  constexpr size_t kQuotedBytesMax = 120;
  std::map<std::string, std::vector<std::string>> absent;  // By invariant.
  for (const reports::Premise& premise : campaign.premises()) {
    if (premise.has_existed()) continue;
    std::vector<std::string>& subjects = absent[premise.invariant()];
    // A key precedes those within it, which then add nothing.
    const auto contains_it = [&](const std::string& outer) {
      return premise.subject().starts_with(outer + ".") ||
             premise.subject().starts_with(outer + "[");
    };
    if (std::ranges::none_of(subjects, contains_it)) subjects.push_back(premise.subject());
  }
  std::vector<std::string> lines;
  lines.reserve(absent.size());
  for (const auto& [invariant, subjects] : absent) {
    lines.push_back(absl::StrCat("vacuous: no ", absl::StrJoin(subjects, " and no "),
                                 " existed in ", runs, " for the invariant ",
                                 OneLine(invariant, kQuotedBytesMax)));
  }
  return lines;
}

std::string NameVacuousInvariants(reports::Result& result) {
  FoldPremises(*result.mutable_campaign());
  const std::vector<std::string> lines = VacuousInvariantsIn(result.campaign(), "any run");
  if (lines.empty()) return "";
  for (const std::string& line : lines) result.add_notes(line);
  absl::StrAppend(result.mutable_headline(), "; ",
                  reports::Plural(lines.size(), "vacuous invariant"));
  return absl::StrJoin(lines, "\n") + "\n";
}

}  // namespace try_
