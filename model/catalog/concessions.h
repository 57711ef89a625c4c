// Concessions state how the page that describes a design departs from the properties: its known
// windows, and the mechanisms that it lacks. The page admits some of those windows. The others are
// holes, which fail the gate. A search continues through both.
//
// Concessions are looked up by name and never derived from the design's Policy, which is code under
// test. A wrong policy therefore fails the gate instead of excusing itself.
//
// See: docs/gate/designs.md.

#ifndef MODEL_CATALOG_CONCESSIONS_H_
#define MODEL_CATALOG_CONCESSIONS_H_

#include <array>
#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"

namespace model {

enum class KnownWindow : uint8_t {
  kMissingJob,
  kUnclearCreate,
  kRefusedCreate,
  kUncertainRelease,
  kOrdinaryRelease,
  kRewrittenReason,
  kForegroundDeletion,
  kLostStatusDeleted,
  kLeaseOfRetiredClaim,
  kUnresolvedRunDeleted,
  kStatementOutlivesItsPod,
  kLateStart,
  kUnrecordedEpoch,
  kLostCommit,
};
inline constexpr uint32_t kKnownWindowCount = static_cast<uint32_t>(KnownWindow::kLostCommit) + 1;

struct KnownWindowInfo {
  absl::string_view name;  // A heading in docs/gate/designs.md.
  absl::string_view text;  // The cause and its consequence, in one sentence.
  // The scenarios that must show the window. Unused entries are empty.
  std::array<absl::string_view, 2> scenarios;
  absl::string_view harm;   // What users suffer, in one sentence.
  bool needs_stop = false;  // The consequence requires a stop after the write that opens it.
  bool is_hole = false;     // It follows from the page, but no page states its harm.
};

const KnownWindowInfo& InfoOf(KnownWindow window);

// The defaults are those of the current design, which has no known window.
struct Concessions {
  std::vector<KnownWindow> windows = {};
  bool has_copy = true;                     // An annotation copies the unresolved run.
  bool has_acknowledgment = true;           // A user can settle a migration's run.
  bool has_proof_settlement = true;         // A user can settle a schema's proof.
  bool keeps_run_across_rotation = true;    // A new binding waits for a run with a readable report.
  bool has_retirement_record = true;        // A schema has status.pendingBindingRetirement.
  bool ends_proof_without_artifact = true;  // Otherwise such a proof waits for a user.
  bool refreshes_snapshot = true;           // Otherwise a changed Pod template refuses the claim.
  bool keeps_plan_of_invalid_approval = true;  // Otherwise the plan goes with its approval.
  bool dispatches_in_refused_realm = true;     // Otherwise the census also precedes each Job.
  bool kills_at_deadline = false;              // The runner gives its child no grace period.
  // The executor is Ptah v0.44.0. It takes a lost response for a failure, and only a schema's lock
  // is in the session that sends the SQL.
  bool runs_ptah = false;

  bool Has(KnownWindow window) const;
};

// Returns the concessions for a Design::name, or the defaults for a design without a page. The
// reference stays valid forever.
const Concessions& ConcessionsOf(absl::string_view design = {});

}  // namespace model

#endif  // MODEL_CATALOG_CONCESSIONS_H_
