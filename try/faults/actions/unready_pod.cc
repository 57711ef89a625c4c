// The readiness probes of running Pods fail while a step runs.
#include "absl/strings/str_cat.h"
#include "try/faults/actions.h"
#include "try/faults/pods.h"

namespace try_ {
namespace {

constexpr uint32_t kUnreadySeconds = 120;

// A fault without a Pod hits all Pods, and one without a duration lasts until they are replaced.
Faults PlanUnreadyPods(const PlanInput& input) {
  const std::vector<protocol::Converged>& points = input.reference.converged;
  Faults faults;
  for (size_t i = 0; i + 1 < points.size(); ++i) {
    const protocol::Converged &before = points[i], &after = points[i + 1];
    if (after.running_pods().empty() || input.options.client_steps.contains(before.step()))
      continue;
    input.snapshots.Get(before.snapshot());  // Records the generated names.
    const Fault all = kUnreadyPod.At(BeforeStep(after.step()));
    Faults choices =
        ForVictims(all, Victims::kEachRole, before.running_pods(), input.options, input.snapshots);
    if (choices.empty()) continue;
    if (before.running_pods_size() > 1) choices.push_back(all);
    const bool stops_pod = EditStopsPod(before, input.reference);
    if (stops_pod || input.options.thorough)
      faults.insert(faults.end(), choices.begin(), choices.end());
    if (!input.options.thorough) choices = {stops_pod ? choices.front() : choices.back()};
    for (const Fault& fault : choices) faults.emplace_back(fault).set_seconds(kUnreadySeconds);
  }
  return faults;
}

std::string DescribeUnreadyPod(const Fault& fault) {
  return absl::StrCat(fault.pod().empty() ? "all Pods are" : "Pod $pod is",
                      " unready from the start $stage, ",
                      fault.seconds() == 0 ? "until replaced" : "for $duration");
}

}  // namespace

const FaultAction kUnreadyPod = {
    .name = "unready-pod",
    .family = Family::kPods,
    .describe = DescribeUnreadyPod,
    .aftermath = "after Pods were unready",
    .plan = PlanUnreadyPods,
    .why_unplanned = "no long-running Pod runs before and after a step",
    .omission = OmittedVictims,
    .lasts = true,
    .is_excluded_by_focus = true,
    .fails_cluster = true,
    .fails_probes = true,
};

}  // namespace try_
