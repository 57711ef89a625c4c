// Chooses the difference of a run that gives its finding the title: the one that matters most
// to the user, which need not be the one that comes first.

#ifndef TRY_SEARCH_HARM_H_
#define TRY_SEARCH_HARM_H_

#include <cstddef>
#include <cstdint>

#include "try/oracles/difference.h"
#include "try/sandbox/run.h"

namespace try_ {

// The gravest first.
enum class Harm : uint8_t {
  kFailedVerification,  // The application's data is damaged, as a client has seen.
  kIrreversible,        // A deletion, a repeated effect, an outage or a violated invariant.
  kStuck,               // The controller or a deletion does not proceed, or Pods do not recover.
  kExpectedExistence,   // An object or entry that an unmet `expect` names is missing or extra.
  kExtraResource,       // A surplus custom resource.
  kExistence,           // Any other missing or extra object or entry.
  kReplacedValue,       // A generated one.
  kUnmetEvidence,  // Success is lost in a recovery, or in a value that an unmet `expect` names.
  kExternalState,
  kOther,
  // The next five are in a status.
  kUnmetCondition,  // In a condition that states success, or that an unmet `expect` names.
  kUnmetStatus,     // In anything else that an unmet `expect` names.
  kUnmetEarlier,    // In what `expect` names, before a later step such as a recreation heals it.
  kOwnStatus,       // Of a custom resource.
  kOtherStatus,
  kIncidental,  // See IsIncidental.
};

struct Lead {
  size_t index = 0;  // Of the difference.
  Harm harm = Harm::kOtherStatus;
};

// Returns whether a difference is in a ControllerRevision or a timestamp. Those only record what
// has happened to something else.
bool IsIncidental(const Difference& difference);

// Returns the gravest error, or the first of equal ones. Warnings do no harm, so without an error
// it is the first difference that is not incidental. `differences` are those of `run`, in the
// order of Verdict.
Lead LeadOf(const RunRecord& run, const Differences& differences);

// Returns a text that is equal for differences with the same check, kind and field.
std::string HarmKeyOf(const Difference& difference);

// Returns whether an error is a failed recovery, in a condition that states success, or in what an
// unmet `expect` names.
bool LosesSuccess(const RunRecord& run, const Differences& differences);

}  // namespace try_

#endif  // TRY_SEARCH_HARM_H_
