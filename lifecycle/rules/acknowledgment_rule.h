// Decides whether a user's acknowledgment settles a migration's unresolved run.
//
// The controller evaluates acknowledgments between operations, oldest first, unless the migration
// is suspended. It skips those that are being deleted or are already marked Consumed or Stale; both
// marks are final. The first candidate settles the run and the others wait for the next pass.
//
// See: process-acknowledgments.

#ifndef LIFECYCLE_RULES_ACKNOWLEDGMENT_RULE_H_
#define LIFECYCLE_RULES_ACKNOWLEDGMENT_RULE_H_

namespace lifecycle::rules {

struct AcknowledgmentFacts {
  bool unresolved_run = false;
  bool stamped = false;  // Admission set acknowledgedBy, acknowledgedAt and the request UID.
  bool names_operation = false;        // Matches unresolvedRun.operationID.
  bool resolved_run_names_it = false;  // resolvedRun.acknowledgmentRef refers to it.
};

enum class AcknowledgmentAction { kCandidate, kMarkConsumed, kMarkStale };

// Returns kCandidate if the acknowledgment can settle the run, kMarkConsumed if it already did, and
// kMarkStale otherwise.
constexpr AcknowledgmentAction EvaluateAcknowledgment(const AcknowledgmentFacts& facts) {
  if (facts.unresolved_run && facts.stamped && facts.names_operation) {
    return AcknowledgmentAction::kCandidate;
  }
  return facts.resolved_run_names_it ? AcknowledgmentAction::kMarkConsumed
                                     : AcknowledgmentAction::kMarkStale;
}

// The result of an uncached re-read of the candidate, compared with the listed version.
struct CandidateFacts {
  bool gone = false;
  bool uid_equal = false;
  bool spec_equal = false;
  bool deleting = false;
  bool evaluated = false;  // Already marked Consumed or Stale.
};

// Returns true if the candidate is unchanged and may settle the run in this pass.
constexpr bool CandidateSettles(const CandidateFacts& facts) {
  return !facts.gone && facts.uid_equal && facts.spec_equal && !facts.deleting && !facts.evaluated;
}

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_ACKNOWLEDGMENT_RULE_H_
