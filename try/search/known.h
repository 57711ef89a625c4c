// Recognizes the failing histories that a user has accepted.
//
// Causes are too coarse for this, because two bugs with one symptom form one cause. So each history
// is matched by itself: all its symptoms must be accepted, together with the fault that caused
// them. See: docs/try/project.md#known-findings

#ifndef TRY_SEARCH_KNOWN_H_
#define TRY_SEARCH_KNOWN_H_

#include <set>
#include <string>
#include <vector>

#include "try/oracles/snapshot.h"
#include "try/search/cause.h"

namespace try_ {

struct KnownFinding {
  std::string id;
  std::set<std::string> symptoms = {};  // As from SymptomsOf.
  std::set<std::string> faults = {};    // As from TriggerOf, or kAnyFault.
};
using KnownFindings = std::vector<KnownFinding>;

inline constexpr char kAnyFault[] = "any";

// Returns a name such as "extra-job-1f0c2a9b", which depends only on the cause's first root.
std::string IdOf(const Cause& cause);

// Returns a line for each error, without generated names, numbers and consequences such as the Pods
// of a missing StatefulSet. Unlike for Roots, the status of a custom resource is no consequence.
std::set<std::string> SymptomsOf(const Differences& differences);

// Returns the last crash of a history and the faults after it, without details that depend on a
// race. A crash is named after the last write that is not by a built-in controller. The text starts
// with "WORKLOAD: " if an error first appears after a step. It is empty if there is no fault. A
// status update is followed by " [phase NAME]" if the object then has a phase.
std::string TriggerOf(const RunResult& result, const std::string& workload,
                      SnapshotStore& snapshots);

// Returns the indexes of the findings that account for all errors of `result`, or none. A finding
// applies if it lists the trigger or one of its faults, with or without the workload and phase.
std::set<size_t> MatchKnown(const KnownFindings& known, const RunResult& result,
                            const std::string& workload, SnapshotStore& snapshots);

// Returns the findings that `known` lacks for all results of `causes` to match, one per cause.
// Warnings and causes that also occur without faults are left out. A finding about objects that the
// controller writes in varying order lists its symptoms and faults for each of them.
KnownFindings NewFindings(KnownFindings known, const std::vector<Cause>& causes,
                          const std::vector<RunResult>& results, const std::string& workload,
                          SnapshotStore& snapshots);

}  // namespace try_

#endif  // TRY_SEARCH_KNOWN_H_
