// Limits the runs that the oracles execute to judge a difference, so that a campaign keeps to its
// estimate. See: docs/try/project.md#unconfirmed-differences

#ifndef TRY_SEARCH_JUDGING_RUNNER_H_
#define TRY_SEARCH_JUDGING_RUNNER_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <utility>

#include "try/sandbox/runner.h"

namespace try_ {

// A refused run looks like an interrupted one to the oracles. Requests are counted here and not in
// the pool, so that the result does not depend on the runs that other workers have prefetched.
class JudgingRunner final : public Runner {
 public:
  enum class Refusal : uint8_t { kTooManyRuns, kOutOfTime };

  struct Hooks {
    std::function<bool()> is_out_of_time;
    std::function<void()> before_new_run;
  };

  // `runner` must outlive this object. There is no limit before the first call of Allow.
  JudgingRunner(Runner& runner, Hooks hooks) : runner_(runner), hooks_(std::move(hooks)) {}

  // From now on, admits this many requests that are neither planned nor have been admitted before.
  void Allow(uint32_t runs) { runs_left_ = runs; }
  uint32_t runs_left() const { return runs_left_.value_or(0); }

  // Marks a run that the estimate already includes.
  void AddPlanned(const RunRequest& request) { planned_.insert(request); }

  // Returns why a run has been refused since the last call, if one was.
  std::optional<Refusal> TakeRefusal() { return std::exchange(refusal_, std::nullopt); }

  void Prefetch(const RunRequest& request, uint32_t priority) override;
  const RunRecord* Run(const RunRequest& request) override;

 private:
  bool Admit(const RunRequest& request);

  Runner& runner_;
  const Hooks hooks_;
  std::set<RunRequest> planned_, admitted_, executed_;
  std::optional<uint32_t> runs_left_;
  std::optional<Refusal> refusal_;
};

}  // namespace try_

#endif  // TRY_SEARCH_JUDGING_RUNNER_H_
