#include "try/search/first_step.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "try/config/campaign.h"

namespace try_ {

void FirstStep::Offer(const RunRequest& request, const RunRecord& record) {
  const bool is_fault_over = !request.has_fault() || record.fault_fired;
  const bool ends_before_steps = record.end == RunRecord::End::kConverged &&
                                 record.converged.size() == 1 && record.converged[0].step() == 0 &&
                                 !record.observations.has_blocked_step();
  if (request.may_be_cut() && is_fault_over && ends_before_steps) records_.emplace(request, record);
}

std::optional<RunRecord> FirstStep::Find(const RunRequest& request,
                                         const config::Campaign& campaign) const {
  const auto found = records_.find(request);
  if (found == records_.end()) return std::nullopt;
  RunRecord record = found->second;
  record.was_cut = !config::ChangesOf(campaign).empty();
  return record;
}

std::string InstallationOf(config::Campaign campaign) {
  campaign.clear_name();
  campaign.clear_steps();
  return campaign.ShortDebugString();
}

std::string BeginningOf(const protocol::Opened& opened, const RunRecord& measured,
                        const std::string& known_commits) {
  STOPGAP_CHECK(measured.end == RunRecord::End::kConverged, "the run has not converged");
  // The steps decide which expectations apply at the first point, and which objects are the user's.
  std::string views;
  for (const protocol::ClusterView& view : measured.observations.views()) {
    if (view.step() == 0) views += view.ShortDebugString();
  }
  const int64_t wait_ms = measured.longest_wait_ms.empty() ? 0 : measured.longest_wait_ms[0];
  return absl::StrCat(opened.snapshot(), "\n", absl::StrJoin(opened.webhooks(), " "), "\n", wait_ms,
                      "\n", absl::StrJoin(measured.locks, " "), "\n", known_commits, "\n", views);
}

}  // namespace try_
