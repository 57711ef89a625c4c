// Checks a user's settlement of a schema's proof (settlement-names-its-proof).

#include "absl/strings/str_cat.h"
#include "lifecycle/api/names.h"
#include "model/properties/checks.h"

namespace model {
namespace {

// Returns why the write may not end the proof as it does, or an empty string if it may.
absl::string_view WhyNotWaivable(const CheckContext& context) {
  if (!context.trace.concessions->has_proof_settlement || !IsSettledByUser(context.before)) {
    return "no user settled that Apply";
  }
  const sim::OperationTruth* apply =
      context.OperationOf(context.before.proof->apply_operation_id());
  if (apply != nullptr && sim::CanRun(context.world, *apply)) return "the Apply can still run";
  if (context.before.claim != nullptr) return "a reading still holds the realm";
  if (IsSuspended(context.before)) return "the schema is suspended";
  if (AttributesApply(context)) return "the Apply was recorded as applied";
  if (!PlanUidOf(context.after).empty()) return "the old plan was not cleared";
  if (*context.after.phase != lifecycle::api::phase::kPending)
    return "the readings did not restart";
  return "";
}

}  // namespace

void CheckSettlementStored(const CheckContext& context, Findings& findings) {
  const WriteSet writes = context.write.writes;
  if (writes.Has(Write::kProofWaived)) {
    const absl::string_view wrong = WhyNotWaivable(context);
    findings.Expect(Property::kSettlementNamesItsProof, wrong.empty(), [&] {
      return absl::StrCat(context.Name(), ": a proof ended without a reading, but ", wrong);
    });
  }
  const bool starts = writes.Has(Write::kClaimWritten) || writes.Has(Write::kJobCreated);
  // A resumed pass read the schema before the user settled the proof.
  if (!starts || context.trace.resumed || !context.trace.concessions->has_proof_settlement) return;
  if (!IsSettledByUser(context.Resource())) return;
  findings.Violate(Property::kSettlementNamesItsProof, [&] {
    return absl::StrCat(context.Name(), ": started a reading for a proof that a user has settled");
  });
}

}  // namespace model
