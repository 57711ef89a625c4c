// Relates the differences of a history to its fault of the cluster. It drops none; the
// rules decide what its qualifiers mean.
// See: "Recovery" in docs/internals/try-oracles.md
#ifndef TRY_ORACLES_CHECKS_REPAIR_H_
#define TRY_ORACLES_CHECKS_REPAIR_H_

#include <optional>
#include <vector>

#include "try/oracles/checks/pod_history.h"
#include "try/oracles/trace.h"

namespace try_ {

// Returns the writes that are the fault itself, or Kubernetes' own reaction to it.
std::vector<const WriteRecord*> EffectsOfFault(const PodHistory& run);

// Returns whether a converged stage follows the deletion of the last sample.
bool IsCleanup(const Stage& stage);

// One stage of a history, and the same step of a run without faults.
class Repair {
 public:
  // `usual` is the reference run. All arguments must outlive this object.
  Repair(const PodHistory& run, const PodHistory& usual, const Stage& expected, const Stage& stage);

  // Returns a kRepeated for finished work that a successor does again. The effects oracle counts by
  // name, and so misses that.
  Differences RepeatedBySuccessors() const;

  // Adds a kDeleted for a replacement that is deleted while the failed victim is kept. The effects
  // oracle then sees no established Pod go, and takes the replacement for a temporary object.
  void AddDeletedReplacements(Differences& differences) const;

  // Qualifies the differences of the effects oracle.
  void QualifyEffects(Differences& differences) const;

  // Qualifies the missing and extra objects and entries of a converged stage.
  void QualifyExistence(Differences& differences) const;

 private:
  void QualifyEffect(Difference& one) const;
  std::optional<Qualifier> OfDeletion(const Difference& one) const;
  std::optional<Qualifier> OfStoppedPods(const Life& example) const;
  std::optional<Qualifier> OfReplacedValue(const Difference& one) const;
  std::optional<Qualifier> OfRepeatedWork(const Difference& one) const;
  std::optional<Qualifier> OfExtraObject(const Difference& one) const;
  std::optional<Qualifier> OfExtraEntry(const Difference& one) const;
  void NameReplacement(Difference& one) const;
  bool DeletesBystander(const Difference& one) const;
  bool HasOtherCopy(const Subject& claim) const;
  bool IsDoneBySuccessor(const Difference& one) const;
  bool IsHit(const Life& life) const;
  bool IsDeletedInStage(const Life& life) const;
  bool IsStoppedWhileStarting(const Life& pod) const;
  bool IsUpToDateReplacement(const Life& pod) const;
  bool GoesWithHitOwner(const Life& life) const;
  bool RunsPods(const Subject& family) const;
  bool VictimsKeepData() const;

  const PodHistory& run_;
  const PodHistory& usual_;
  const Stage& expected_;
  const Stage& stage_;
};

}  // namespace try_

#endif  // TRY_ORACLES_CHECKS_REPAIR_H_
