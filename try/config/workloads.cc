#include "try/config/workloads.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_join.h"
#include "base/command.h"

namespace try_::config {

std::vector<Workload> WorkloadsOf(const File& file, const Campaign& flags) {
  Campaign shared = file.campaign;
  google::protobuf::RepeatedPtrField<Campaign> entries;
  entries.Swap(shared.mutable_workloads());
  if (entries.empty()) entries.Add();
  std::vector<Workload> all;
  for (const Campaign& entry : entries) {
    Campaign merged = shared;
    merged.MergeFrom(entry);
    merged.MergeFrom(flags);
    all.push_back({entry.has_name() ? entry.name() : "", std::move(merged)});
  }
  return all;
}

absl::Status Select(const std::vector<std::string>& names, std::vector<Workload>& workloads) {
  std::vector<std::string> known;
  for (const Workload& one : workloads) known.push_back(one.campaign.name());
  for (const std::string& name : names) {
    if (!absl::c_linear_search(known, name))
      return base::UsageError("--workload ", name, ": the workloads are ",
                              absl::StrJoin(known, ", "));
  }
  std::erase_if(workloads, [&](const Workload& one) {
    return !names.empty() && !absl::c_linear_search(names, one.campaign.name());
  });
  return absl::OkStatus();
}

}  // namespace try_::config
