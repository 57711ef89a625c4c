// What is judged of each write, and of each pass, in the order in which it comes; the judges
// themselves stand in a file for each matter (judges.h).
//
// See: no-fault-no-doubt, docs/gate/properties.md.

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/kind.h"
#include "model/passes/check_context.h"
#include "model/properties/checker.h"
#include "model/properties/checks.h"
#include "model/properties/compare.h"
#include "model/properties/whole_writes.h"
#include "sim/state/old_crd.h"

namespace model {

namespace api = lifecycle::api;

void PassChecker::Verdicts(const SentWrite& write, const PassTrace& trace) {
  for (const Judgement& judgement : Judge(write, trace)) {
    verdicts_.Add(judgement.verdict);
    if (on_verdict) on_verdict(judgement.verdict);
    findings_.Expect(Property::kEveryVerdictIsSound, !judgement.unsound.has_value(), [&] {
      return absl::StrCat(api::ShortName(trace.resource), ": unsound verdict \"",
                          VerdictName(judgement.verdict), "\": ", *judgement.unsound);
    });
    const bool doubt = judgement.verdict == Verdict::kUnaccounted;
    if (doubt && on_doubt) on_doubt(judgement.operation);
    const bool account =
        judgement.verdict == Verdict::kAccounted || judgement.verdict == Verdict::kPartial;
    // A probe stands behind a stop, so no-fault-no-doubt does not speak of it.
    if (findings_.faults() == 0 && !trace.probe && (doubt || account)) {
      findings_.Expect(Property::kNoFaultNoDoubt, !doubt, [&] {
        return absl::StrCat(api::ShortName(trace.resource),
                            ": a run that nothing disturbed was recorded as unknown");
      });
    }
  }
}

namespace {

// The UID of the approval or acknowledgment that a write takes; empty when it takes none.
std::string DecisionTaken(const CheckContext& context) {
  const WriteSet writes = context.write.writes;
  if (writes.Has(Write::kApprovalReserved))
    return context.after.schema->status().plan().approval().uid();
  if (writes.Has(Write::kRunAcknowledged)) {
    return context.after.migration->status().resolved_run().acknowledgment_ref().uid();
  }
  const bool claims = writes.Has(Write::kClaimWritten) && context.after.migration != nullptr;
  return claims ? context.after.claim->approval_ref().uid() : std::string();
}

// A list may be of a cache: what it shows is a candidate, and is read before it is taken.
void TakenFromAList(const CheckContext& context, Findings& findings) {
  const std::string taken = DecisionTaken(context);
  if (taken.empty() || context.trace.resumed) return;
  const std::vector<std::string>& read = context.trace.decisions;
  const bool seen = std::find(read.begin(), read.end(), taken) != read.end();
  findings.Expect(Property::kFailedReadProvesNothing, seen, [&] {
    return absl::StrCat(context.Name(), ": takes a decision that it has not read directly");
  });
}

}  // namespace

void PassChecker::Sent(const SentWrite& write, const PassTrace& trace) {
  Verdicts(write, trace);
  CheckContext context{write, trace, *write.world_before, *write.world_after, {}, {}, nullptr};
  if (write.stored) {
    writes_ |= write.writes;
    if (on_write) on_write(write.writes);
    findings_.Expect(Property::kEveryWriteIsListed, !write.writes.empty(), [&] {
      return absl::StrCat(api::ShortName(trace.resource), ": unlisted write to ",
                          api::ShortName(write.request->key));
    });
    // What the server did not keep, nobody left out.
    const std::string lack = sim::FieldsNotKept(context.world).empty()
                                 ? LackOf(write.writes, write.before, write.after)
                                 : "";
    findings_.Expect(Property::kEveryWriteIsListed, lack.empty(),
                     [&] { return absl::StrCat(api::ShortName(trace.resource), ": ", lack); });
    context.before = ViewOf(write.before);
    context.after = ViewOf(write.after);
    if (context.before.claim != nullptr)
      context.operation = context.OperationOf(context.before.claim->id());
  }
  CheckDispatchSent(context, findings_);
  CheckLifecycleSent(context, findings_);
  CheckRotationSent(context, findings_);
  CheckJobConfigSent(context, findings_);
  if (comparer_ != nullptr) comparer_->OfWrite(write, trace, findings_);
  if (!write.stored) return;
  CheckDispatchStored(context, findings_);
  CheckAuthorizationStored(context, findings_);
  CheckLeaseStored(context, findings_);
  CheckOutcomeStored(context, findings_);
  CheckLifecycleStored(context, findings_);
  CheckAcknowledgmentStored(context, findings_);
  CheckDecisionsStored(context, findings_);
  if (context.before.key == nullptr || context.after.key == nullptr) return;
  TakenFromAList(context, findings_);
  CheckDispatchChanged(context, findings_);
  CheckAuthorizationChanged(context, findings_);
  CheckDecisionsChanged(context, findings_);
  CheckLeaseChanged(context, findings_);
  CheckOutcomeChanged(context, findings_);
  CheckDoubtChanged(context, findings_);
  CheckRotationChanged(context, findings_);
  CheckRecordChanged(context, findings_);
  CheckShownChanged(context, findings_);
}

void PassChecker::Ended(const api::PassResult& result, const PassTrace& trace,
                        const sim::World& end) {
  const sim::Entry* entry = trace.start->Find(trace.resource);
  const ResourceView start = ViewOf(entry == nullptr ? nullptr : entry->object);
  const sim::Entry* last = end.Find(trace.resource);
  const ResourceView now = ViewOf(last == nullptr ? nullptr : last->object);
  if (start.key == nullptr) return;
  const PassContext context{result, trace, end, start, now};
  CheckAuthorizationEnded(context, findings_);
  CheckLeaseEnded(context, findings_);
  CheckLifecycleEnded(context, findings_);
  CheckRotationEnded(context, findings_);
  CheckRealmEnded(context, findings_);
  CheckReads(context);
  if (on_old_census && ClaimedByAnOldCensus(context)) on_old_census();
  CheckRecoveryEnded(context, findings_);
  CheckRefusalsEnded(context, findings_);
}

void PassChecker::CheckReads(const PassContext& context) {
  if (context.trace.cached) {
    findings_.Expect(Property::kFailedReadProvesNothing, !context.trace.cached_wrongly, [&] {
      return absl::StrCat(context.Name(), ": a cache was asked for what has to be read directly");
    });
  }
  if (!context.trace.unanswered) return;
  // The one thing that may still be stored is an account, where all that it rests on was answered:
  // whether its executor may still write is answered "yes" then, so the realm is not given back
  // (docs/lifecycle/tables.md#may-a-migration-still-write).
  const bool accounts = verdicts_.Has(Verdict::kAccounted) || verdicts_.Has(Verdict::kPartial) ||
                        verdicts_.Has(Verdict::kUnaccounted);
  // A run that cannot be read any more is recorded as unknown, and rests on no Pod.
  const bool unread =
      !verdicts_.Has(Verdict::kAccounted) && !verdicts_.Has(Verdict::kPartial) &&
      context.start.claim != nullptr &&
      (IsUnreadable(*context.trace.start, context.start, context.process()) ||
       JobWasChanged(*context.trace.start, context.trace.resource, *context.start.claim));
  const bool rests = context.trace.evidence_unanswered && !unread;
  const bool lapses = accounts && !rests && !verdicts_.Has(Verdict::kRelease);
  const bool stands = !context.result.status.ok() || !context.trace.changed_unanswered || lapses;
  findings_.Expect(Property::kFailedReadProvesNothing, stands, [&] {
    return absl::StrCat(context.Name(),
                        ": a read was not answered, and it goes on as if it had been");
  });
}

}  // namespace model
