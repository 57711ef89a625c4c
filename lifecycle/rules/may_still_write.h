// Decides whether a dispatched Apply may still write to the database.
//
// The controller checks this before releasing a realm, and assumes "yes" unless it can prove
// otherwise. A missing Job is not proof, because its Pods may still run. Neither is a Failed or
// deleted Pod, because its process can survive on a lost node. If the executor was not seen to
// terminate, only the run's deadline proves that it stopped.
//
// These functions do no I/O. When a result requests a read, the caller performs it, updates the
// facts and calls again.
//
// See: leave-a-migration-run-unresolved, delete-a-migration, watch-the-applys-pods.

#ifndef LIFECYCLE_RULES_MAY_STILL_WRITE_H_
#define LIFECYCLE_RULES_MAY_STILL_WRITE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace lifecycle::rules {

// An Apply with an active claim -------------------------------------------------------------------

struct ExistingJob {
  std::string uid = "";
  std::string name = "";
  bool terminal = false;  // Condition Complete or Failed is True.
};

// The result of reading the Job by the claim's Job name.
enum class JobRead { kNotAsked, kFailed, kNotFound, kFound };

// The result of listing the Pods owned by a Job name and UID.
enum class PodsRead {
  kNotAsked,
  kFailed,
  kSomeNotStopped,  // A Pod that is neither Succeeded nor Failed.
  kAllStopped,      // No Pods, or all stopped but an executor was not seen to terminate.
  kAllEnded,        // At least one Pod exists, and each was refused or its executor terminated.
};

struct ExecutorFacts {
  std::string name = "";  // The claim's Job name; may be empty.
  std::string uid = "";   // The recorded UID; may be empty.
  std::optional<ExistingJob> in_hand = std::nullopt;
  JobRead job_read = JobRead::kNotAsked;
  ExistingJob read = {};  // Set if job_read is kFound.
  PodsRead pods = PodsRead::kNotAsked;
  // True if the run's deadline and grace period have passed, or nothing was dispatched. This also
  // covers a create that is stored late.
  bool over_by_clock = false;
};

enum class ExecutorResponse { kYes, kNo, kReadJob, kListPods };

struct ExecutorStep {
  ExecutorResponse response = ExecutorResponse::kYes;
  // The Job to read (kReadJob), or the owner of the Pods to list (kListPods).
  std::string name = "";
  std::string uid = "";
  friend bool operator==(const ExecutorStep&, const ExecutorStep&) = default;
};

// Returns kYes, kNo or the next read to perform. `facts.in_hand` is a Job that the caller has
// already read, if any.
ExecutorStep MayStillWrite(const ExecutorFacts& facts);

// An Apply recorded in a pending observation ------------------------------------------------------

struct ObservedApplyFacts {
  bool retirement_names_job = false;  // pendingBindingRetirement names the Apply's Job.
  bool uid_known = false;
  PodsRead pods = PodsRead::kNotAsked;  // Used only if uid_known.
};

enum class ApplyPodResult { kYes, kNo, kError, kListPods };

// An additional action for the caller.
enum class ApplyPodEffect {
  kNone,
  kMergeEvidence,  // Add the listed Pods to the pending observation.
  kAdoptOrGiveUp,  // Find the retired Job's UID, or stop waiting (finish-the-retired-job).
  kCleanUp,        // Clean up the retired Job; all its Pods have stopped.
};

struct ApplyPodStep {
  ApplyPodResult response = ApplyPodResult::kYes;
  ApplyPodEffect effect = ApplyPodEffect::kNone;
  friend bool operator==(const ApplyPodStep&, const ApplyPodStep&) = default;
};

// Returns whether a Pod of the Apply may still be running. On kListPods, list the Pods and call
// again with `facts.pods` set. Returns kError if that list failed. Never returns kNo while
// `facts.retirement_names_job` is set.
ApplyPodStep ApplyPodMayRun(const ObservedApplyFacts& facts);

// Pod evidence ------------------------------------------------------------------------------------

inline constexpr size_t kPodEvidenceMax = 8;

struct PodEvidence {
  std::vector<std::string> uids = {};  // Sorted, distinct, at most kPodEvidenceMax.
  int64_t count = 0;
  bool outcome_unknown = false;
  friend bool operator==(const PodEvidence&, const PodEvidence&) = default;
};

// Returns `stored` merged with a new observation of `seen_count` Pods, whose known UIDs are
// `seen_uids`. The count never decreases. More than one Pod makes the outcome permanently unknown.
PodEvidence MergePodEvidence(const PodEvidence& stored, const std::vector<std::string>& seen_uids,
                             int64_t seen_count);

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_MAY_STILL_WRITE_H_
