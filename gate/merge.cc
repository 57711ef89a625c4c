#include "gate/merge.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <utility>

#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "gate/finish.h"
#include "reports/gate/summarize.h"
#include "reports/render/json.h"
#include "reports/render/outputs.h"

namespace gate {
namespace {

// Reads `file` into `shards`, by shard number. Fails if it is incompatible with the others.
absl::Status AddShard(const std::string& file, std::map<uint32_t, reports::GateReport>& shards) {
  ASSIGN_OR_RETURN(reports::GateReport report, ReadCompatibleGateReport(file));
  if (!report.has_shard()) return base::UsageError(file, ": was not written by `gate --shard`");
  if (!shards.empty()) {
    const reports::GateReport& first = shards.begin()->second;
    const char* mismatch = nullptr;
    if (report.program() != first.program()) mismatch = "binary";
    if (report.options() != first.options()) mismatch = "flags";
    if (report.shard().count() != first.shard().count()) mismatch = "shard count";
    if (mismatch != nullptr)
      return base::UsageError(file, ": differs from the other shards in its ", mismatch);
  }
  const uint32_t number = report.shard().number();
  if (shards.emplace(number, std::move(report)).second) return absl::OkStatus();
  return base::UsageError(file, ": duplicate shard ", number);
}

// Combines the shards' scenarios into one report. FinishGate computes the totals.
reports::GateReport Joined(std::map<uint32_t, reports::GateReport>& shards) {
  const reports::GateReport& first = shards.begin()->second;
  const uint32_t count = first.shard().count();
  reports::GateReport all;
  all.set_quick(first.quick());
  all.set_exhaustive(first.exhaustive());
  all.set_random_pairs(first.random_pairs());
  all.set_no_journal(first.no_journal());
  all.set_options(first.options());
  all.set_whole(first.shard().whole() && shards.size() == count);
  for (uint32_t number = 1; number <= count; ++number) {
    if (shards.count(number) == 0) all.add_missing_shards(absl::StrCat(number, "/", count));
  }
  std::vector<reports::ScenarioReport> scenarios;
  for (auto& [number, shard] : shards) {
    all.set_interrupted(all.interrupted() || shard.interrupted());
    if (shard.has_canary()) *all.mutable_canary() = shard.canary();
    for (reports::ScenarioReport& scenario : *shard.mutable_scenarios()) {
      scenarios.push_back(std::move(scenario));
    }
  }
  // Restore the order of model::ScenarioNames, which `--from` needs to recognize a full run.
  std::sort(scenarios.begin(), scenarios.end(),
            [](const reports::ScenarioReport& a, const reports::ScenarioReport& b) {
              return std::filesystem::path(a.path()).filename() <
                     std::filesystem::path(b.path()).filename();
            });
  for (reports::ScenarioReport& scenario : scenarios) *all.add_scenarios() = std::move(scenario);
  return all;
}

}  // namespace

absl::StatusOr<reports::GateReport> ReadGateReport(const std::string& file) {
  ASSIGN_OR_RETURN(const std::string json, base::ReadFile(file));
  absl::StatusOr<reports::GateReport> report = reports::ParseGateReport(json);
  if (report.ok()) return report;
  return base::UsageError(file,
                          ": expected the output of `gate --json`: ", report.status().message());
}

absl::StatusOr<reports::GateReport> ReadCompatibleGateReport(const std::string& file) {
  ASSIGN_OR_RETURN(reports::GateReport report, ReadGateReport(file));
  if (reports::HasThisBuildsProperties(report)) return report;
  return base::UsageError(file, ": was written by a build that checks different properties");
}

absl::StatusOr<int> RunMerge(const reports::MergeOptions& options) {
  RETURN_IF_ERROR(reports::CheckOutputs(options.outputs, options.files));
  std::map<uint32_t, reports::GateReport> shards;
  for (const std::string& file : options.files) RETURN_IF_ERROR(AddShard(file, shards));
  const bool filtered = shards.begin()->second.shard().filtered();
  return FinishGate(
      {.schedule_dir = options.schedule_dir, .outputs = options.outputs, .filtered = filtered},
      Joined(shards));
}

}  // namespace gate
