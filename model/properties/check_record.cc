// Checks the records that replace a claim, the annotation that copies an unresolved run, and
// acknowledgments.
//
// See: result-ends-its-claim, unresolved-run-has-a-copy, acknowledgment-names-its-run,
// copied-record-is-exact.

#include <string>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/json.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/names.h"
#include "model/properties/checks.h"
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
  findings.Expect(Property::kResultEndsItsClaim, !result, [&] {
    return absl::StrCat(context.Name(), ": the result of a ", context.before.claim->type(),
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
  if (!OnlyCopyHolds(context.before)) return;
  const bool planned = context.write.writes.Has(Write::kClaimWritten) ||
                       context.write.writes.Has(Write::kMigrationPlanRecorded);
  findings.Expect(Property::kUnresolvedRunHasACopy, !planned, [&] {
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
  findings.Expect(Property::kUnresolvedRunHasACopy, exact && !settled, text);
  if (!exact) findings.Violate(Property::kCopiedRecordIsExact, text);
}

// Whether the phase is in the middle of a sequence of readings.
bool IsBetweenReadings(const std::string& phase) {
  return phase == api::phase::kVerifying || phase == api::phase::kReading ||
         phase == api::phase::kPlanning || phase == api::phase::kVerifyingHistory;
}

void AcknowledgmentNamesItsRun(const CheckContext& context, Findings& findings) {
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
    findings.Expect(Property::kAcknowledgmentNamesItsRun, wrong.empty(), [&] {
      return absl::StrCat(context.Name(), ": an acknowledgment settled a run, but ", wrong);
    });
  }
  // A later plan must use a history read after the acknowledgment.
  if (!context.write.writes.Has(Write::kMigrationPlanRecorded)) return;
  const int64_t read_ms = after.history().observed_at_ms() + ClockSpreadMs(context.world);
  const bool fresh = read_ms >= after.resolved_run().resolved_at_ms();
  findings.Expect(Property::kAcknowledgmentNamesItsRun, fresh, [&] {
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
void CopyEqualsTheRecord(const sim::World& world, const ResourceView& view, Findings& findings) {
  if (view.unresolved == nullptr || sim::Contains(world.truth.tampered_copies, view.meta->uid()))
    return;
  // Many states share the object, which keeps these hashes, so its copy is parsed once.
  const sim::Handle object = world.Find(*view.key)->object;
  const bool equal = object->Digest<api::PtahMigration, HashOfCopy>() ==
                     object->Digest<api::PtahMigration, HashOfRecord>();
  api::UnresolvedRun copied;
  const bool of_claim = !equal && view.claim != nullptr && CopyOf(view, copied) &&
                        copied.operation_id() == view.claim->id();
  findings.Expect(Property::kUnresolvedRunHasACopy, equal || of_claim, [&] {
    return absl::StrCat(api::ShortName(*view.key), ": an unresolved run without an equal copy");
  });
}

}  // namespace

void CheckRecordOfState(const sim::World& world, const ResourceView& view,
                        const Concessions& concessions, Findings& findings) {
  if (concessions.has_copy) CopyEqualsTheRecord(world, view, findings);
}

// An acknowledgment's status must show whether it was used (acknowledgment-evaluated).
void CheckAcknowledgmentStored(const CheckContext& context, Findings& findings) {
  if (!context.write.writes.Has(Write::kAcknowledgmentEvaluated)) return;
  const auto& ack = context.write.after->As<api::PtahMigrationRunAcknowledgment>();
  const ResourceView resource = context.Resource();
  if (resource.migration == nullptr) return;
  const bool its_own = ack.spec().migration_ref().uid() == resource.meta->uid();
  findings.Expect(Property::kAcknowledgmentNamesItsRun, its_own, [&] {
    return absl::StrCat(context.Name(), ": evaluated the acknowledgment of another migration");
  });
  const auto& taken = resource.migration->status().resolved_run().acknowledgment_ref().uid();
  const bool consumed = IsTrue(ack.status().conditions(), api::condition::kConsumed);
  findings.Expect(Property::kAcknowledgmentNamesItsRun, consumed == (taken == ack.metadata().uid()),
                  [&] {
                    return absl::StrCat(
                        context.Name(), ": an acknowledgment was marked ",
                        consumed ? "consumed but settled nothing" : "stale but settled the run");
                  });
}

void CheckRecordChanged(const CheckContext& context, Findings& findings) {
  ResultEndsItsClaim(context, findings);
  if (context.before.migration == nullptr || context.after.migration == nullptr) return;
  UnrestoredCopyBlocks(context, findings);
  RestoredRecordIsItsCopy(context, findings);
  AcknowledgmentNamesItsRun(context, findings);
}

void CheckAcknowledgmentOfAct(const sim::World& before, const sim::World& after,
                              const sim::WorldStep& act, Findings& findings) {
  ExpectAuthenticAuthor(Property::kAcknowledgmentNamesItsRun, before, after, act, findings);
}

}  // namespace model
