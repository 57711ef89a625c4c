// Decides whether a plan needs an approval, which approval to use, and whether it is still valid.
//
// An approval is marked Consumed before the dispatch mark is written. A Consumed approval therefore
// stays valid for the claim that consumed it, but cannot authorize a new claim.
//
// See: decide-on-a-schema-plan, decide-on-a-migration-plan, authorize-the-claim,
// spend-the-approval.

#ifndef LIFECYCLE_RULES_APPROVAL_SELECTION_H_
#define LIFECYCLE_RULES_APPROVAL_SELECTION_H_

#include <cstddef>
#include <optional>
#include <vector>

#include "absl/strings/string_view.h"
#include "lifecycle/rules/operation.h"

namespace lifecycle::rules {

// Schema: selecting an approval -------------------------------------------------------------------

// An approval after an uncached re-read. `matches` is true if it has the right schema name and UID,
// plan name and UID and non-empty plan fingerprint, and admission set its approver, approvedAt and
// request UID.
struct SchemaCandidate {
  bool gone = false;
  bool stale = false;
  bool deleting = false;
  bool consumed = false;
  bool matches = false;
};

enum class SelectionAction {
  kNone,
  kChoose,
  kMarkSuperseded,           // Mark a duplicate approval Stale and choose none in this pass.
  kMarkPlanNoLongerCurrent,  // None is usable: mark the oldest mismatched approval Stale.
};

struct Selection {
  SelectionAction action = SelectionAction::kNone;
  size_t index = 0;  // Index into the candidates. Unused for kNone.
  friend bool operator==(const Selection&, const Selection&) = default;
};

// Returns the action for this pass and the candidate it applies to. `candidates` must be sorted
// oldest first.
Selection SelectSchemaApproval(const std::vector<SchemaCandidate>& candidates);

// Schema: validating the approval recorded in status ----------------------------------------------

struct RecordedApproval {
  bool found = false;
  bool uid_equal = false;
  bool deleting = false;
  bool stale = false;
  bool matches = false;  // Matches the plan and the recorded approver and time.
  bool consumed = false;
  // True in the Authorize and Consume steps of the claim that holds the approval. False before the
  // claim is written (check-the-approval-again).
  bool held_by_claim = false;
};

// Returns true if the recorded approval still authorizes the plan.
bool RecordedApprovalValid(const RecordedApproval& approval);

// Migration: selecting an approval ----------------------------------------------------------------

struct MigrationCandidate {
  bool deleting = false;
  bool migration_uid_equal = false;
  bool plan_uid_equal = false;
  bool fingerprint_equal = false;  // False if the fingerprint is empty.
  bool approver_stamped = false;
  bool request_stamped = false;
  bool stale = false;
  bool consumed = false;
};

// Returns the index of the oldest approval that authorizes the plan, or nullopt. `candidates` must
// be sorted oldest first.
std::optional<size_t> SelectMigrationApproval(const std::vector<MigrationCandidate>& candidates);

// Migration: the Authorize and Consume steps of dispatch ------------------------------------------

enum class ApprovalRead { kError, kMissing, kFound };

struct HeldApproval {
  bool ref_set = false;  // The claim has an approvalRef. False under policy Always.
  ApprovalRead read = ApprovalRead::kError;
  bool uid_equal = false;
  bool deleting = false;
  bool stale = false;
  bool consumed = false;
};

enum class ConsumeStep {
  kProceed,
  kRetire,  // Discard the claim.
  kWriteConsumed,
  kError,
};

// Returns the action for the claim's approval just before the dispatch mark is written.
ConsumeStep ConsumeMigrationApproval(const HeldApproval& approval);
// Like ConsumeMigrationApproval, but for the check made before acquiring the realm. Never returns
// kWriteConsumed.
ConsumeStep AuthorizeMigrationApproval(const HeldApproval& approval);

// Apply policy ------------------------------------------------------------------------------------

enum class ApplyPermission { kNeverApplies, kApprovalRequired, kNoApprovalNeeded };

struct ApplyPolicyFacts {
  Family family = Family::kSchema;
  absl::string_view policy = "";  // spec.policy.apply; empty is the default, OnApproval.
  bool destructive = false;
  bool privilege_changes = false;
  bool repeats_apply = false;  // See hold-back-a-repeated-apply.
};

// Returns whether the policy lets the plan run, and whether it needs an approval. An unrecognized
// policy yields kNeverApplies. Callers must also check PlanPermitted (hold-back-the-plan).
ApplyPermission ApprovalRequired(const ApplyPolicyFacts& facts);

// Returns false for a destructive plan unless spec.policy.allowDestructive is set.
constexpr bool PlanPermitted(bool destructive, bool allow_destructive) {
  return !destructive || allow_destructive;
}

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_APPROVAL_SELECTION_H_
