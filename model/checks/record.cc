// Checks the records that replace a claim, the annotation that copies an unresolved run, and
// the acknowledgments and settlements of users.

#include <string>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/json.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/names.h"
#include "model/checks/queries.h"
#include "sim/apiserver/message_walk.h"

namespace model {
namespace {

namespace api = lifecycle::api;

// Whether the write adds an operation's result. Clearing a plan or a verification does not count.
bool RecordsResult(const api::PtahSchemaStatus& before, const api::PtahSchemaStatus& after) {
  const api::SourceRecord& was = before.source();
  const api::SourceRecord& is = after.source();
  return is.resolved_at_ms() != was.resolved_at_ms() || (is.verified() && !was.verified()) ||
         (after.has_target() && !SameMessage(after.target(), before.target())) ||
         (after.has_plan() && after.plan().uid() != before.plan().uid()) ||
         (after.has_applied() && !SameMessage(after.applied(), before.applied()));
}

bool RecordsResult(const api::PtahMigrationStatus& before, const api::PtahMigrationStatus& after) {
  return (after.has_artifact() && !SameMessage(after.artifact(), before.artifact())) ||
         (after.has_history() && !SameMessage(after.history(), before.history())) ||
         (after.has_last_run() && !SameMessage(after.last_run(), before.last_run())) ||
         (after.has_plan() && after.plan().uid() != before.plan().uid());
}

// The write that records a result must also remove the claim.
void ResultEndsItsClaim(const CheckContext& context, Findings& findings) {
  if (context.before.claim == nullptr || context.after.claim == nullptr ||
      context.before.claim->id() != context.after.claim->id()) {
    return;
  }
  const bool result =
      context.before.schema != nullptr
          ? RecordsResult(context.before.schema->status(), context.after.schema->status())
          : RecordsResult(context.before.migration->status(), context.after.migration->status());
  findings.Expect(!result, [&] {
    return absl::StrCat(context.Name(), ": the result of its ", context.before.claim->type(),
                        " is stored and its claim stays");
  });
}

// The annotation that copies an unresolved run; null when there is none.
const std::string* CopyTextOf(const ResourceView& view) {
  const auto copy = view.meta->annotations().find(api::annotation::kUnresolvedRun);
  return copy == view.meta->annotations().end() ? nullptr : &copy->second;
}

// Parses the annotation into `run`. Returns false if it is missing or invalid.
bool CopyOf(const ResourceView& view, api::UnresolvedRun& run) {
  const std::string* copy = CopyTextOf(view);
  return copy != nullptr && api::FromJson(*copy, &run).ok();
}

bool IsSettled(const ResourceView& view, const std::string& operation_id) {
  return view.migration->status().resolved_run().operation_id() == operation_id;
}

// Whether an unresolved run exists only in the annotation. An unparsable copy counts
// (block-on-a-newer-copy).
bool OnlyCopyHolds(const ResourceView& view) {
  if (view.unresolved != nullptr || CopyTextOf(view) == nullptr) return false;
  api::UnresolvedRun copied;
  if (!CopyOf(view, copied)) return true;
  return !IsSettled(view, copied.operation_id()) &&
         (view.claim == nullptr || view.claim->id() != copied.operation_id());
}

// Nothing may be planned or claimed until the record is restored from its copy.
void UnrestoredCopyBlocks(const CheckContext& context, Findings& findings) {
  if (context.before.migration == nullptr) return;
  if (!OnlyCopyHolds(context.before)) return;
  const bool planned = context.write.writes.Has(Write::kClaimWritten) ||
                       context.write.writes.Has(Write::kMigrationPlanRecorded);
  findings.Expect(!planned, [&] {
    return absl::StrCat(context.Name(),
                        ": planned or claimed before restoring the unresolved run from its copy");
  });
}

// A restored record must equal its copy, and a settled run must not be restored.
void RestoredRecordIsItsCopy(const CheckContext& context, Findings& findings) {
  if (!context.write.writes.Has(Write::kRecordRestored) || context.before.claim != nullptr) return;
  api::UnresolvedRun copied;
  const bool exact =
      CopyOf(context.before, copied) && SameMessage(copied, *context.after.unresolved);
  const bool settled = IsSettled(context.before, context.after.unresolved->operation_id());
  const auto text = [&] {
    return absl::StrCat(context.Name(), settled ? ": a settled run was restored"
                                                : ": the restored record differs from its copy");
  };
  findings.Expect(exact && !settled, text);
  if (!exact) findings.For("copied-record-is-exact").Violate(text);
}

// Whether the phase is in the middle of a sequence of readings.
bool IsBetweenReadings(const std::string& phase) {
  return phase == api::phase::kVerifying || phase == api::phase::kReading ||
         phase == api::phase::kPlanning || phase == api::phase::kVerifyingHistory;
}

void AcknowledgmentNamesItsRun(const CheckContext& context, Findings& findings) {
  if (context.before.migration == nullptr) return;
  const api::PtahMigrationStatus& after = context.after.migration->status();
  if (after.resolved_run().resolution() != api::resolution::kAcknowledged) return;
  if (context.before.unresolved != nullptr && context.after.unresolved == nullptr) {
    std::string wrong =
        WhyNotAcknowledged(context.world, *context.before.migration, after.resolved_run());
    if (wrong.empty() &&
        after.resolved_run().operation_id() != context.before.unresolved->operation_id()) {
      wrong = "another run is noted as resolved";
    }
    if (wrong.empty() && after.has_plan()) wrong = "the old plan was not cleared";
    if (wrong.empty() && IsBetweenReadings(after.phase())) wrong = "the readings did not restart";
    findings.Expect(wrong.empty(), [&] {
      return absl::StrCat(context.Name(), ": an acknowledgment settled a run, but ", wrong);
    });
  }
  // A later plan must use a history read after the acknowledgment.
  if (!context.write.writes.Has(Write::kMigrationPlanRecorded)) return;
  const int64_t read_ms = after.history().observed_at_ms() + ClockSpreadMs(context.world);
  const bool fresh = read_ms >= after.resolved_run().resolved_at_ms();
  findings.Expect(fresh, [&] {
    return absl::StrCat(context.Name(),
                        ": planned from a history that was read before a person "
                        "settled the run");
  });
}

base::Hash128 HashOfRecord(const api::PtahMigration& migration) {
  return sim::HashOfPart(migration.status().unresolved_run());
}

// Returns the hash of the copied record, or zero if the copy is missing or invalid.
base::Hash128 HashOfCopy(const api::PtahMigration& migration) {
  const auto& annotations = migration.metadata().annotations();
  const auto copy = annotations.find(api::annotation::kUnresolvedRun);
  api::UnresolvedRun copied;
  if (copy == annotations.end() || !api::FromJson(copy->second, &copied).ok()) return {};
  return sim::HashOfPart(copied);
}

// The record and its copy must be equal, with two exceptions: a crash can leave the copy of the
// current claim, and an external edit lasts until the next pass.
void CopyEqualsTheRecord(const ResourceContext& context, Findings& findings) {
  const sim::World& world = context.world;
  const ResourceView& view = context.view;
  if (!context.concessions.has_copy) return;
  if (view.unresolved == nullptr || sim::Contains(world.truth.tampered_copies, view.meta->uid()))
    return;
  // Many states share the object, which keeps these hashes, so its copy is parsed once.
  const sim::Handle object = world.Find(*view.key)->object;
  const bool equal = object->Digest<api::PtahMigration, HashOfCopy>() ==
                     object->Digest<api::PtahMigration, HashOfRecord>();
  api::UnresolvedRun copied;
  const bool of_claim = !equal && view.claim != nullptr && CopyOf(view, copied) &&
                        copied.operation_id() == view.claim->id();
  findings.Expect(equal || of_claim, [&] {
    return absl::StrCat(api::ShortName(*view.key), ": an unresolved run without an equal copy");
  });
}

// An acknowledgment's status must show whether it was used (acknowledgment-evaluated).
void AcknowledgmentShowsItsUse(const CheckContext& context, Findings& findings) {
  if (!context.write.writes.Has(Write::kAcknowledgmentEvaluated)) return;
  const auto& ack = context.write.after->As<api::PtahMigrationRunAcknowledgment>();
  const ResourceView resource = context.Resource();
  if (resource.migration == nullptr) return;
  const bool its_own = ack.spec().migration_ref().uid() == resource.meta->uid();
  findings.Expect(its_own, [&] {
    return absl::StrCat(context.Name(), ": evaluated the acknowledgment of another migration");
  });
  const auto& taken = resource.migration->status().resolved_run().acknowledgment_ref().uid();
  const bool consumed = IsTrue(ack.status().conditions(), api::condition::kConsumed);
  findings.Expect(consumed == (taken == ack.metadata().uid()), [&] {
    return absl::StrCat(context.Name(), ": an acknowledgment was marked ",
                        consumed ? "consumed but settled nothing" : "stale but settled the run");
  });
}

void AcknowledgmentNamesItsSender(const StepContext& context, Findings& findings) {
  if (context.step.Is(sim::Act::kAcknowledge)) ExpectAuthenticAuthor(context, findings);
}

// Returns why the write may not end the proof as it does, or an empty string if it may.
absl::string_view WhyNotWaivable(const CheckContext& context) {
  if (!context.trace.concessions->has_proof_settlement || !IsSettledByUser(context.before)) {
    return "no user settled that Apply";
  }
  const sim::OperationTruth* apply =
      context.OperationOf(context.before.proof->apply_operation_id());
  if (apply != nullptr && sim::CanRun(context.world, *apply)) return "the Apply can still run";
  if (context.before.claim != nullptr) return "a reading still holds the realm";
  if (AttributesApply(context)) return "the Apply was recorded as applied";
  if (!PlanUidOf(context.after).empty()) return "the old plan was not cleared";
  if (*context.after.phase != lifecycle::api::phase::kPending)
    return "the readings did not restart";
  return "";
}

void SettlementNamesItsProof(const CheckContext& context, Findings& findings) {
  const WriteSet writes = context.write.writes;
  if (writes.Has(Write::kProofWaived)) {
    const absl::string_view wrong = WhyNotWaivable(context);
    findings.Expect(wrong.empty(), [&] {
      return absl::StrCat(context.Name(), ": a proof ended without a reading, but ", wrong);
    });
  }
  const bool starts = writes.Has(Write::kClaimWritten) || writes.Has(Write::kJobCreated);
  // A resumed pass read the schema before the user settled the proof.
  if (!starts || context.trace.resumed || !context.trace.concessions->has_proof_settlement) return;
  if (!IsSettledByUser(context.Resource())) return;
  findings.Violate([&] {
    return absl::StrCat(context.Name(), ": started a reading for a proof that a user has settled");
  });
}

}  // namespace

bool HasUnreadableCopy(const ResourceView& view) {
  const bool is_dispatched = view.claim != nullptr && MayHaveDispatched(*view.claim);
  if (view.migration == nullptr || view.unresolved != nullptr || is_dispatched) return false;
  const auto copy = view.meta->annotations().find(api::annotation::kUnresolvedRun);
  api::UnresolvedRun copied;
  return copy != view.meta->annotations().end() && !api::FromJson(copy->second, &copied).ok();
}

std::vector<PropertyInfo> RecordInvariants() {
  return {
      {.name = "result-ends-its-claim",
       .level = Level::kInvariant,
       .risk = Risk::kForgotten,
       .definition = "One write stores an operation's result and removes its claim.",
       .check = "At every write that retains a claim.",
       .at_change = {ResultEndsItsClaim}},
      {.name = "unresolved-run-has-a-copy",
       .level = Level::kInvariant,
       .risk = Risk::kForgotten,
       .definition = "An unresolved run always has an equal copy in an annotation, and the copy "
                     "alone blocks the migration.",
       .check = "In every state, except between an external edit and the next pass. Nothing is "
                "claimed or planned while only the copy exists. A restored record equals the copy "
                "and is not already settled.",
       .of_resource = {CopyEqualsTheRecord},
       .at_change = {UnrestoredCopyBlocks, RestoredRecordIsItsCopy}},
      {.name = "copied-record-is-exact",
       .level = Level::kInvariant,
       .kind = PropertyKind::kTest,
       .risk = Risk::kForgotten,
       .definition = "An unresolved run is restored from its copy exactly or not at all.",
       .check = "Unit tests round-trip every kind of record, and reject malformed copies. The "
                "what-if scripts of hold-copy-and-record-together show that an unparsable copy is "
                "preserved and blocks the migration.",
       .test = "lifecycle/migration/unresolved_copy_test.cc "
               "UnresolvedCopyTest.EveryRecordSurvivesTheAnnotation "
               "UnresolvedCopyTest.ReadingIsStrict"},
      {.name = "acknowledgment-names-its-run",
       .level = Level::kInvariant,
       .risk = Risk::kUnauthorized,
       .definition = "An acknowledgment settles only the run that it names, and the history is "
                     "read again before planning.",
       .check = "It names this run, migration and its real sender, and was not evaluated before. "
                "The old plan and readings are discarded.",
       .at_step = {AcknowledgmentNamesItsSender},
       .at_write = {AcknowledgmentShowsItsUse},
       .at_change = {AcknowledgmentNamesItsRun}},
      {.name = "settlement-names-its-proof",
       .level = Level::kInvariant,
       .risk = Risk::kForgotten,
       .definition = "A user's settlement ends only the proof that it names, and only once the "
                     "Apply cannot run.",
       .check = "The annotation names the proof's Apply, no reading is claimed, and the schema is "
                "not suspended. Nothing is attributed, the plan is dropped, and the readings "
                "restart. A settled proof starts no further reading.",
       .at_write = {SettlementNamesItsProof}},
  };
}

}  // namespace model
