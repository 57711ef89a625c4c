// Makes the messages Fault and WriteTarget of sandbox.proto usable as values. The actions of faults
// are in try/faults/.

#ifndef TRY_SANDBOX_FAULT_H_
#define TRY_SANDBOX_FAULT_H_

#include <compare>
#include <string>
#include <vector>

#include "try/sandbox/sandbox.pb.h"

namespace try_ {

namespace protocol {

// These compare field by field, in the order of the declaration. An absent message equals an empty
// one, and WriteTarget.title does not count.
std::strong_ordering operator<=>(const Fault& a, const Fault& b);
std::strong_ordering operator<=>(const WriteTarget& a, const WriteTarget& b);
inline bool operator==(const Fault& a, const Fault& b) { return std::is_eq(a <=> b); }
inline bool operator==(const WriteTarget& a, const WriteTarget& b) { return std::is_eq(a <=> b); }

}  // namespace protocol

using protocol::Fault;
using protocol::Trigger;
using protocol::WriteTarget;
using Faults = std::vector<Fault>;

// The group of a write that is a call to the application.
inline constexpr char kCallGroup[] = "application";

// These return a trigger for each Trigger::Moment. `step` counts the applied workload steps.
Trigger AtStart();
Trigger AtRestart(int64_t step = 0);
Trigger WhileHeldUp(int64_t step);
Trigger BeforeWrite(const WriteTarget& write);
Trigger AfterWrite(const WriteTarget& write);
Trigger WhileIdle(int64_t step);
Trigger BeforeStep(int64_t step);
Trigger AfterConvergence(int64_t step);

// Returns whether the fault before this one in a list provides its moment.
bool IsDependent(const Fault& fault);

// Returns the number of workload steps that precede the fault's trigger.
int32_t StepOf(const Fault& fault);

// Returns the kind in the fault's `group_kind`: "StatefulSet" for "apps/StatefulSet".
std::string TargetKindOf(const Fault& fault);

}  // namespace try_

#endif  // TRY_SANDBOX_FAULT_H_
