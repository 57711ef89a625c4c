// Checks the conclusions that a pass draws from failed and cached reads.

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "model/checks/queries.h"
#include "model/checks/verdict.h"

namespace model {
namespace {

namespace api = lifecycle::api;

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
  findings.Expect(seen, [&] {
    return absl::StrCat(context.Name(),
                        ": used an approval or acknowledgment without reading it directly");
  });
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

PassRecord WithoutFaults(const PassRecord& record) {
  return record.trace.runner->Record(*record.trace.start, record.trace.id);
}

bool StoresNoMoreThan(const PassRecord& record, const PassRecord& other) {
  return std::ranges::all_of(record.writes, [&](const SentWrite& write) {
    return !write.stored || std::ranges::any_of(other.writes, [&](const SentWrite& one) {
      return one.stored && one.request.key == write.request.key && one.after == write.after;
    });
  });
}

// Whether the pass stores only what it stores without any fault, so that it has concluded nothing
// from its failed read.
bool WritesAsWithoutFaults(const PassContext& context) {
  if (context.trace.resumed) return false;
  return StoresNoMoreThan(context.record, WithoutFaults(context.record));
}

void DecisiveReadIsDirect(const PassRecord& record, Findings& findings) {
  if (!record.trace.cached || !record.result) return;
  const std::optional<size_t> wrong = record.trace.cached_wrongly_at;
  findings.Blaming(wrong.value_or(0)).Expect(!wrong, [&] {
    return absl::StrCat(api::ShortName(record.trace.resource),
                        ": used the cache for an object that requires a direct read");
  });
}

// A handler that reports success may have skipped a write only if it asks to be called again.
void HandlerHeedsAFailedRead(const PassRecord& record, Findings& findings) {
  if (record.trace.Reconciles() || !record.trace.read_failed || !record.result) return;
  const auto is_harmless = [&] {
    if (record.trace.resumed) return !record.trace.wrote_after_failed_read;
    const PassRecord plain = WithoutFaults(record);
    return StoresNoMoreThan(record, plain) &&
           (record.result->requeue_after_ms || StoresNoMoreThan(plain, record));
  };
  findings.Blaming(record.trace.read_failed_at)
      .Expect(!record.result->status.ok() || is_harmless(), [&] {
        return absl::StrCat(api::ShortName(record.trace.resource), ": the entry point ",
                            record.trace.entry->name, " ignored a failed read");
      });
}

void FailedReadProvesNothing(const PassContext& context, Findings& findings) {
  if (!context.trace.read_failed) return;
  const VerdictSet verdicts = VerdictsOfPass(context.record);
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
  const bool holds = !context.result.status.ok() || !context.trace.wrote_after_failed_read ||
                     lapses || WritesAsWithoutFaults(context);
  findings.Blaming(context.trace.read_failed_at).Expect(holds, [&] {
    return absl::StrCat(context.Name(), ": ignored a failed read and continued to write");
  });
}

}  // namespace

std::vector<PropertyInfo> ReadInvariants() {
  return {
      {.name = "failed-read-proves-nothing",
       .level = Level::kInvariant,
       .risk = Risk::kMisreported,
       .definition = "A pass draws no conclusion from a failed read, and reads decisive objects "
                     "directly instead of from a cache.",
       .check = "After a failed read, the pass returns an error, or stores only a Lease renewal "
                "and what it stores without the failure. "
                "It may also record an outcome that does not depend on that read, without "
                "releasing the Lease. A deleted migration may take the Lease again while it waits "
                "for its Apply. Another entry point must also leave out no write, unless it is "
                "requeued. Only the census and candidate lists may be cached.",
       .at_change = {TakenFromAList},
       .of_record = {DecisiveReadIsDirect, HandlerHeedsAFailedRead},
       .after_pass = {FailedReadProvesNothing}},
  };
}

}  // namespace model
