#include "try/search/variant_runner.h"

namespace try_ {

RunRequest VariantRunner::WithEdit(RunRequest request) const {
  request.faults.insert(request.faults.begin(), edit_);
  return request;
}

const RunRecord& VariantRunner::WithoutEdit(const RunRecord& run) {
  const auto [known, is_new] = copies_.try_emplace(run.request, run);
  RunRecord& copy = known->second;
  if (is_new) {
    copy.request.faults.erase(copy.request.faults.begin());
    copy.injections.erase(copy.injections.begin());
  }
  return copy;
}

void VariantRunner::Prefetch(const RunRequest& request, uint32_t priority) {
  runner_.Prefetch(WithEdit(request), priority);
}

const RunRecord* VariantRunner::Run(const RunRequest& request) {
  const RunRecord* run = runner_.Run(WithEdit(request));
  return run == nullptr ? nullptr : &WithoutEdit(*run);
}

PlannerOptions OptionsOfVariant(PlannerOptions options) {
  options.workload = {"the edit"};
  options.client_steps.clear();
  options.edits.clear();
  options.upgrade = false;
  return options;
}

}  // namespace try_
