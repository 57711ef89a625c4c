#include "lifecycle/rules/may_still_write.h"

#include <algorithm>
#include <set>

namespace lifecycle::rules {
namespace {

// Falls back to the deadline when no executor was seen to terminate.
ExecutorStep ByClock(const ExecutorFacts& facts) {
  return {facts.over_by_clock ? ExecutorResponse::kNo : ExecutorResponse::kYes, "", ""};
}

ExecutorStep ByPods(const ExecutorFacts& facts, const std::string& name, const std::string& uid) {
  switch (facts.pods) {
    case PodsRead::kNotAsked:
      return {ExecutorResponse::kListPods, name, uid};
    case PodsRead::kFailed:
    case PodsRead::kSomeNotStopped:
      return {ExecutorResponse::kYes, "", ""};
    case PodsRead::kAllStopped:
      return ByClock(facts);
    case PodsRead::kAllEnded:
      break;
  }
  return {ExecutorResponse::kNo, "", ""};
}

ExecutorStep ByJob(const ExecutorFacts& facts, const ExistingJob& job, const std::string& name) {
  // The deadline matters because a Job that is suspended or has a lost Pod never finishes.
  if (!job.terminal && !facts.over_by_clock) return {ExecutorResponse::kYes, "", ""};
  return ByPods(facts, name, job.uid);
}

ExecutorStep ByReading(const ExecutorFacts& facts, const std::string& name,
                       const std::string& uid) {
  switch (facts.job_read) {
    case JobRead::kNotAsked:
      return {ExecutorResponse::kReadJob, name, ""};
    case JobRead::kFailed:
      return {ExecutorResponse::kYes, "", ""};
    case JobRead::kNotFound:
      if (!uid.empty()) return ByPods(facts, name, uid);
      return ByClock(facts);
    case JobRead::kFound:
      break;
  }
  if (uid.empty() || facts.read.uid == uid) return ByJob(facts, facts.read, name);
  // Another Job has the name. Ours may have left Pods, and the new Job may be a copy that runs the
  // same SQL until the same deadline.
  const ExecutorStep left = ByPods(facts, name, uid);
  return left.response == ExecutorResponse::kNo ? ByClock(facts) : left;
}

}  // namespace

ExecutorStep MayStillWrite(const ExecutorFacts& facts) {
  std::string name = facts.name;
  std::string uid = facts.uid;
  if (uid.empty() && facts.in_hand) {
    name = facts.in_hand->name;
    uid = facts.in_hand->uid;
  }
  if (name.empty() && uid.empty()) return {ExecutorResponse::kNo, "", ""};
  if (facts.in_hand && facts.in_hand->uid == uid) return ByJob(facts, *facts.in_hand, name);
  return ByReading(facts, name, uid);
}

ApplyPodStep ApplyPodMayRun(const ObservedApplyFacts& facts) {
  if (!facts.uid_known) {
    // No Pod can be attributed; without a retirement only observeAfter protects.
    if (facts.retirement_names_job) return {ApplyPodResult::kYes, ApplyPodEffect::kAdoptOrGiveUp};
    return {ApplyPodResult::kNo, ApplyPodEffect::kNone};
  }
  switch (facts.pods) {
    case PodsRead::kNotAsked:
      return {ApplyPodResult::kListPods, ApplyPodEffect::kNone};
    case PodsRead::kFailed:
      return {ApplyPodResult::kError, ApplyPodEffect::kNone};
    case PodsRead::kSomeNotStopped:
      return {ApplyPodResult::kYes, ApplyPodEffect::kMergeEvidence};
    case PodsRead::kAllStopped:
    case PodsRead::kAllEnded:
      break;
  }
  if (facts.retirement_names_job) return {ApplyPodResult::kYes, ApplyPodEffect::kCleanUp};
  return {ApplyPodResult::kNo, ApplyPodEffect::kMergeEvidence};
}

PodEvidence MergePodEvidence(const PodEvidence& stored, const std::vector<std::string>& seen_uids,
                             int64_t seen_count) {
  std::set<std::string> all(stored.uids.begin(), stored.uids.end());
  all.insert(seen_uids.begin(), seen_uids.end());
  PodEvidence merged;
  merged.count = std::max({stored.count, seen_count, static_cast<int64_t>(all.size())});
  for (const std::string& uid : all) {
    if (merged.uids.size() < kPodEvidenceMax) merged.uids.push_back(uid);
  }
  merged.outcome_unknown = stored.outcome_unknown || merged.count > 1;
  return merged;
}

}  // namespace lifecycle::rules
