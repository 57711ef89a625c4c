// The user's Secrets and ConfigMaps go before the resource that needs them, as when a namespace is
// deleted.
#include "absl/algorithm/container.h"
#include "try/faults/actions.h"

namespace try_ {
namespace {

bool DeletesSampleWithInputs(const WriteRecord& write, const protocol::ClusterView& view) {
  if (write.by() != WriteRecord::USER || write.verb() != "delete" || write.step() != view.step())
    return false;
  bool is_sample = false, has_input = false;
  for (const protocol::ObjectView& object : view.objects()) {
    if (!object.is_given() || object.namespace_() != write.namespace_()) continue;
    const bool is_input = object.kind() == "Secret" || object.kind() == "ConfigMap";
    has_input |= is_input;
    is_sample |= !is_input && object.kind() == write.kind() && object.name() == write.name();
  }
  return is_sample && has_input;
}

Faults PlanDeletedInputs(const PlanInput& input) {
  Faults faults;
  for (const WriteRecord& write : input.reference.writes) {
    const auto fits = [&](const auto& view) { return DeletesSampleWithInputs(write, view); };
    if (absl::c_any_of(input.reference.observations.views(), fits))
      faults.push_back(kDeletedInputs.At(BeforeStep(write.step() + 1)));
  }
  return faults;
}

}  // namespace

const FaultAction kDeletedInputs = {
    .name = "deleted-inputs",
    .family = Family::kConcurrency,
    .description = "the user's Secrets and ConfigMaps are deleted just before $write",
    .plan = Each<PlanDeletedInputs>,
    .why_unplanned = "no step deletes a sample that has a Secret or a ConfigMap beside it",
    .is_excluded_by_focus = true,
    .fails_cluster = true,
    .removes_inputs = true,
};

}  // namespace try_
