// The facts about a fault of a history that rules can match (config::FaultMatch).

#ifndef TRY_ORACLES_INJECTED_FAULT_H_
#define TRY_ORACLES_INJECTED_FAULT_H_

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "try/config/campaign.pb.h"
#include "try/sandbox/fault.h"
#include "try/state/subject.h"

namespace try_ {

struct InjectedFault {
  // Where in its run the fault occurs.
  enum class Point : uint8_t {
    kUnspecific,  // Such as a race or a delayed watch.
    kWrite,
    kStart,  // A crash before the first write.
    kIdle,   // A crash at a convergence point.
  };
  Fault::Kind kind = Fault::Kind::kNone;  // kNone is a crash.
  bool is_upgrade = false;                // The crash is that of the old version.
  Point point = Point::kUnspecific;
  // The written object, or the kind whose reads or watches are affected.
  std::optional<Subject> object = {};
  int64_t step = 0;          // The workload steps that precede it, or that it is part of.
  std::string in_step = {};  // The name of the last of them; see config::StepNamesOf.
  uint32_t code = 0;         // As in Fault.

  // These are set only at Point::kWrite. All but `sets` are as in WriteTarget.
  protocol::WriteRecord::Writer by = protocol::WriteRecord::CONTROLLER;
  std::string verb = {};
  std::string subresource = {};
  uint32_t occurrence = 0;
  std::string sets = {};  // The first word that it sets in a status: "status.phase=Copying".

  friend auto operator<=>(const InjectedFault&, const InjectedFault&) = default;
};
using InjectedFaults = std::vector<InjectedFault>;  // Of one history, in order.

// Returns whether one of `faults` fits `match`, and those right after it fit its `then`.
bool HasMatch(const config::FaultMatch& match, const InjectedFaults& faults);

// Returns the reason why no fault can fit `match`, if its keys exclude each other.
std::optional<std::string> ContradictionIn(const config::FaultMatch& match);

// Returns the match for the faults that count as the same trigger. It has the step, because the
// same write in another step may come from other code. It omits the occurrence, which can depend on
// a race. All rejections of a write count as one, and a shutdown counts as a crash.
config::FaultMatch MatchFor(const InjectedFault& fault);

}  // namespace try_

#endif  // TRY_ORACLES_INJECTED_FAULT_H_
