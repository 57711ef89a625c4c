#include "model/table/rows.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace model::table {
namespace {

constexpr char kOnlyAnIncompatibleUpgrade[] =
    " (only with a new runner protocol or controller-state version; any other upgrade waits for "
    "the "
    "Apply)";

// Returns all but those that the table cannot describe.
Disturbances AnyDisturbance() {
  Disturbances all;
  for (int number = 0; number <= static_cast<int>(Disturbance::kOther); ++number)
    all.insert(static_cast<Disturbance>(number));
  all.erase(Disturbance::kOutage);
  all.erase(Disturbance::kPause);
  all.erase(Disturbance::kSecondApply);
  return all;
}

const char* FamiliesOf(const WriteInfo& info) {
  if (info.schema && info.migration) return "schemas and migrations";
  return info.schema ? "schemas" : "migrations";
}

std::vector<std::string> BothFamilies(absl::string_view name) {
  return {absl::StrCat("schema-", name), absl::StrCat("migration-", name)};
}

}  // namespace

bool Subject::Includes(const StoredWrite& write) const {
  if (any_release) return write.stages_release;
  if (write.action.role == Action::Role::kUnnamed && write.writes == Write::kLeaseHeld)
    return false;  // A renewal.
  if (absl::c_none_of(writes, [&](Write one) { return write.writes.Has(one); })) return false;
  return written_while ? write.facts.Has(*written_while) : write.claim == ClaimKind::kChange;
}

std::vector<RowSpec> ApplyRows(const Concessions& concessions) {
  using enum Fact;
  using enum Disturbance;
  const auto rotation = [](absl::string_view record, Fact fact) {
    return absl::StrCat("A schema's new execution binding", record, ", while ",
                        PhraseOf(Literal{fact}));
  };
  std::vector<RowSpec> rows = {
      {.id = "finalizer",
       .title = "The finalizer",
       .subject = Subject{{Write::kFinalizerAdded}},
       .stored = {kFinalizer, kClaim}},
      {.id = "claim",
       .title = "`activeOperation`, with the Job's name",
       .subject = Subject{{Write::kClaimWritten}},
       .stored = {kSqlMayHaveStarted}},
      {.id = "lease",
       .title = "The Lease, taken for the claim, or taken again after its loss",
       .subject = Subject{{Write::kLeaseHeld}},
       .covers = {kDeletedLease},
       .stored = {kLeaseHeld, kEpochRecorded},
       .scenarios = BothFamilies("lease-deleted")},
      {.id = "epoch",
       .title = "`leaseEpoch`",
       .subject = Subject{{Write::kLeaseEpochRecorded}},
       .stored = {kEpochRecorded, kSqlMayHaveStarted}},
      {.id = "projection",
       .title = "A schema plan's projection ConfigMaps",
       .subject = Subject{{Write::kPlanProjected}},
       .stored = {kJobExists},
       .anywhere = {Hazard::kOtherProjection},
       .scenarios = {"schema-chunks"},
       .hazard_scenarios = {"schema-projection-occupied"}},
      {.id = "snapshot",
       .title = "`admissionSnapshot`",
       .subject = Subject{{Write::kSnapshotStored}},
       .covers = {kNewTemplate},
       .stored = {kJobExists},
       .afterwards = {Hazard::kOtherTemplate},
       .scenarios = BothFamilies("rebuilt")},
      {.id = "approval",
       .title = "The approval's `Consumed` condition",
       .subject = Subject{{Write::kApprovalSpent}},
       .covers = {kEditedSpec},
       .stored = {kApprovalSpent, kSqlMayHaveStarted},
       .anywhere = {Hazard::kApprovalReused},
       .scenarios = BothFamilies("edited")},
      {.id = "mark",
       .title = "`dispatchStarted`",
       .subject = Subject{{Write::kDispatchMark}},
       .stored = {kJobExists, kApprovalSpent},
       .afterwards = {Hazard::kCreate}},
      {.id = "create",
       .title = "The Job's create",
       .subject = Subject{{Write::kJobCreated}},
       .covers = {kDeletedJob, kAnnotatedJob},
       .stored = {kSqlMayHaveStarted, kUidRecorded},
       .afterwards = {Hazard::kCreate},
       .scenarios = {"schema-job-annotated", "migration-job-annotated", "schema-job-deleted",
                     "migration-job-deleted"}},
      {.id = "uid",
       .title = "`jobUID`",
       .subject = Subject{{Write::kJobRecorded, Write::kJobAdopted}},
       .spans_the_job = true,
       .stored = {kSqlMayHaveStarted, kUidRecorded},
       .scenarios = {"schema-never-corrected", "migration-never-corrected",
                     "schema-apply-never-starts", "migration-apply-never-starts"}},
      {.id = "ttl",
       .title = "The Job's cleanup TTL",
       .subject = Subject{{Write::kJobCleanupSet}},
       .covers = {kKilledPod, kDelay, kDeletedJob},
       .stored = {kJobFinished, kClaim},
       .afterwards = {Hazard::kSuccessExpires},
       .scenarios = {"schema-late", "migration-late", "schema-pod-killed", "migration-pod-killed",
                     "schema-collected-in-parts", "migration-collected-in-parts"}},
      {.id = "schema-outcome",
       .title = "A schema's outcome patch",
       .subject = Subject{{Write::kApplySucceeded, Write::kApplyUnknown}},
       .covers = {kKilledPod},
       .stored = {kProofPending},
       .invariant = Hazard::kBothOrNeither,
       .scenarios = {"schema-pod-killed"}},
      {.id = "migration-outcome",
       .title = "A migration's outcome patch",
       .subject = Subject{{Write::kRunAccounted}},
       .covers = {kKilledPod},
       .names_user_actions = true,
       .invariant = Hazard::kBothOrNeither,
       .scenarios = {"migration-unattended"}},
      {.id = "release",
       .title = "`pendingLockRelease`",
       .subject = Subject{.any_release = true},
       .covers = {kNewBinding},
       .anywhere = {Hazard::kReleaseForgotten},
       .scenarios = {"schema-upgraded-job-deleted", "migration-upgraded"}},
      {.id = "lease-release",
       .title = "The Lease's release, while `pendingLockRelease` is set",
       .subject =
           Subject{.writes = {Write::kLeaseReleased}, .written_while = Literal{kReleasePending}},
       .stored = {kLeaseHeld}},
      {.id = "retirement",
       .title = rotation(concessions.has_retirement_record ? " and `pendingBindingRetirement`" : "",
                         kMarked) +
                (concessions.keeps_run_across_rotation ? kOnlyAnIncompatibleUpgrade : ""),
       .subject =
           Subject{.writes = {Write::kSchemaBindingRotated}, .written_while = Literal{kMarked}},
       .covers = {kNewBinding, kDeletedJob},
       .needs_a_fault = true,
       .stored = {kOutcomeUnknown},
       .anywhere = {Hazard::kWorkDuringRetirement},
       .scenarios = {"schema-upgraded-job-deleted", "schema-component-moved"},
       .hazard_scenarios = {"schema-rolled-back"}},
      {.id = "late-retirement",
       .title = rotation("", kProofPending),
       .subject = Subject{.writes = {Write::kSchemaBindingRotated},
                          .written_while = Literal{kProofPending}},
       .covers = {kNewBinding},
       .needs_a_fault = true,
       .lists_later_writes = true,
       .scenarios = {"schema-upgraded-job-deleted", "schema-component-moved"}},
  };
  for (RowSpec& row : rows) row.matches = std::bind_front(&Subject::Includes, *row.subject);
  return rows;
}

std::vector<std::string> DifferencesFromThePage(const Concessions& concessions) {
  std::vector<std::string> notes;
  const auto add = [&](bool differs, absl::string_view row, absl::string_view how) {
    if (differs)
      notes.push_back(absl::StrCat(row, " differs from the page \"Mutation lifecycle\", ", how));
  };
  add(concessions.refreshes_snapshot, "The row of `admissionSnapshot`",
      "which refuses a changed Job template instead of taking a new snapshot.");
  add(!concessions.Has(KnownWindow::kMissingJob), "The wait for a late create",
      "which records an unknown outcome as soon as it finds no Job.");
  add(true, "The row of the TTL",
      "which says that the next pass reaches the same verdict. It cannot once the TTL has removed "
      "the Job.");
  add(!concessions.Has(KnownWindow::kUnrecordedEpoch), "The row of `pendingLockRelease`",
      "which releases the Lease only under the epoch that the claim has recorded.");
  add(concessions.keeps_run_across_rotation, "The row of `pendingBindingRetirement`",
      "in which any new execution binding makes the outcome of a running Apply unknown.");
  return notes;
}

std::vector<RowSpec> DerivedRows() {
  std::vector<RowSpec> rows;
  for (const Write write : AllWrites()) {
    const WriteInfo& info = InfoOf(write);
    if (!info.derives_row) continue;
    rows.push_back(
        {.id = std::string(info.name),
         .title = absl::StrCat("`", info.name, "`: ", info.title, ", for ", FamiliesOf(info)),
         .matches =
             [write](const StoredWrite& one) {
               return one.claim != ClaimKind::kReading && one.writes.Has(write);
             },
         .says_if_repeated = true,
         .stored = {Fact::kClaim, Fact::kMarked, Fact::kJobExists, Fact::kLeaseHeld}});
  }
  return rows;
}

RowSpec RowOf(KnownWindow window) {
  const KnownWindowInfo& info = InfoOf(window);
  RowSpec row = {
      .id = std::string(info.name),
      .title = absl::StrCat(info.is_hole ? "Known hole: " : "Admitted window: ", info.text),
      .matches = [window](const StoredWrite& write) { return write.opens == window; },
      .covers = AnyDisturbance(),
      .needs_a_fault = true,
      .stored = {Fact::kOutcomeUnknown, Fact::kLeaseHeld, Fact::kReleasePending}};
  if (info.needs_stop) row.afterwards = {Hazard::kRelease};
  for (const absl::string_view scenario : info.scenarios) {
    if (!scenario.empty()) row.scenarios.emplace_back(scenario);
  }
  return row;
}

RowSpec RowOf(Write write, ClaimKind claim) {
  const char* of = claim == ClaimKind::kChange    ? "apply"
                   : claim == ClaimKind::kReading ? "reading"
                                                  : "no-claim";
  return {.id = absl::StrCat(of, "/", InfoOf(write).name),
          .title = absl::StrCat("`", InfoOf(write).name, "`: ", InfoOf(write).title),
          .matches =
              [=](const StoredWrite& one) { return one.claim == claim && one.writes.Has(write); },
          .covers = AnyDisturbance(),
          .needs_a_fault = true,
          .stored = {Fact::kClaim, Fact::kMarked, Fact::kJobExists, Fact::kLeaseHeld}};
}

std::vector<std::string> PlainScenarios() {
  return {"schema-always", "migration-always", "schema-approved", "migration-approved"};
}

std::vector<std::string> FurtherScenarios() {
  return {"migration-account-deleted",
          "migration-acknowledged-half-done",
          "migration-copy-returns",
          "migration-copy-tampered",
          "migration-deleted",
          "migration-from-start",
          "migration-pod-killed",
          "migration-policy-moved",
          "migration-suspended-for-good",
          "migration-upgraded",
          "migration-upload",
          "migration-upload-collected",
          "schema-account-deleted",
          "schema-create-late",
          "schema-deleted",
          "schema-from-start",
          "schema-planning-name-taken",
          "schema-planning-node-lost",
          "schema-pod-killed",
          "schema-proof-settled",
          "schema-second-pod",
          "schema-stray-retirement",
          "schema-suspended-for-good",
          "schema-upgraded",
          "schema-upgraded-then-orphaned"};
}

// Two faults are needed for a second rotation, a rewritten copy, and a retired Apply whose Job is
// missing or late.
uint32_t FaultsMaxOf(const std::string& scenario) {
  const bool two = scenario == "schema-upgraded" || scenario == "schema-upgraded-job-deleted" ||
                   scenario == "schema-rolled-back" || scenario == "migration-copy-tampered" ||
                   scenario == "schema-create-late" || scenario == "schema-upgraded-then-orphaned";
  return two ? 2 : 1;
}

}  // namespace model::table
