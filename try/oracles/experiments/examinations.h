// Keeps the results of the experiments on the reference run's steps, and limits their number.

#ifndef TRY_ORACLES_EXPERIMENTS_EXAMINATIONS_H_
#define TRY_ORACLES_EXPERIMENTS_EXAMINATIONS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "try/oracles/experiments/leftovers.h"
#include "try/oracles/experiments/permitted.h"
#include "try/oracles/experiments/steps.h"

namespace try_ {

class Examinations {
 public:
  // The arguments must outlive this object.
  Examinations(const RunRecord& reference, EditOptions options, Runner& runner,
               SnapshotStore& snapshots);

  // Lets each kind of experiment examine only `steps_max` steps. The findings also excuse
  // differences, so one in a later step lifts the limit; `unlimited` then executes the runs.
  void Limit(size_t steps_max, Runner& unlimited);
  size_t steps_max() const { return usual_.steps_max; }

  // These return findings that cover at least the steps up to `step`. They may execute runs.
  const StepFindings& Steps(int64_t step = 0);
  const DeletionFindings& Deletions(int64_t step = 0);

  // Why steps could not be judged, as far as they have been examined.
  std::vector<std::string> notes() const;
  std::vector<int64_t> uncompared_steps() const;

 private:
  struct Examination {
    Alternatives alternatives;
    size_t steps_max = SIZE_MAX;
    std::optional<StepFindings> steps = {};
    std::optional<DeletionFindings> deletions = {};
  };

  const StepFindings& StepsIn(Examination& one);
  const DeletionFindings& DeletionsIn(Examination& one);

  const RunRecord& reference_;
  const EditOptions options_;
  SnapshotStore& snapshots_;
  Examination usual_;
  std::optional<Examination> unlimited_;  // Set by Limit.
};

}  // namespace try_

#endif  // TRY_ORACLES_EXPERIMENTS_EXAMINATIONS_H_
