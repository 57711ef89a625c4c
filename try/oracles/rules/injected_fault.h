// The facts about a fault of a run, which rules match and which identify a trigger.

#ifndef TRY_ORACLES_RULES_INJECTED_FAULT_H_
#define TRY_ORACLES_RULES_INJECTED_FAULT_H_

#include <string>
#include <vector>

#include "try/config/campaign.pb.h"
#include "try/faults/actions.h"
#include "try/state/subject.h"

namespace try_ {

struct InjectedFault {
  // Its trigger has a write only if the fault is about that write. A crash or a shutdown has the
  // last write before it that no built-in controller has made.
  Fault fault;
  std::string holder = {};  // The action that has held up the controller for an early step.
  // The name of the last workload step that precedes it or that it applies; see
  // config::StepNamesOf.
  std::string in_step = {};
  std::string sets = {};  // The first word that its write sets in a status: "status.phase=Copying".
  std::vector<WriteTarget> failed_writes = {};  // A fault that lasts may hit more than its trigger.
};
using InjectedFaults = std::vector<InjectedFault>;  // Of one run, in order.

// Returns whether one of `faults` fits `match`.
bool HasMatch(const config::FaultMatch& match, const InjectedFaults& faults);

// Returns a key that is equal for the faults at the same place. It has the step, because the same
// write in another step may come from other code. It omits the occurrence, which can depend on a
// race. All rejections of a write count as one, and a shutdown counts as a crash.
std::string PlaceKeyOf(const InjectedFault& injected);

}  // namespace try_

#endif  // TRY_ORACLES_RULES_INJECTED_FAULT_H_
