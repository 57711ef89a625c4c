#include "try/search/judging_runner.h"

namespace try_ {

bool JudgingRunner::Admit(const RunRequest& request) {
  if (!runs_left_ || executed_.contains(request)) return true;
  if (hooks_.is_out_of_time()) {
    refusal_ = Refusal::kOutOfTime;
    return false;
  }
  if (!planned_.contains(request) && !admitted_.contains(request)) {
    if (*runs_left_ == 0) {
      refusal_ = Refusal::kTooManyRuns;
      return false;
    }
    --*runs_left_;
    admitted_.insert(request);
  }
  hooks_.before_new_run();
  return true;
}

void JudgingRunner::Prefetch(const RunRequest& request, uint32_t priority) {
  if (Admit(request)) runner_.Prefetch(request, priority);
}

const RunRecord* JudgingRunner::Run(const RunRequest& request) {
  if (!Admit(request)) return nullptr;
  executed_.insert(request);
  return runner_.Run(request);
}

}  // namespace try_
