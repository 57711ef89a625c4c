#include "try/config/workloads.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/command.h"
#include "base/status_macros.h"
#include "try/config/generate.h"

namespace try_::config {
namespace {

// Returns the campaigns that the workload at `path` stands for.
absl::StatusOr<std::vector<Campaign>> Expand(const File& file, const std::string& path,
                                             Campaign workload) {
  if (!workload.has_sample()) {
    const char* key = workload.has_scale()            ? "scale"
                      : workload.has_toggle()         ? "toggle"
                      : workload.has_version()        ? "version"
                      : workload.generate_size() != 0 ? "generate"
                                                      : nullptr;
    if (key != nullptr) return file.Error(KeyPath(path, key), "needs the key sample");
    return std::vector{workload};
  }
  if (!workload.steps().empty())
    return file.Error(KeyPath(path, "steps"), "a sample generates its steps; use apply instead");
  ASSIGN_OR_RETURN(const std::vector<Generated> all, GenerateSteps(file, path, workload));
  workload.add_apply(workload.sample());
  workload.clear_sample();
  workload.clear_generate();
  workload.clear_scale();
  workload.clear_toggle();
  workload.clear_version();
  std::vector<Campaign> campaigns;
  for (const Generated& generated : all) {
    Campaign& campaign = campaigns.emplace_back(workload);
    campaign.set_name(absl::StrCat(workload.name(), "-", generated.shape));
    campaign.mutable_steps()->Assign(generated.steps.begin(), generated.steps.end());
  }
  return campaigns;
}

}  // namespace

absl::StatusOr<std::vector<Workload>> WorkloadsOf(const File& file, const Campaign& flags) {
  Campaign shared = file.campaign;
  google::protobuf::RepeatedPtrField<Campaign> entries;
  entries.Swap(shared.mutable_workloads());
  if (entries.empty()) entries.Add();
  std::vector<Workload> all;
  for (const Campaign& entry : entries) {
    const std::string key = entry.has_name() ? entry.name() : "";
    const std::string path = key.empty() ? "" : KeyPath("workloads", key);
    Campaign merged = shared;
    merged.MergeFrom(entry);
    ASSIGN_OR_RETURN(std::vector<Campaign> campaigns, Expand(file, path, std::move(merged)));
    for (Campaign& campaign : campaigns) {
      const std::string& name = campaign.name();
      if (absl::c_any_of(all, [&](const Workload& other) { return other.campaign.name() == name; }))
        return file.Error(path, "there is already a workload named " + name + "; rename one");
      campaign.MergeFrom(flags);
      all.push_back({key, std::move(campaign)});
    }
  }
  return all;
}

absl::Status Select(const std::vector<std::string>& names, std::vector<Workload>& workloads) {
  const auto selects = [](const std::string& name, const Workload& one) {
    return name == one.campaign.name() || name == one.entry;
  };
  std::vector<std::string> known;
  for (const Workload& one : workloads) known.push_back(one.campaign.name());
  for (const std::string& name : names) {
    if (absl::c_none_of(workloads, [&](const Workload& one) { return selects(name, one); }))
      return base::UsageError("--workload ", name, ": the workloads are ",
                              absl::StrJoin(known, ", "));
  }
  std::erase_if(workloads, [&](const Workload& one) {
    return !names.empty() &&
           absl::c_none_of(names, [&](const std::string& name) { return selects(name, one); });
  });
  return absl::OkStatus();
}

}  // namespace try_::config
