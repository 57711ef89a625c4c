// The user edits one field of a sample, instead of applying the workload's steps. The run begins
// with the sample and edits it to the variant, or the other way round.

#include <string>

#include "absl/strings/str_cat.h"
#include "try/faults/actions.h"
#include "try/faults/edits.h"

namespace try_ {
namespace {

Faults PlanDerivedEdits(const PlanInput& input) {
  const RunRequest& request = input.reference.request;
  if (!request.faults.empty() || request.old_version) return {};
  Faults faults;
  for (const protocol::Edit& edit : EditsOfSamples(input.options.edits, input.reference)) {
    for (const bool is_reverted : {true, false}) {
      protocol::Edit& added = *faults.emplace_back(kDerivedEdit.At(AtStart())).mutable_edit();
      added = edit;
      added.set_is_reverted(is_reverted);
    }
  }
  return faults;
}

std::string DescribeDerivedEdit(const Fault& fault) {
  const protocol::Edit& edit = fault.edit();
  const std::string sample = TitleOf(SampleOf(edit));
  const bool removes = edit.value() == "null";
  if (!edit.is_reverted()) {
    return removes
               ? absl::StrCat("the user removes ", edit.field(), " from ", sample)
               : absl::StrCat("the user sets ", edit.field(), " of ", sample, " to ", edit.value());
  }
  return removes
             ? absl::StrCat(sample, " is created without ", edit.field(), ", and the user adds it")
             : absl::StrCat(sample, " is created with ", edit.field(), ": ", edit.value(),
                            ", and the user takes that back");
}

}  // namespace

const FaultAction kDerivedEdit = {
    .name = "derived-edit",
    .family = Family::kInputs,
    .describe = DescribeDerivedEdit,
    .plan = Each<PlanDerivedEdits>,
    .why_unplanned = "no sample has a field to vary that an earlier workload lacks",
    .is_excluded_by_focus = true,
    .turns = 16,
    .distorts_state = true,
};

}  // namespace try_
