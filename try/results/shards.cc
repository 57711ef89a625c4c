#include "try/results/shards.h"

#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "reports/render/colour.h"
#include "reports/render/json.h"
#include "reports/render/outputs.h"
#include "reports/result.h"
#include "try/config/yaml.h"
#include "try/results/merge.h"

namespace try_ {
namespace {

Yaml ReadJsonFile(const std::string& file) {
  return Yaml::parse(base::ReadFile(file).value_or(""), nullptr, /*allow_exceptions=*/false);
}

std::vector<std::string> KeysOf(const Yaml& object) {
  std::vector<std::string> keys;
  for (const auto& [key, value] : object.items()) keys.push_back(key);
  return keys;
}

// Returns the merged result of each workload, without an exit code.
absl::StatusOr<std::vector<WorkloadResult>> MergeWorkloads(const std::vector<std::string>& files) {
  std::vector<std::string> names;
  std::map<std::string, std::vector<ShardFile>> shards;
  for (const std::string& file : files) {
    const Yaml workloads = At(ReadJsonFile(file), {"workloads"});
    if (!workloads.is_object() || workloads.empty())
      return base::UsageError(file, ": expected a shard of several workloads, like ", files[0]);
    if (names.empty()) names = KeysOf(workloads);
    if (names != KeysOf(workloads))
      return base::UsageError(file, ": differs from ", files[0], " in its workloads");
    for (const auto& [name, value] : workloads.items()) {
      const std::string place = absl::StrCat(file, ": workload ", name);
      if (value.is_string()) return base::UsageError(place, ": ", value.get<std::string>());
      absl::StatusOr<reports::Result> result = reports::ParseResult(CompactJson(value));
      if (!result.ok()) return base::UsageError(place, ": ", result.status().message());
      shards[name].push_back({place, *std::move(result)});
    }
  }
  std::vector<WorkloadResult> merged;
  for (const std::string& name : names) {
    merged.push_back({.name = name});
    ASSIGN_OR_RETURN(merged.back().result, MergeShards(std::move(shards[name])));
  }
  return merged;
}

void AddUpKnown(const std::vector<WorkloadResult>& workloads, reports::Result& all) {
  std::map<std::string, reports::KnownReport> by_id;
  for (const WorkloadResult& workload : workloads) {
    for (const reports::KnownReport& known : workload.result.known()) {
      const auto [at, is_new] = by_id.emplace(known.id(), known);
      if (!is_new) at->second.set_schedules(at->second.schedules() + known.schedules());
    }
  }
  for (const auto& [id, known] : by_id) *all.add_known() = known;
  CountKnownInHeadline(all);
}

}  // namespace

std::string WorkloadShardFile(const std::string& directory, const std::string& workload) {
  return absl::StrCat(directory, "/shard-", workload, ".json");
}

std::string JoinWorkloadShards(const std::string& directory,
                               const std::vector<WorkloadResult>& workloads) {
  Yaml all;
  for (const WorkloadResult& workload : workloads) {
    Yaml result = ReadJsonFile(WorkloadShardFile(directory, workload.name));
    all["workloads"][workload.name] =
        result.is_object() ? std::move(result) : Yaml(workload.result.headline());
  }
  return CompactJson(all) + "\n";
}

bool IsProjectShard(const std::string& file) {
  return At(ReadJsonFile(file), {"workloads"}).is_object();
}

absl::StatusOr<int> RunProjectMerge(const reports::MergeOptions& options) {
  RETURN_IF_ERROR(reports::CheckOutputs(options.outputs, options.files));
  RETURN_IF_ERROR(base::CheckWritableDirectory(options.schedule_dir));
  ASSIGN_OR_RETURN(std::vector<WorkloadResult> workloads, MergeWorkloads(options.files));
  for (WorkloadResult& workload : workloads) {
    reports::Print(WorkloadHeading(workload.name, &workload == &workloads[0]));
    workload.exit_code = ReportMerged(options.schedule_dir, workload.result);
  }
  reports::Result all = CombineWorkloads(workloads);
  AddUpKnown(workloads, all);
  reports::Print(SummaryText(workloads, all));
  return base::FinalExitCode(CombinedExitCode(workloads),
                             reports::WriteOutputs(options.outputs, all));
}

}  // namespace try_
