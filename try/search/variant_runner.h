// Presents the runs that begin with one derived edit as those of an ordinary workload with one
// step, so that the planner and the oracles need not know of variants.

#ifndef TRY_SEARCH_VARIANT_RUNNER_H_
#define TRY_SEARCH_VARIANT_RUNNER_H_

#include <map>
#include <utility>

#include "try/faults/planning.h"
#include "try/sandbox/runner.h"

namespace try_ {

class VariantRunner final : public Runner {
 public:
  // `runner` must outlive this object.
  VariantRunner(Runner& runner, Fault edit) : runner_(runner), edit_(std::move(edit)) {}

  void Prefetch(const RunRequest& request, uint32_t priority) override;
  const RunRecord* Run(const RunRequest& request) override;

  RunRequest WithEdit(RunRequest request) const;

  // Returns a copy of a run that begins with the edit. It lives as long as this object.
  const RunRecord& WithoutEdit(const RunRecord& run);

 private:
  Runner& runner_;
  const Fault edit_;
  std::map<RunRequest, RunRecord> copies_;
};

// Returns the options for planning the faults of a variant.
PlannerOptions OptionsOfVariant(PlannerOptions options);

}  // namespace try_

#endif  // TRY_SEARCH_VARIANT_RUNNER_H_
