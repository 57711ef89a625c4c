#include "lifecycle/dispatch/lingering_pods.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace lifecycle::dispatch {
namespace {

bool ReportsLingeringPod(const Conditions& conditions) {
  return std::any_of(conditions.begin(), conditions.end(), [](const api::Condition& condition) {
    return condition.reason() == kPodNotStopped;
  });
}

}  // namespace

std::optional<std::string> LingeringPodsToShow(api::Client& client, const JobIdentity& job,
                                               bool overdue, const Conditions& conditions) {
  const bool shown = ReportsLingeringPod(conditions);
  if (!overdue) return shown ? std::optional<std::string>("") : std::nullopt;
  const auto pods = PodsOf(client, job);
  if (!pods.ok()) return std::nullopt;
  const auto stays =
      std::find_if(pods->begin(), pods->end(), [](const auto& pod) { return !HasStopped(*pod); });
  if ((stays != pods->end()) == shown) return std::nullopt;
  if (shown) return "";
  return absl::StrCat("the Pod ", (*stays)->metadata().name(),
                      " has not stopped after its deadline; if its node is permanently lost, "
                      "force-delete the Pod");
}

}  // namespace lifecycle::dispatch
