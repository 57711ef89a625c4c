#include "lifecycle/dispatch/pod_trouble.h"

#include "absl/strings/str_cat.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/names.h"
#include "lifecycle/dispatch/evidence.h"

namespace lifecycle::dispatch {
namespace {

PodTrouble TroubleOf(const PodEvidence& evidence, const PodTrouble& shown) {
  if (evidence.problem == EvidenceProblem::kIntent)
    return {kPodRefused, "a Pod of the Job does not match the claim's admission snapshot"};
  if (!evidence.lost_node.empty()) {
    return {kNodeNotReady, absl::StrCat("the node ", evidence.lost_node,
                                        " of the Job's Pod is not ready; the Pod may still run")};
  }
  if (!evidence.why_not_started.empty())
    return {kPodNotStarted, absl::StrCat("the Pod cannot start: ", evidence.why_not_started)};
  // At the Job's deadline, Kubernetes removes the Pod or its explanation.
  if (shown.reason == kPodNotStarted && !evidence.has_started) return shown;
  return {.reason = shown.reason};
}

std::optional<PodTrouble> UnlessShown(PodTrouble trouble, const PodTrouble& shown) {
  if (Shortened(trouble.message) == shown.message) return std::nullopt;
  return trouble;
}

}  // namespace

PodTrouble ShownPodTrouble(const Conditions& conditions) {
  for (const api::Condition& condition : conditions) {
    const std::string& reason = condition.reason();
    const bool is_trouble = reason == kJobRejected || reason == kPodRefused ||
                            reason == kPodNotStarted || reason == kNodeNotReady;
    if (is_trouble && condition.status() == api::condition_status::kTrue)
      return {reason, condition.message()};
  }
  return {};
}

std::optional<PodTrouble> RejectionToShow(const absl::Status& refusal,
                                          const Conditions& conditions) {
  const std::string message =
      absl::StrCat("the API server has rejected the Job: ", api::ApiErrorOf(refusal)->message);
  return UnlessShown({kJobRejected, message}, ShownPodTrouble(conditions));
}

std::optional<PodTrouble> PodTroubleToShow(api::Client& client, const api::ActiveOperation& claim,
                                           const api::Job& job, const Conditions& conditions) {
  const absl::StatusOr<PodEvidence> evidence = CollectPodEvidence(
      client, {job.metadata().namespace_(), job.metadata().name(), job.metadata().uid()},
      claim.admission_snapshot(), &job.spec().template_());
  if (!evidence.ok()) return std::nullopt;
  const PodTrouble shown = ShownPodTrouble(conditions);
  return UnlessShown(TroubleOf(*evidence, shown), shown);
}

}  // namespace lifecycle::dispatch
