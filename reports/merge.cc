#include "reports/merge.h"

#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/command.h"
#include "base/files.h"
#include "base/sha256.h"
#include "base/status_macros.h"
#include "reports/result.h"

namespace reports {
namespace {

using google::protobuf::RepeatedPtrField;
using Shards = std::vector<ShardFile>;

constexpr uint32_t kShardsMax = 1000;

bool IsValid(const Shard& shard) {
  return shard.number() >= 1 && shard.number() <= shard.count() && shard.count() <= kShardsMax;
}

// Keeps the first of the items with the same key, and calls `add(item, first)` for the others.
template <class Item>
void Fold(RepeatedPtrField<Item>& items, const auto& key, const auto& add) {
  RepeatedPtrField<Item> all;
  all.Swap(&items);
  std::map<std::string, Item*> firsts;
  for (Item& item : all) {
    Item*& first = firsts[key(item)];
    if (first != nullptr) {
      add(item, *first);
    } else {
      *(first = items.Add()) = std::move(item);
    }
  }
}

// Returns the name of an input that `a` has, and that `b` lacks or has with another value, or "".
std::string FirstDifference(const Shard& a, const Shard& b) {
  std::map<std::string, std::string> values;
  for (const Shard::Input& input : b.inputs()) values[input.name()] = input.value();
  for (const Shard::Input& input : a.inputs()) {
    if (!values.contains(input.name()) || values[input.name()] != input.value())
      return input.name();
  }
  return "";
}

// Returns whether `try` would drop the finding.
bool IsMalformedFinding(const CauseReport* finding) {
  return finding->shard().roots().empty() || finding->seen_in().empty();
}

// Returns whether the shard lacks a part that its verdict rests on, or has a malformed finding.
bool IsMalformed(Result& result) {
  if (result.command() == kGateCommand) return !result.has_gate() || !result.workloads().empty();
  const CampaignReport::Verdict verdict = result.campaign().verdict();
  if (verdict == CampaignReport::unspecified) return true;
  const bool has_bugs = !result.causes().empty();
  if (has_bugs != (verdict == CampaignReport::failed)) return true;
  return result.workloads().empty() && absl::c_any_of(FindingsOf(result), IsMalformedFinding);
}

absl::Status CheckShards(Shards& shards) {
  const Result& first = shards[0].result;
  std::set<uint32_t> numbers;
  for (auto& [name, result] : shards) {
    const Shard& shard = result.shard();
    if (result.verdict().empty()) return base::UsageError(name, ": ", result.headline());
    if (shard.interrupted()) return base::UsageError(name, ": was interrupted; run it again");
    if (!IsValid(shard)) return base::UsageError(name, ": was not written with --shard");
    std::string differs = FirstDifference(first.shard(), shard);
    if (differs.empty()) differs = FirstDifference(shard, first.shard());
    if (differs.empty() && result.has_gate() &&
        !absl::c_equal(shard.planned(), first.shard().planned()))
      differs = "list of scenarios";
    if (result.workloads_size() != first.workloads_size()) differs = "workloads";
    if (shard.count() != first.shard().count()) differs = "shard count";
    if (result.command() != first.command()) differs = "command";
    if (!differs.empty()) {
      return base::UsageError(name, ": differs from ", shards[0].name, " in its ", differs,
                              "; run all shards with the same inputs");
    }
    if (IsMalformed(result)) return base::UsageError(name, ": its result is malformed");
    if (!numbers.insert(shard.number()).second)
      return base::UsageError(name, ": duplicate shard ", shard.number());
  }
  std::vector<std::string> missing;
  for (uint32_t number = 1; number <= first.shard().count(); ++number) {
    if (!numbers.contains(number))
      missing.push_back(absl::StrCat(number, "/", first.shard().count()));
  }
  if (missing.empty()) return absl::OkStatus();
  return base::UsageError("missing shards: ", absl::StrJoin(missing, ", "));
}

// Puts the scenarios in the order of the plan, which is the same in all shards of the gate.
absl::Status OrderScenarios(const Shards& shards, GateReport& merged) {
  std::multimap<std::string, ScenarioReport> reports;
  for (ScenarioReport& report : *merged.mutable_scenarios()) {
    const std::string name = report.scenario();
    reports.emplace(name, std::move(report));
  }
  merged.clear_scenarios();
  for (const std::string& name : shards[0].result.shard().planned()) {
    auto report = reports.extract(name);
    if (report.empty()) return base::UsageError("there is no result for the scenario ", name);
    *merged.add_scenarios() = std::move(report.mapped());
  }
  if (reports.empty()) return absl::OkStatus();
  return base::UsageError("the shards have an extra result for the scenario ",
                          reports.begin()->first);
}

// Lists the first faults of `try` that no shard took. That happens only if their plans differ.
void AddMissedFaults(Result& merged) {
  std::set<std::string> listed(merged.shard().taken().begin(), merged.shard().taken().end());
  const size_t taken = listed.size();
  for (const std::string& label : merged.shard().planned()) {
    if (!listed.insert(label).second) continue;
    merged.mutable_campaign()->add_untested(label);
    Check& check = *merged.add_checks();
    check.set_group(kControllerGroup);
    check.set_name(label);
    check.set_status(Check::incomplete);
    check.set_message("the plan of the responsible shard lacks this run");
  }
  if (listed.size() > taken)
    merged.add_incomplete("the shards' plans differ, so some runs were executed by none");
}

// Keeps one of what several shards of `try` report. A check passes only if it does in all.
void RemoveRepetitions(Result& merged) {
  const auto drop = [](const auto&, const auto&) {};
  CampaignReport& campaign = *merged.mutable_campaign();
  for (auto* lines : {merged.mutable_inconclusive(), merged.mutable_notes(),
                      campaign.mutable_untested(), campaign.mutable_limits()}) {
    Fold(*lines, [](const std::string& line) { return line; }, drop);
  }
  Fold(
      *merged.mutable_masked_fields(),
      [](const MaskedField& one) { return one.object() + " " + one.field(); }, drop);
  Fold(
      *merged.mutable_checks(), [](const Check& check) { return check.name(); },
      [](const Check& check, Check& first) {
        if (first.status() == Check::passed) first = check;
      });
  AddUp(merged);
}

// Returns the part of a shard's result that adds to the others'. The reference run is that of the
// first shard.
Result PartOf(Result part) {
  const Shard& shard = part.shard();
  const auto erase = [](auto& list, const auto& predicate) {
    list.erase(std::remove_if(list.begin(), list.end(), predicate), list.end());
  };
  erase(*part.mutable_checks(), [](const Check& check) { return check.name() == kOnlyAShard; });
  erase(*part.mutable_incomplete(), [](const std::string& line) { return line == kOnlyAShard; });
  for (std::string& line : *part.mutable_incomplete())
    line = absl::StrCat("shard ", shard.number(), "/", shard.count(), ": ", line);
  if (shard.number() > 1 && part.has_campaign()) {
    part.mutable_campaign()->clear_writes();
    if (part.campaign().has_table_draft())
      part.mutable_campaign()->mutable_table_draft()->clear_writes();
    part.mutable_campaign()->clear_conditions();
    part.mutable_campaign()->clear_unplanned();
    part.mutable_campaign()->clear_unplanned_kinds();
    erase(*part.mutable_figures(), [](const Figure& one) { return one.name() == kWritesFigure; });
  }
  if (part.has_campaign()) part.mutable_campaign()->clear_verdict();
  part.clear_verdict();
  part.clear_headline();
  return part;
}

}  // namespace

absl::StatusOr<Shard> NewShard(const std::string& text) {
  const std::vector<std::string> parts = absl::StrSplit(text, '/');
  Shard shard;
  if (uint32_t number = 0, count = 0; parts.size() == 2 && absl::SimpleAtoi(parts[0], &number) &&
                                      absl::SimpleAtoi(parts[1], &count)) {
    shard.set_number(number);
    shard.set_count(count);
  }
  if (!IsValid(shard)) {
    return base::UsageError("--shard: expected K/N with 1 <= K <= N <= ", kShardsMax, ", got ",
                            text);
  }
  AddInput("Stopgap binary", base::Sha256Hex(base::ReadFile("/proc/self/exe").value_or("")), shard);
  return shard;
}

void AddInput(const std::string& name, const std::string& value, Shard& shard) {
  Shard::Input& input = *shard.add_inputs();
  input.set_name(name);
  input.set_value(value);
}

absl::StatusOr<Result> MergeShards(std::vector<ShardFile> shards) {
  RETURN_IF_ERROR(CheckShards(shards));
  absl::c_sort(shards, [](const ShardFile& a, const ShardFile& b) {
    return a.result.shard().number() < b.result.shard().number();
  });
  Result merged = NewResult(shards[0].result.command());
  for (int at = 0; at < shards[0].result.workloads_size(); ++at) {
    Shards parts;
    for (const auto& [name, result] : shards) {
      const Result& part = result.workloads(at);
      parts.push_back({absl::StrCat(name, ": workload ", part.workload()), part});
    }
    ASSIGN_OR_RETURN(*merged.add_workloads(), MergeShards(std::move(parts)));
  }
  if (!merged.workloads().empty()) return merged;

  for (const ShardFile& file : shards) merged.MergeFrom(PartOf(file.result));
  if (merged.has_gate()) {
    RETURN_IF_ERROR(OrderScenarios(shards, *merged.mutable_gate()));
    merged.mutable_gate()->set_whole(merged.shard().whole());
    for (const ShardFile& file : shards) {
      const CanaryReport& canary = file.result.gate().canary();
      if (!canary.caught()) *merged.mutable_gate()->mutable_canary() = canary;
    }
  } else {
    AddMissedFaults(merged);
    RemoveRepetitions(merged);
  }
  merged.clear_shard();
  return merged;
}

absl::StatusOr<Result> MergeFiles(const std::vector<std::string>& files) {
  Shards shards;
  for (const std::string& file : files) {
    ASSIGN_OR_RETURN(Result result, ReadResult(file));
    shards.push_back({file, std::move(result)});
  }
  return MergeShards(std::move(shards));
}

void AddUp(Result& result) {
  CampaignReport& campaign = *result.mutable_campaign();
  for (auto* figures :
       {result.mutable_figures(), campaign.mutable_faults(), campaign.mutable_forgiven(),
        campaign.mutable_unjudged(), campaign.mutable_call_sites(), campaign.mutable_steps(),
        campaign.mutable_fault_kinds(), campaign.mutable_derived_fields(),
        campaign.mutable_skipped_fields()}) {
    Fold(
        *figures, [](const Figure& one) { return one.name(); },
        [](const Figure& one, Figure& sum) { sum.set_value(sum.value() + one.value()); });
  }
  Fold(
      *result.mutable_rules(), [](const RuleUse& one) { return one.match(); },
      [](const RuleUse& one, RuleUse& sum) { sum.set_runs(sum.runs() + one.runs()); });
}

}  // namespace reports
