#include "lifecycle/dispatch/lingering_pods.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace lifecycle::dispatch {
namespace {

// Returns the message that reports a lingering Pod, or an empty string.
std::string ShownMessage(const Conditions& conditions) {
  for (const api::Condition& condition : conditions) {
    if (condition.reason() == kPodNotStopped) return condition.message();
  }
  return "";
}

}  // namespace

std::optional<std::string> LingeringPodsToShow(api::Client& client, const JobIdentity& job,
                                               bool overdue, const Conditions& conditions) {
  const std::string shown = ShownMessage(conditions);
  if (!overdue) return shown.empty() ? std::nullopt : std::optional<std::string>("");
  const auto pods = PodsOf(client, job);
  if (!pods.ok()) return std::nullopt;
  const auto stays =
      std::find_if(pods->begin(), pods->end(), [](const auto& pod) { return !HasStopped(*pod); });
  std::string message;
  if (stays != pods->end()) {
    message = absl::StrCat("the Pod ", (*stays)->metadata().name(),
                           " has not stopped after its deadline; if its node is permanently lost, "
                           "force-delete the Pod");
  }
  // The named Pod may have stopped while another one of the Job stays.
  if (message == shown) return std::nullopt;
  return message;
}

}  // namespace lifecycle::dispatch
