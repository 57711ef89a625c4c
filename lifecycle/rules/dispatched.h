// Decides whether a claim may already have created its Job.
//
// The dispatch mark is written before the create and the Job's UID after it, so either one means
// that a Job may have existed. For a mutating claim, a missing Job then means an unknown outcome.

#ifndef LIFECYCLE_RULES_DISPATCHED_H_
#define LIFECYCLE_RULES_DISPATCHED_H_

namespace lifecycle::rules {

struct DispatchMarks {
  bool dispatch_started = false;
  bool job_uid_recorded = false;
};

constexpr bool MayHaveDispatched(const DispatchMarks& marks) {
  return marks.dispatch_started || marks.job_uid_recorded;
}

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_DISPATCHED_H_
