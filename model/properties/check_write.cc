// Implements CheckPass: runs the checks of checks.h on a recorded pass, along with the general
// checks of its verdicts, writes and reads.
//
// See: fault-free-outcome-is-known, docs/gate/properties.md.

#include <algorithm>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/retake.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/retirement.h"
#include "model/passes/check_context.h"
#include "model/passes/paused.h"
#include "model/properties/checker.h"
#include "model/properties/checks.h"
#include "model/properties/compare.h"
#include "model/properties/whole_writes.h"
#include "sim/state/old_crd.h"

namespace model {
namespace {

namespace api = lifecycle::api;

// Whether the manager has another state version than the resource, and so cannot follow its run.
// Such an upgrade is not counted as a fault if another resource needs it to recover.
bool StateVersionChanged(const PassTrace& trace) {
  const sim::Entry* entry = trace.start->Find(trace.resource);
  return entry != nullptr &&
         BindingOf(ViewOf(entry->object)).controller_state_version() !=
             trace.start->processes[trace.id.process].configuration->controller_state_version;
}

void CheckVerdict(const CheckedVerdict& checked, const SentWrite& write, bool probe,
                  Findings& findings) {
  const PassTrace& trace = write.trace;
  const auto describe = [&] {
    return absl::StrCat(api::ShortName(trace.resource), ": unsound verdict \"",
                        VerdictName(checked.verdict), "\": ", *checked.unsound);
  };
  const Clause clause{Property::kEveryVerdictIsSound, checked.clause, write,
                      write.world_before->truth.operations.Get(checked.operation)};
  findings.Expect(clause, !checked.unsound.has_value(), describe,
                  CheckId::Here(static_cast<int>(checked.verdict)));
  const bool doubt = checked.verdict == Verdict::kUnaccounted;
  const bool account =
      checked.verdict == Verdict::kAccounted || checked.verdict == Verdict::kPartial;
  // A probe follows a crash, so fault-free-outcome-is-known does not apply.
  if (findings.faults() == 0 && !probe && (doubt || account) && !StateVersionChanged(trace)) {
    // A sidecar injector, clock skew and a plan that another resource made stale are not counted as
    // faults.
    const sim::OperationTruth* run = trace.start->truth.operations.Get(checked.operation);
    if (run != nullptr && run->disturbed) return;
    findings.Expect(Property::kFaultFreeOutcomeIsKnown, !doubt, [&] {
      return absl::StrCat(api::ShortName(trace.resource),
                          ": recorded an unknown outcome although no fault was injected");
    });
  }
}

// Returns the UID of the approval or acknowledgment that the write uses, or an empty string.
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

// Lists may come from the cache, so a decision must be read directly before it is used.
void TakenFromAList(const CheckContext& context, Findings& findings) {
  const std::string taken = DecisionTaken(context);
  if (taken.empty()) return;
  const std::vector<std::string>& read = context.trace.decisions;
  const bool seen = std::find(read.begin(), read.end(), taken) != read.end();
  findings.Expect(Property::kFailedReadProvesNothing, seen, [&] {
    return absl::StrCat(context.Name(),
                        ": used an approval or acknowledgment without reading it directly");
  });
}

// Whether the pass accepted the Job as its own: it read the log, skipped it because the inputs
// changed (leave-results-of-moved-inputs-unread), or cleared a retired Job
// (finish-the-retired-job). False if it rejected the Job or lost the Lease.
bool AcceptedJob(const CheckContext& context) {
  const WriteSet writes = context.write.writes;
  if (context.trace.read_log || writes.Has(Write::kRetiredReadingEnded) ||
      ClearsRetiredApply(writes))
    return true;
  return RetiresApply(context) && !context.before.claim->lease_continuity_lost() &&
         context.before.meta->generation() != ObservedGenerationOf(context.before);
}

// A Job eligible for cleanup must get its TTL before the last reference to it is removed.
void DroppedJobHasTtl(const CheckContext& context, Findings& findings) {
  const api::ActiveOperation* claim = context.before.claim;
  const bool forgets = claim == nullptr ? ClearsRetiredApply(context.write.writes)
                                        : context.after.claim == nullptr ||
                                              context.after.claim->job_name() != claim->job_name();
  if (!forgets || !AcceptedJob(context) || IsDeleting(context.before) || context.trace.faulted)
    return;
  const std::string& name =
      claim == nullptr ? context.before.proof->apply_job_name() : claim->job_name();
  // After a rotation, the retirement record still refers to the Job (record-the-run-and-rotate).
  if (context.after.schema != nullptr &&
      api::RetirementOf(context.after.schema->status()).job().name() == name) {
    return;
  }
  const auto* job = context.world.Get<api::Job>(context.trace.resource.namespace_, name);
  if (job == nullptr || !IsTerminal(*job) ||
      !WhyNotCleanable(context, context.before, *job).empty()) {
    return;
  }
  findings.Expect(Property::kEveryWriteIsListed, job->spec().has_ttl_seconds_after_finished(), [&] {
    return absl::StrCat(context.Name(), ": ", name,
                        " was dropped without a cleanup TTL (job-cleanup-set)");
  });
}

void WriteIsListed(const CheckContext& context, Findings& findings) {
  const SentWrite& write = context.write;
  // An old CRD prunes fields, so the stored change may not be the one that the controller sent.
  const bool pruned = !sim::PrunedFields(context.world).empty();
  const std::vector<std::string> undeclared =
      UndeclaredFields(write.writes, write.request, write.before, write.after);
  const bool listed = !write.writes.empty() && (pruned || undeclared.empty());
  findings.Expect(Property::kEveryWriteIsListed, listed, [&] {
    const std::string what = write.writes.empty()
                                 ? "unlisted write to " + api::ShortName(write.request.key)
                                 : WriteNames(write.writes);
    return absl::StrCat(
        api::ShortName(write.trace.resource), ": ", what,
        undeclared.empty() ? "" : " changes the undeclared ", absl::StrJoin(undeclared, ", "),
        "; if that is intended, declare the write and its `fields` in model/passes/writes.cc");
  });
  const std::string lack =
      pruned ? ""
             : MissingFieldOf(write.writes, write.before, write.after, *context.trace.concessions);
  findings.Expect(Property::kEveryWriteIsListed, lack.empty(),
                  [&] { return absl::StrCat(api::ShortName(write.trace.resource), ": ", lack); });
}

void CheckStored(const CheckContext& context, Findings findings) {
  CheckDispatchStored(context, findings);
  CheckAuthorizationStored(context, findings);
  CheckLeaseStored(context, findings);
  CheckRecoveryStored(context, findings);
  CheckOutcomeStored(context, findings);
  CheckLifecycleStored(context, findings);
  CheckAcknowledgmentStored(context, findings);
  CheckSettlementStored(context, findings);
  CheckDecisionsStored(context, findings);
}

void CheckWrite(const SentWrite& write, Findings& findings) {
  const PassTrace& trace = write.trace;
  CheckContext context{write, trace, *write.world_before, *write.world_after, {}, {}, nullptr};
  if (write.stored) {
    WriteIsListed(context, findings);
    context.before = ViewOf(write.before);
    context.after = ViewOf(write.after);
    if (context.before.claim != nullptr)
      context.operation = context.OperationOf(context.before.claim->id());
  }
  if (write.stored || write.fault == WriteFault::kLate) Judge(spec::TransitionOf(write), findings);
  CheckDispatchSent(context, findings);
  CheckLifecycleSent(context, findings);
  CheckRotationSent(context, findings);
  CheckJobConfigSent(context, findings);
  if (!write.stored) return;
  // The webhook admits a Job by the state at the write, so a pause of the pass excuses nothing.
  CheckStored(context, IsJobCreate(write.request) ? findings.Through(nullptr) : findings);
  if (context.before.key == nullptr || context.after.key == nullptr) return;
  TakenFromAList(context, findings);
  CheckDispatchChanged(context, findings);
  CheckAuthorizationChanged(context, findings);
  CheckDecisionsChanged(context, findings);
  CheckLeaseChanged(context, findings);
  CheckOutcomeChanged(context, findings);
  DroppedJobHasTtl(context, findings);
  CheckSummaryChanged(context, findings);
  CheckUnknownOutcomeChanged(context, findings);
  CheckRotationChanged(context, findings);
  CheckRecordChanged(context, findings);
  CheckConditionsChanged(context, findings);
}

// Whether the claim's Job exists but differs from the one created, for example in its owner, or
// from the one that this manager would build.
bool ClaimedJobDrifted(const PassContext& context) {
  const api::ActiveOperation& claim = *context.start.claim;
  const auto* job = context.begin().Get<api::Job>(context.start.key->namespace_, claim.job_name());
  const sim::OperationTruth* operation = context.begin().truth.operations.Get(claim.id());
  return job != nullptr && operation != nullptr &&
         (!WhyNotAsMade(*operation, *job).empty() ||
          BuildsDifferentJob(*context.process().configuration, *job));
}

void CheckReads(const PassContext& context, VerdictSet verdicts, Findings& findings) {
  if (context.trace.cached) {
    const std::optional<size_t> wrong = context.trace.cached_wrongly_at;
    findings.Blaming(wrong.value_or(0)).Expect(Property::kFailedReadProvesNothing, !wrong, [&] {
      return absl::StrCat(context.Name(),
                          ": used the cache for an object that requires a direct read");
    });
  }
  if (!context.trace.read_failed) return;
  // An outcome may still be stored if all its evidence was read. The controller must then assume
  // that the executor can still write, and must not release the Lease.
  const bool accounts = verdicts.Has(Verdict::kAccounted) || verdicts.Has(Verdict::kPartial) ||
                        verdicts.Has(Verdict::kUnaccounted);
  // An unreadable run is recorded as unknown, which needs no evidence from Pods.
  const bool unread =
      !verdicts.Has(Verdict::kAccounted) && !verdicts.Has(Verdict::kPartial) &&
      context.start.claim != nullptr &&
      (IsUnreadable(*context.trace.start, context.start, context.process()) ||
       ClaimedJobDrifted(context) ||
       JobWasChanged(*context.trace.start, context.trace.resource, *context.start.claim));
  const bool lacks_evidence = context.trace.evidence_read_failed && !unread;
  const bool lapses = accounts && !lacks_evidence && !verdicts.Has(Verdict::kRelease);
  const bool holds =
      !context.result.status.ok() || !context.trace.wrote_after_failed_read || lapses;
  findings.Blaming(context.trace.read_failed_at)
      .Expect(Property::kFailedReadProvesNothing, holds, [&] {
        return absl::StrCat(context.Name(), ": ignored a failed read and continued to write");
      });
}

CheckedPass CheckRecord(const PassRecord& record, Findings& findings,
                        const PassCheckOptions& options) {
  CheckedPass checked;
  VerdictSet verdicts;
  for (const SentWrite& write : record.writes) {
    Findings at_write = findings.At(write.position);
    for (CheckedVerdict& one : VerdictsOf(write)) {
      CheckVerdict(one, write, options.probe, at_write);
      verdicts.Add(one.verdict);
      checked.verdicts.push_back(std::move(one));
    }
    // The engine would discard findings about a write that an earlier run has covered.
    if (!write.position.fresh) continue;
    CheckWrite(write, at_write);
    if (options.comparer != nullptr) options.comparer->OfWrite(write, at_write);
  }
  CheckLeaseConfirmed(record, findings);
  if (!record.result) return checked;

  const PassTrace& trace = record.trace;
  const sim::Entry* entry = trace.start->Find(trace.resource);
  const ResourceView start = ViewOf(entry == nullptr ? nullptr : entry->object);
  const sim::Entry* last = record.end.Find(trace.resource);
  const ResourceView now = ViewOf(last == nullptr ? nullptr : last->object);
  if (start.key == nullptr) return checked;
  const PassContext context{*record.result, trace, record.end, start, now};
  JudgeIdleResource(context, findings);
  CheckConditionsEnded(context, findings);
  CheckAuthorizationEnded(context, findings);
  CheckLeaseEnded(context, findings);
  CheckUnstagedReleases(record, findings);
  CheckTelemetry(record, findings);
  CheckLifecycleEnded(context, findings);
  CheckRotationEnded(context, findings);
  CheckRealmEnded(context, findings);
  CheckReads(context, verdicts, findings);
  CheckRecoveryEnded(context, findings);
  CheckWaitsEnded(context, findings);
  CheckRefusalsEnded(context, findings);
  CheckRejectedOutcomes(record, findings);
  checked.used_stale_census = ClaimedByStaleCensus(context);
  return checked;
}

// Whether the same check also fails if the pass is judged at the time of each of its pauses.
// Another check of the property does not count, because it may be about a read after the pause.
bool FailsAtEveryPause(const PassRecord& resumed, Property property, const CheckId& check) {
  return absl::c_all_of(WithoutPauses(resumed), [&](const PassRecord& record) {
    bool fails = false;
    const Findings::Filter note_failure = [&](Property violated, const CheckId& at) {
      fails |= violated == property && at == check;
      return false;
    };
    engine::FindingList ignored;
    engine::Visit visit(ignored, engine::kNoNode, /*faults=*/1);
    Findings findings = Findings(visit).Through(&note_failure);
    CheckRecord(record, findings, {});
    return fails;
  });
}

}  // namespace

CheckedPass CheckPass(const PassRecord& record, Findings& findings,
                      const PassCheckOptions& options) {
  if (record.earlier.empty()) return CheckRecord(record, findings, options);
  // A pause excuses no harm, so the guarantees are judged only at the write.
  const Findings::Filter filter = [&](Property property, const CheckId& check) {
    return IsGuarantee(property) || FailsAtEveryPause(record, property, check);
  };
  Findings filtered = findings.Through(&filter);
  return CheckRecord(record, filtered, options);
}

}  // namespace model
