// Records: what a claim leaves when it goes, an unresolved run's record and its copy, and the
// person who settles it.
//
// See: claim-or-record, dispatched-is-never-discarded, result-ends-its-claim,
// copy-brackets-the-record, acknowledgment-names-its-run, copied-record-is-exact.

#include <string>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/json.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/names.h"
#include "model/properties/checks.h"

namespace model {
namespace {

namespace api = lifecycle::api;
using sim::Count;

// Whether the claim that leaves has left its account: a settled one in the last run, or a record.
// A last run that says "Unknown" blocks nothing, so it is no record.
bool LeavesAccount(const CheckContext& context) {
  const std::string& id = context.before.claim->id();
  if (context.after.proof != nullptr) return context.after.proof->apply_operation_id() == id;
  const std::string outcome = OutcomeOf(context);
  if (IsDoubt(outcome) || outcome == api::run_outcome::kPartial) {
    return context.after.unresolved != nullptr && context.after.unresolved->operation_id() == id;
  }
  return !outcome.empty();
}

void RetiredClaimLeavesARecord(const CheckContext& context, Findings& findings) {
  if (!RetiresApply(context) || context.operation == nullptr) return;
  const bool dispatched =
      MayHaveDispatched(*context.before.claim) || context.operation->created != Count::kNone;
  if (!dispatched) return;
  const bool recorded = LeavesAccount(context);
  findings.Expect(Property::kClaimOrRecord, recorded, [&] {
    return absl::StrCat(context.Name(), ": the claim left without a record, neither is stored");
  });
  findings.Expect(Property::kDispatchedIsNeverDiscarded, recorded, [&] {
    return absl::StrCat(context.Name(), ": a dispatched claim was discarded");
  });
}

// Whether the schema's status says more than before of what an operation found out. A plan that
// goes, or a verification that no longer counts, is no result.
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

// The write that records what an operation found out drops its claim; in the state,
// result-ends-its-claim asks for the records of an Apply.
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

// The record that the annotation copies; false when there is no copy, or none that can be read.
bool CopyOf(const ResourceView& view, api::UnresolvedRun& run) {
  const std::string* copy = CopyTextOf(view);
  return copy != nullptr && api::FromJson(*copy, &run).ok();
}

bool IsSettled(const ResourceView& view, const std::string& operation_id) {
  return view.migration->status().resolved_run().operation_id() == operation_id;
}

// Whether only the copy holds an unresolved run. One that nobody can read may name any run
// (block-on-a-newer-copy).
bool OnlyCopyHolds(const ResourceView& view) {
  if (view.unresolved != nullptr || CopyTextOf(view) == nullptr) return false;
  api::UnresolvedRun copied;
  if (!CopyOf(view, copied)) return true;
  return !IsSettled(view, copied.operation_id()) &&
         (view.claim == nullptr || view.claim->id() != copied.operation_id());
}

// Nothing is planned, and no new claim is written, beside a copy whose record is gone.
void NothingStartsBesideALoneCopy(const CheckContext& context, Findings& findings) {
  if (!OnlyCopyHolds(context.before)) return;
  const bool planned = context.write.writes.Has(Write::kClaimWritten) ||
                       context.write.writes.Has(Write::kMigrationPlanRecorded);
  findings.Expect(Property::kCopyBracketsTheRecord, !planned, [&] {
    return absl::StrCat(context.Name(),
                        ": something is planned beside a copy whose record is gone");
  });
}

// A record that comes from the copy is the copy, and one that was settled does not come back.
void RestoredRecordIsItsCopy(const CheckContext& context, Findings& findings) {
  if (!context.write.writes.Has(Write::kRecordRestored) || context.before.claim != nullptr) return;
  api::UnresolvedRun copied;
  const bool exact =
      CopyOf(context.before, copied) && SameMessage(copied, *context.after.unresolved);
  const bool settled = IsSettled(context.before, context.after.unresolved->operation_id());
  const auto text = [&] {
    return absl::StrCat(context.Name(), settled ? ": a settled run was restored"
                                                : ": a record was restored that its copy is not");
  };
  findings.Expect(Property::kCopyBracketsTheRecord, exact && !settled, text);
  if (!exact) findings.Violate(Property::kCopiedRecordIsExact, text);
}

// Whether the next reading would build on one that was made already.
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
    if (wrong.empty() && after.has_plan()) wrong = "a plan stands without a fresh reading";
    if (wrong.empty() && IsBetweenReadings(after.phase())) wrong = "the readings of before go on";
    findings.Expect(Property::kAcknowledgmentNamesItsRun, wrong.empty(), [&] {
      return absl::StrCat(context.Name(), ": an acknowledgment settled a run, but ", wrong);
    });
  }
  // What is planned afterwards was read afterwards.
  if (!context.write.writes.Has(Write::kMigrationPlanRecorded)) return;
  const bool fresh = after.history().observed_at_ms() >= after.resolved_run().resolved_at_ms();
  findings.Expect(Property::kAcknowledgmentNamesItsRun, fresh, [&] {
    return absl::StrCat(context.Name(),
                        ": planned from a history that was read before a person "
                        "settled the run");
  });
}

void ClaimAndRecordExcludeEachOther(const ResourceView& view, Findings& findings) {
  const std::string name = api::ShortName(*view.key);
  const std::string& id = view.claim->id();
  const bool both = (view.proof != nullptr && view.proof->apply_operation_id() == id) ||
                    (view.unresolved != nullptr && view.unresolved->operation_id() == id);
  findings.Expect(Property::kClaimOrRecord, !both, [&] {
    return absl::StrCat(name, ": a live claim and its record, both are stored");
  });
  const bool result =
      both || (view.migration != nullptr && !view.claim->job_uid().empty() &&
               view.migration->status().last_run().job_uid() == view.claim->job_uid());
  findings.Expect(Property::kResultEndsItsClaim, !result, [&] {
    return absl::StrCat(name, ": a result is stored beside the claim it came from");
  });
}

// The record and its copy, field by field. They differ only inside a pass, between its two writes:
// a stop there leaves the copy of a run whose claim still stands. What somebody else made of the
// copy stands until the next pass.
void CopyEqualsTheRecord(const sim::World& world, const ResourceView& view, Findings& findings) {
  if (view.unresolved == nullptr || world.truth.copy_tampered) return;
  const auto& annotations = view.meta->annotations();
  const auto copy = annotations.find(api::annotation::kUnresolvedRun);
  api::UnresolvedRun copied;
  const bool equal = copy != annotations.end() && api::FromJson(copy->second, &copied).ok() &&
                     SameMessage(copied, *view.unresolved);
  const bool of_claim = view.claim != nullptr && copied.operation_id() == view.claim->id();
  findings.Expect(Property::kCopyBracketsTheRecord, equal || of_claim, [&] {
    return absl::StrCat(api::ShortName(*view.key), ": an unresolved run without an equal copy");
  });
}

}  // namespace

void CheckRecordOfState(const sim::World& world, const ResourceView& view, Findings& findings) {
  if (view.claim != nullptr) ClaimAndRecordExcludeEachOther(view, findings);
  CopyEqualsTheRecord(world, view, findings);
}

// What is written on an acknowledgment is what became of it (acknowledgment-evaluated).
void CheckAcknowledgmentStored(const CheckContext& context, Findings& findings) {
  if (!context.write.writes.Has(Write::kAcknowledgmentEvaluated)) return;
  const auto& word = context.write.after->As<api::PtahMigrationRunAcknowledgment>();
  const ResourceView resource = context.Resource();
  if (resource.migration == nullptr) return;
  const bool its_own = word.spec().migration_ref().uid() == resource.meta->uid();
  findings.Expect(Property::kAcknowledgmentNamesItsRun, its_own, [&] {
    return absl::StrCat(context.Name(), ": the acknowledgment of another migration was judged");
  });
  const auto& taken = resource.migration->status().resolved_run().acknowledgment_ref().uid();
  const bool consumed = IsTrue(word.status().conditions(), api::condition::kConsumed);
  findings.Expect(Property::kAcknowledgmentNamesItsRun,
                  consumed == (taken == word.metadata().uid()), [&] {
                    return absl::StrCat(
                        context.Name(), ": an acknowledgment is said to be ",
                        consumed ? "consumed that settled nothing" : "stale that settled the run");
                  });
}

void CheckRecordChanged(const CheckContext& context, Findings& findings) {
  RetiredClaimLeavesARecord(context, findings);
  ResultEndsItsClaim(context, findings);
  if (context.before.migration == nullptr || context.after.migration == nullptr) return;
  NothingStartsBesideALoneCopy(context, findings);
  RestoredRecordIsItsCopy(context, findings);
  AcknowledgmentNamesItsRun(context, findings);
}

void CheckAcknowledgmentOfAct(const sim::World& before, const sim::World& after,
                              const sim::WorldStep& act, Findings& findings) {
  ExpectAuthenticAuthor(Property::kAcknowledgmentNamesItsRun, before, after, act, findings);
}

}  // namespace model
