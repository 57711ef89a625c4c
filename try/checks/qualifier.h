// The facts that an oracle can establish about a difference, and that a rule matches with `when`.
// Rules, the schema of stopgap.yaml and its reference all take their names from here.

#ifndef TRY_CHECKS_QUALIFIER_H_
#define TRY_CHECKS_QUALIFIER_H_

#include <cstdint>

#include "absl/types/span.h"

namespace try_ {

enum class Qualifier : uint8_t {
  // From the comparison with the reference run.
  kVaries,
  kLongerRun,
  kOtherPath,
  kAfterRestart,
  kNeverRepaired,
  kCleanedUp,
  kUnfinished,
  kDuplicate,
  kStartedPods,
  kEstablished,
  kEarlyDeletion,
  kStateless,
  kResurrected,
  kHeartbeat,
  kFalseCondition,
  kRevision,
  kCumulative,
  kTotal,
  kReordered,
  kFailover,
  kMoved,
  // From the comparison of an edit with a direct creation.
  kIgnoredEdit,
  kImmutable,
  // From the requirements after a fault of Pods or nodes.
  kByFault,
  kUndoneStep,
  kBuiltInRollout,
  kStillWanted,
  kNamesPod,
  kKeptData,
  kChangedSetting,
  kNoCopy,
  kReportedFailure,
  kNewStatus,
};

struct QualifierDefinition {
  Qualifier qualifier;
  const char* name;     // The value of config::Match::when.
  const char* meaning;  // For docs/try/reference.md.
};

absl::Span<const QualifierDefinition> AllQualifiers();
const char* NameOf(Qualifier qualifier);

}  // namespace try_

#endif  // TRY_CHECKS_QUALIFIER_H_
