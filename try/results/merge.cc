#include "try/results/merge.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "reports/render/colour.h"
#include "reports/render/json.h"
#include "reports/render/outputs.h"
#include "reports/render/schedule_directory.h"
#include "reports/render/terminal.h"
#include "reports/result.h"
#include "try/results/evidence.h"
#include "try/results/result.h"
#include "try/results/shard.h"
#include "try/sandbox/fault.h"

namespace try_ {
namespace {

using reports::CauseReport;
using Findings = google::protobuf::RepeatedPtrField<CauseReport>;
using Texts = google::protobuf::RepeatedPtrField<std::string>;
using Shards = std::vector<ShardFile>;

const reports::CampaignShard& ShardOf(const ShardFile& file) {
  return file.result.campaign().shard();
}

std::string ShardPrefix(const ShardFile& file) {
  return absl::StrCat("shard ", ShardOf(file).number(), "/", ShardOf(file).count(), ": ");
}

void AddLine(const std::string& line, Texts& lines) {
  if (!absl::c_linear_search(lines, line)) *lines.Add() = line;
}

absl::Status CheckShards(const Shards& shards) {
  constexpr uint32_t kCountMax = 1000;
  const reports::CampaignShard& first = ShardOf(shards[0]);
  std::set<uint32_t> numbers;
  for (const ShardFile& file : shards) {
    const reports::CampaignShard& shard = ShardOf(file);
    if (shard.number() < 1 || shard.number() > shard.count() || shard.count() > kCountMax)
      return base::UsageError(file.name, ": was not written by `try --shard`");
    const auto differs = [&](const std::string& what) {
      return base::UsageError(file.name, ": differs from ", shards[0].name, " in its ", what,
                              "; run all shards with the same inputs");
    };
    if (shard.count() != first.count()) return differs("shard count");
    if (shard.inputs_size() != first.inputs_size()) return differs("Stopgap binary");
    for (int at = 0; at < first.inputs_size(); ++at) {
      if (shard.inputs(at).digest() != first.inputs(at).digest())
        return differs(first.inputs(at).name());
    }
    if (shard.interrupted()) return base::UsageError(file.name, ": was interrupted; run it again");
    if (!numbers.insert(shard.number()).second)
      return base::UsageError(file.name, ": duplicate shard ", shard.number());
  }
  std::vector<std::string> missing;
  for (uint32_t number = 1; number <= first.count(); ++number) {
    if (!numbers.contains(number)) missing.push_back(absl::StrCat(number, "/", first.count()));
  }
  if (missing.empty()) return absl::OkStatus();
  return base::UsageError("missing shards: ", absl::StrJoin(missing, ", "));
}

std::set<std::string> RootKeys(const CauseReport& finding) {
  std::set<std::string> keys;
  for (const auto& root : finding.shard().roots()) keys.insert(root.key());
  return keys;
}

bool IsSimpler(const CauseReport& a, const CauseReport& b) {
  return absl::c_lexicographical_compare(a.shard().complexity(), b.shard().complexity());
}

// Adds the schedules of `other` to those that show `finding`.
void Absorb(const CauseReport& other, CauseReport& finding) {
  Texts triggers = finding.other_triggers();
  triggers.MergeFrom(other.other_triggers());
  if (other.injected_faults_size() == 1 && other.seen_in(0) != finding.seen_in(0))
    *triggers.Add() = other.injected_faults(0);
  for (const std::string& history : other.seen_in()) AddLine(history, *finding.mutable_seen_in());
  finding.clear_other_triggers();
  for (const std::string& trigger : triggers) {
    if (!trigger.starts_with(kCombinedPrefix)) AddLine(trigger, *finding.mutable_other_triggers());
  }
  const auto combined =
      std::count_if(finding.seen_in().begin() + 1, finding.seen_in().end(),
                    [](const std::string& text) { return absl::StrContains(text, "; then "); });
  if (combined > 0) {
    finding.add_other_triggers(
        absl::StrCat(kCombinedPrefix, " (", reports::Plural(combined, "schedule"), ")"));
  }
}

// Groups findings as GroupByCause groups runs: roots that no smaller finding has form a new
// finding.
void Regroup(Findings& findings) {
  std::vector<CauseReport> all(findings.begin(), findings.end()), groups;
  absl::c_stable_sort(all, IsSimpler);
  absl::c_stable_sort(all, [](const CauseReport& a, const CauseReport& b) {
    return a.shard().roots_size() < b.shard().roots_size();
  });
  for (CauseReport& finding : all) {
    const std::set<std::string> keys = RootKeys(finding);
    auto& roots = *finding.mutable_shard()->mutable_roots();
    for (CauseReport& group : groups) {
      const std::set<std::string> known = RootKeys(group);
      if (!absl::c_includes(keys, known)) continue;
      Absorb(finding, group);
      roots.erase(std::remove_if(roots.begin(), roots.end(),
                                 [&](const auto& root) { return known.contains(root.key()); }),
                  roots.end());
    }
    if (roots.empty()) continue;
    finding.set_title(roots[0].title());
    finding.set_id(roots[0].id());
    finding.set_property(roots[0].property());
    finding.set_expected(roots[0].expected());
    groups.push_back(std::move(finding));
  }
  absl::c_stable_sort(groups, IsSimpler);
  findings.Clear();
  for (CauseReport& group : groups) {
    group.set_number(static_cast<uint32_t>(findings.size() + 1));
    findings.Add(std::move(group));
  }
}

void MergeFindings(const Shards& shards, reports::Result& merged) {
  std::set<std::string> confirmed;
  for (const ShardFile& file : shards) {
    merged.mutable_causes()->MergeFrom(file.result.causes());
    merged.mutable_warnings()->MergeFrom(file.result.warnings());
    for (const CauseReport& bug : file.result.causes()) confirmed.merge(RootKeys(bug));
  }
  for (const ShardFile& file : shards) {
    for (const CauseReport& flaky : file.result.flaky()) {
      if (!absl::c_includes(confirmed, RootKeys(flaky))) *merged.add_flaky() = flaky;
    }
  }
  for (Findings* list :
       {merged.mutable_causes(), merged.mutable_warnings(), merged.mutable_flaky()})
    Regroup(*list);
  for (const CauseReport& flaky : merged.flaky())
    merged.add_incomplete(absl::StrCat(kFlakyPrefix, flaky.title()));
}

// Requires the merged findings. A check that several shards have passes only if it does in all.
void MergeChecks(const Shards& shards, reports::Result& merged) {
  std::map<std::string, reports::Check*> by_name;
  for (const ShardFile& file : shards) {
    for (const reports::Check& check : file.result.checks()) {
      if (check.name() == kOtherShardsCheck) continue;
      reports::Check*& known = by_name[check.name()];
      if (known == nullptr) known = merged.add_checks();
      if (known->name().empty() || known->status() == "passed") *known = check;
    }
  }
  for (reports::Check& check : *merged.mutable_checks()) {
    check.clear_cause();
    check.clear_warning();
    for (const CauseReport& bug : merged.causes()) {
      if (absl::c_linear_search(bug.seen_in(), check.name())) check.add_cause(bug.number());
    }
    for (const CauseReport& warning : merged.warnings()) {
      if (absl::c_linear_search(warning.seen_in(), check.name()))
        check.add_warning(warning.number());
    }
    if (!check.cause().empty()) check.set_status("failed");
  }
}

// Lists the first faults that no shard took. They depend on a race, as a single campaign's
// reference run does, so the result is complete if the whole plan of one shard was taken.
void CheckCoverage(const Shards& shards, reports::Result& merged) {
  std::set<std::string> taken, missed;
  for (const ShardFile& file : shards)
    taken.insert(ShardOf(file).taken().begin(), ShardOf(file).taken().end());
  bool is_covered = false;
  for (const ShardFile& file : shards) {
    bool is_whole = true;
    for (const std::string& label : ShardOf(file).left()) {
      if (taken.contains(label)) continue;
      is_whole = false;
      missed.insert(label);
    }
    is_covered = is_covered || is_whole;
  }
  for (const std::string& label : missed) {
    AddLine(label, *merged.mutable_campaign()->mutable_untested());
    reports::Check& check = *merged.add_checks();
    check.set_group("controller");
    check.set_name(label);
    check.set_status(is_covered ? "skipped" : "incomplete");
    check.set_message("the reference run of the responsible shard lacks this write");
  }
  if (is_covered) return;
  merged.add_incomplete(
      "the shards' reference runs differ, and none was tested completely; run the shards again, or "
      "use fewer");
}

void MergeCounts(const Shards& shards, reports::Result& merged) {
  std::map<std::string, uint64_t> faults, figures;
  for (const ShardFile& file : shards) {
    for (const reports::Figure& one : file.result.campaign().faults())
      faults[one.name()] += one.value();
    for (const reports::Figure& one : file.result.figures()) figures[one.name()] += one.value();
  }
  const auto add = [&](const char* name, const char* plural) {
    const uint64_t count = faults[name] + faults[plural];
    if (count == 0) return;
    reports::Figure& figure = *merged.mutable_campaign()->add_faults();
    figure.set_name(count == 1 ? name : plural);
    figure.set_value(count);
  };
  for (const FaultDefinition& one : FaultDefinitions()) add(one.name, one.plural);
  add("upgrade", "upgrades");
  reports::AddFigure("shards", shards.size(), merged);
  reports::AddFigure("writes", merged.campaign().writes_size(), merged);
  for (const char* name : {"runs", "executions"}) reports::AddFigure(name, figures[name], merged);
}

void MergeLines(const Shards& shards, reports::Result& merged) {
  std::set<std::pair<std::string, std::string>> masked;
  reports::CampaignReport& campaign = *merged.mutable_campaign();
  for (const ShardFile& file : shards) {
    const reports::Result& part = file.result;
    for (const std::string& line : ShardOf(file).incomplete())
      merged.add_incomplete(ShardPrefix(file) + line);
    for (const std::string& line : part.inconclusive())
      AddLine(line, *merged.mutable_inconclusive());
    for (const std::string& line : part.notes()) {
      // A count applies to one shard.
      const bool counts = absl::StrContains(line, "reached the allowed outcome");
      AddLine(counts ? ShardPrefix(file) + line : line, *merged.mutable_notes());
    }
    for (const std::string& line : part.campaign().untested())
      AddLine(line, *campaign.mutable_untested());
    for (const std::string& line : part.campaign().limits())
      AddLine(line, *campaign.mutable_limits());
    for (const reports::KnownReport& known : part.known()) {
      const auto same = absl::c_find_if(*merged.mutable_known(),
                                        [&](const auto& one) { return one.id() == known.id(); });
      if (same == merged.mutable_known()->end()) {
        *merged.add_known() = known;
      } else {
        same->set_schedules(same->schedules() + known.schedules());
      }
    }
    for (const reports::MaskedField& field : part.masked_fields()) {
      if (masked.emplace(field.object(), field.field()).second) *merged.add_masked_fields() = field;
    }
  }
}

void SetMergedVerdict(reports::Result& merged) {
  const auto set = [&](const char* verdict, const std::string& headline) {
    merged.set_verdict(verdict);
    merged.set_headline(headline);
  };
  if (!merged.causes().empty()) {
    set("failed", reports::Plural(merged.causes_size(), "bug"));
  } else if (!merged.inconclusive().empty()) {
    set("inconclusive", "inconclusive; in the reference run, " + merged.inconclusive(0));
  } else if (!merged.incomplete().empty()) {
    set("undecided", merged.incomplete(0));
  } else {
    set("passed", merged.known().empty() ? "no bugs" : "no new bugs");
  }
  if (!merged.known().empty()) {
    absl::StrAppend(merged.mutable_headline(), "; ",
                    reports::Plural(merged.known_size(), "known finding"));
  }
  QualifyHeadline(merged);
  for (const std::string& limit : merged.campaign().limits())
    absl::StrAppend(merged.mutable_headline(), "; ", limit);
}

// Rejects the findings that the merge would drop, or save outside its directory.
absl::Status CheckFindings(ShardFile& file) {
  for (const CauseReport* finding : FindingsOf(file.result)) {
    const auto is_path = [](const auto& one) { return absl::StrContains(one.suffix(), '/'); };
    if (finding->shard().roots().empty() || finding->seen_in().empty() ||
        absl::c_any_of(finding->files(), is_path)) {
      return base::UsageError(file.name, ": has a malformed finding");
    }
  }
  return absl::OkStatus();
}

void SaveMergedSchedules(const std::string& parent, reports::Result& merged) {
  reports::ScheduleDirectory directory(parent);
  for (const auto& [prefix, list] :
       {std::pair("", merged.mutable_causes()), std::pair("warning-", merged.mutable_warnings()),
        std::pair("flaky-", merged.mutable_flaky())}) {
    for (CauseReport& finding : *list) {
      const bool on_host = finding.replay().ends_with(" --allow-host-network");
      finding.clear_saved_file();
      finding.clear_replay();
      finding.set_schedule_file(
          finding.schedule().empty()
              ? ""
              : directory.Save(absl::StrCat(prefix, finding.number(), ".schedule"),
                               finding.schedule()));
      if (finding.schedule_file().empty()) continue;
      finding.set_replay(base::ReplayCommand(finding.schedule_file()) +
                         (on_host ? " --allow-host-network" : ""));
    }
  }
}

absl::StatusOr<reports::Result> ReadTryResult(const std::string& file) {
  ASSIGN_OR_RETURN(const std::string json, base::ReadFile(file));
  absl::StatusOr<reports::Result> result = reports::ParseResult(json);
  if (result.ok()) return result;
  return base::UsageError(file,
                          ": expected the output of `try --json`: ", result.status().message());
}

}  // namespace

absl::StatusOr<reports::Result> MergeShards(std::vector<ShardFile> shards) {
  RETURN_IF_ERROR(CheckShards(shards));
  for (ShardFile& file : shards) RETURN_IF_ERROR(CheckFindings(file));
  absl::c_sort(shards, [](const ShardFile& a, const ShardFile& b) {
    return ShardOf(a).number() < ShardOf(b).number();
  });
  const reports::Result& first = shards[0].result;
  reports::Result merged = reports::NewResult(first.command());
  merged.set_revision(first.revision());
  reports::CampaignReport& campaign = *merged.mutable_campaign() = first.campaign();
  campaign.clear_shard();
  campaign.clear_faults();
  MergeLines(shards, merged);
  MergeFindings(shards, merged);
  MergeChecks(shards, merged);
  CheckCoverage(shards, merged);
  MergeCounts(shards, merged);
  SetMergedVerdict(merged);
  return merged;
}

int ReportMerged(const std::string& schedule_dir, reports::Result& merged) {
  SaveMergedSchedules(schedule_dir, merged);
  SaveEvidence(merged);
  reports::Print(reports::RenderTerminal(merged));
  reports::PrintAnnotations(merged);
  if (merged.verdict() == "passed") return base::kExitOk;
  return merged.verdict() == "failed" ? base::kExitFailed : base::kExitIncomplete;
}

bool IsTryResult(const std::string& file) {
  const absl::StatusOr<reports::Result> result = ReadTryResult(file);
  return result.ok() && result->command() == "stopgap try";
}

absl::StatusOr<int> RunTryMerge(const reports::MergeOptions& options) {
  RETURN_IF_ERROR(reports::CheckOutputs(options.outputs, options.files));
  RETURN_IF_ERROR(base::CheckWritableDirectory(options.schedule_dir));
  Shards shards;
  for (const std::string& file : options.files) {
    ASSIGN_OR_RETURN(reports::Result result, ReadTryResult(file));
    shards.push_back({file, std::move(result)});
  }
  ASSIGN_OR_RETURN(reports::Result merged, MergeShards(std::move(shards)));
  const int code = ReportMerged(options.schedule_dir, merged);
  return base::FinalExitCode(code, reports::WriteOutputs(options.outputs, merged));
}

}  // namespace try_
