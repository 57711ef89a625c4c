// Inspects a Job's Pods and logs to determine what ran and whether it may still be running.
//
// Pods are listed uncached and matched by owner reference (Job name and UID), never by labels. A
// result is trusted only if there is exactly one Pod and its executor terminated. All `now_ms`
// parameters are wall-clock times in Unix milliseconds.
//
// See: gather-pod-evidence, wait-for-a-pod, trust-only-ended-pods, read-the-log, parse-the-frame,
// fall-back-to-the-summary, lifecycle/api/frame.proto, lifecycle/rules/may_still_write.h,
// lifecycle/rules/frame_wait.h, lifecycle/rules/summary_rule.h.

#ifndef LIFECYCLE_DISPATCH_EVIDENCE_H_
#define LIFECYCLE_DISPATCH_EVIDENCE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/memory.h"
#include "lifecycle/api/timing.h"

namespace lifecycle::api {
class ActiveOperation;
class AdmissionSnapshot;
class Job;
class Pod;
class PodTemplateSpec;
class PendingObservation;
}  // namespace lifecycle::api

namespace lifecycle::dispatch {

// Maximum number of Pod UIDs recorded for one Job.
inline constexpr int kPodUidsMax = 8;

// Identifies a Job. An empty UID matches no Pods.
struct JobIdentity {
  std::string namespace_;
  std::string name;
  std::string uid;
};

// Returns the Pods whose only owner reference is `job`, with controller and blockOwnerDeletion set,
// sorted by UID and name. Fails if the Pods cannot be listed.
absl::StatusOr<std::vector<api::Stored<api::Pod>>> PodsOf(api::Client& client,
                                                          const JobIdentity& job);

// Returns whether the Pod's reported phase is Succeeded or Failed. On a lost node its process may
// still be running.
bool HasStopped(const api::Pod& pod);

// Returns whether the Pod of a read-only operation may still be running. A Pod not reported as
// stopped counts until it is overdue: its deadline, grace period and a reporting delay have passed
// since its start, or since its creation if it has none.
bool MayStillRead(const api::Pod& pod, const api::Timing& timing, int64_t now_ms);

// Returns whether the Job may have had Pods that its status does not count, because another client
// edited its spec. For example, suspending and resuming a Job replaces its Pod without counting it.
bool MayHaveUncountedPods(const api::Job& job);

// Returns whether a read-only Job can no longer access the database: it is finished, finishing,
// paused or overdue, and MayStillRead is false for all its Pods. Fails if the Pods cannot be
// listed.
absl::StatusOr<bool> ReadingIsOver(api::Client& client, const api::Job& job,
                                   const api::Timing& timing, int64_t now_ms);

// Returns whether to stop waiting for an unfinished Job. For a read-only claim, this requires
// ReadingIsOver. For an Apply, its deadline and grace periods must have passed. If the executor was
// seen to terminate, the Job must be overdue too. Fails if the Pods cannot be listed.
absl::StatusOr<bool> WillNotEnd(api::Client& client, const api::ActiveOperation& claim,
                                const api::Job& job, const api::Timing& timing, int64_t now_ms);

enum class EvidenceProblem {
  kNone,
  kMultiplicity,  // More than one Pod, or one whose executor was started more than once.
  kIntent,        // A Pod has no UID or does not match the admission snapshot.
};

struct PodEvidence {
  std::vector<std::string> pod_uids;  // The first kPodUidsMax, sorted.
  int64_t pod_count = 0;              // The number of Pods plus executor restarts.
  EvidenceProblem problem = EvidenceProblem::kNone;
  std::string lost_node;  // The node of the only Pod, if that has stopped reporting.
  // Set only if there is exactly one Pod and `problem` is kNone.
  std::string pod_name;
  std::string pod_uid;
  bool trusted = false;             // Its executor terminated.
  std::string termination_message;  // Only when trusted.
  std::string refusal;              // The reason why its node refused it, if it did.
  bool has_started = false;         // Its executor is running, or has terminated.
  // In the words of the kubelet or the scheduler, if they give any: why it is still pending, and
  // why it has failed.
  std::string why_not_started;
  std::string why_failed;
  bool all_stopped = true;  // Every Pod counted has stopped.

  // Returns whether there is exactly one valid Pod, and its executor terminated.
  bool ExecutorEndProven() const {
    return problem == EvidenceProblem::kNone && pod_count == 1 && trusted;
  }
};

// Lists the Pods of `job` and validates them against the claim's `snapshot` and, unless null, the
// Job's template `live`. Fails if the Pods cannot be listed.
absl::StatusOr<PodEvidence> CollectPodEvidence(api::Client& client, const JobIdentity& job,
                                               const api::AdmissionSnapshot& snapshot,
                                               const api::PodTemplateSpec* live);

// Merges `seen` into `record` and returns whether it changed. Retains the first eight UIDs of the
// sorted union and never lowers the count. A count above one permanently sets OutcomeUnknown
// (lifecycle/rules/may_still_write.h).
bool MergePodEvidence(const PodEvidence& seen, api::PendingObservation& record);

// The result of reading the executor's log (read-the-log).
struct LogReading {
  enum class State {
    kRead,
    kRetry,  // The read failed and may yet succeed; wait `retry_after_ms`.
    kLost,   // The log is unavailable; treat it as having no frame.
  };
  State state = State::kLost;
  std::string text;
  int64_t retry_after_ms = 0;
  std::string error = {};  // Why the read has failed, in the API server's words.
};
// Reads the log of the Pod in `evidence`. Returns kLost on NotFound, or once reads have failed for
// `timing.log_loss_window_ms`, as tracked in `memory`.
LogReading ReadExecutorLog(api::Client& client, api::Memory& memory, const api::Timing& timing,
                           const JobIdentity& job, const PodEvidence& evidence);

// Returns whether a PtahMigration's Apply may still write to the database. `in_hand` is the Job
// that this pass already read under the claim's name, or null. A failed read counts as true.
bool DispatchedApplyMayStillWrite(api::Client& client, absl::string_view namespace_,
                                  const api::ActiveOperation& claim, const api::Job* in_hand,
                                  int64_t now_ms);

// Returns whether `job` is finished and every executor that it ever started was seen to terminate.
// A Pod that its node refused started none. False if the Job is missing or was replaced. Fails if
// the Job or the Pods cannot be read.
absl::StatusOr<bool> ExecutorsHaveEnded(api::Client& client, const JobIdentity& job);

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_EVIDENCE_H_
