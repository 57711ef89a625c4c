// Lists the faults of a run as facts, for rules.

#ifndef TRY_SEARCH_INJECTED_H_
#define TRY_SEARCH_INJECTED_H_

#include <string>
#include <vector>

#include "try/oracles/rules/injected_fault.h"
#include "try/state/snapshot.h"

namespace try_ {

// Returns the faults of `run`. `targets` are the TargetsOf `reference`, and `step_names` are from
// config::StepNamesOf.
InjectedFaults InjectedFaultsOf(const RunRecord& run, const RunRecord& reference,
                                const std::vector<WriteTarget>& targets,
                                const std::vector<std::string>& step_names,
                                SnapshotStore& snapshots);

}  // namespace try_

#endif  // TRY_SEARCH_INJECTED_H_
