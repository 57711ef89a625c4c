// Decides how to reconcile a migration's status.unresolvedRun with its copy in an annotation.
//
// The copy survives a backup restore that drops status, so a copy without a record is normally
// restored into status. There are two exceptions: a copy of resolvedRun is left over from an
// interrupted removal, and a copy for the active claim was written just before an incomplete status
// write.
//
// See: hold-copy-and-record-together.

#ifndef LIFECYCLE_RULES_COPY_RULE_H_
#define LIFECYCLE_RULES_COPY_RULE_H_

namespace lifecycle::rules {

enum class CopyState { kAbsent, kUnreadable, kReadable };

struct CopyFacts {
  bool record_present = false;  // status.unresolvedRun is set.
  CopyState copy = CopyState::kAbsent;
  bool copy_equals_record = false;  // Used only if both exist.
  bool names_resolved_run = false;  // The copy matches resolvedRun.operationID.
  bool names_live_claim = false;    // The copy matches activeOperation.id.
};

enum class CopyAction {
  kNothing,
  kRewriteCopy,    // Rewrite the annotation from status and continue the pass.
  kBlocked,        // Block with ApplyOutcomeUnknown and leave the annotation unchanged.
  kRemoveCopy,     // Finish an interrupted removal of the annotation.
  kRestoreRecord,  // Restore the record, clear the plan, set Blocked and requeue.
};

// Returns the action that makes status.unresolvedRun and its annotation consistent.
constexpr CopyAction DecideCopy(const CopyFacts& facts) {
  const bool readable = facts.copy == CopyState::kReadable;
  if (facts.record_present) {
    return readable && facts.copy_equals_record ? CopyAction::kNothing : CopyAction::kRewriteCopy;
  }
  if (facts.copy == CopyState::kAbsent) return CopyAction::kNothing;
  if (!readable) return CopyAction::kBlocked;
  if (facts.names_resolved_run) return CopyAction::kRemoveCopy;
  if (facts.names_live_claim) return CopyAction::kNothing;
  return CopyAction::kRestoreRecord;
}

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_COPY_RULE_H_
