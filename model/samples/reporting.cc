// Checks errors-are-not-ignored and events-follow-writes.

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/names.h"
#include "model/passes/objects.h"
#include "model/samples/rerun.h"

namespace model::samples {
namespace {

ResourceView StartOf(const OriginalPass& pass) {
  return ViewOf(pass.record.trace.start->Find(pass.record.trace.resource)->object);
}

const api::EventCall* FindEvent(const Rerun& rerun, absl::string_view reason) {
  for (const api::EventCall& event : rerun.events) {
    if (event.reason == reason) return &event;
  }
  return nullptr;
}

bool DefersCleanup(const Rerun& rerun) {
  return FindEvent(rerun, "RealmReleaseDeferred") != nullptr ||
         FindEvent(rerun, api::event::kMigrationJobCleanupDeferred) != nullptr;
}

// Whether the lifecycle lets a pass continue after the failure of request `at`.
bool MayContinue(const OriginalPass& pass, const Rerun& rerun, size_t at) {
  const ResourceView start = StartOf(pass);
  const Request& failed = rerun.requests[at];
  if (DefersCleanup(rerun)) return true;  // account-before-cleanup.
  const bool applying = start.claim != nullptr && IsApply(*start.claim);
  // Storing a changed epoch, or a wait for the Lease, is part of a renewal.
  const WriteSet writes = pass.record.trace.writes;
  const bool new_epoch =
      writes.Has(Write::kLeaseLossRecorded) || writes.Has(Write::kLeaseEpochRecorded);
  const bool has_read_lease = at > 0 && rerun.requests[at - 1].kind == api::Kind::kLease;
  const auto of_lease = [&](const Request& one) {
    const bool confirms_the_claim = one.kind == api::Kind::kPtahMigration && at > 0;
    const bool shows_the_wait = one.write && has_read_lease && writes.Has(Write::kWaitingShown);
    return one.kind == api::Kind::kLease || shows_the_wait ||
           (new_epoch && (one.write || confirms_the_claim));
  };
  // wait-for-a-deleted-migrations-run always ends with a renewal, and ignores its result.
  if (applying && start.migration != nullptr && IsDeleting(start) &&
      (of_lease(failed) || !rerun.result.status.ok())) {
    return std::all_of(rerun.requests.begin() + at + 1, rerun.requests.end(), of_lease);
  }
  if (failed.write || !rerun.result.requeue_after_ms) return false;
  // A failed check for a live executor counts as finding one, and the Pods that are listed only
  // for a condition can wait. failed-read-proves-nothing checks the verdicts that follow.
  const bool repeated = std::any_of(rerun.requests.begin(), rerun.requests.begin() + at,
                                    [&](const Request& one) { return one.kind == failed.kind; });
  if (failed.kind == api::Kind::kJob)
    return applying &&
           (repeated || start.schema != nullptr || start.claim->lease_continuity_lost());
  return failed.kind == api::Kind::kPod && (at + 1 == rerun.requests.size() ||
                                            (applying && (repeated || start.migration != nullptr)));
}

// Whether the pass creates a Job, or changes another holder's Lease, after Lease write `at` fails.
bool ActsWithoutTheLease(const OriginalPass& pass, size_t at, Error error) {
  const Rerun rerun = pass.With({.failing = at, .error = error});
  return std::any_of(
      rerun.requests.begin() + at + 1, rerun.requests.end(), [&](const Request& one) {
        return (one.kind == api::Kind::kJob && one.create) ||
               (one.kind == api::Kind::kLease && one.write && error == Error::kTakeover);
      });
}

}  // namespace

std::vector<std::string> IgnoredErrors(const OriginalPass& pass) {
  std::vector<std::string> wrong;
  const Rerun original = pass.With({});
  if (!original.result.status.ok())
    return {"(no error can be tried, because the unchanged pass now fails)"};
  for (size_t at = 0; at < original.requests.size(); ++at) {
    const Request& failed = original.requests[at];
    if (failed.write && failed.kind == api::Kind::kLease) {
      if (ActsWithoutTheLease(pass, at, Error::kForbidden))
        wrong.push_back("a rejected Lease write");
      if (ActsWithoutTheLease(pass, at, Error::kTakeover))
        wrong.push_back("a takeover just before its Lease write");
    }
    const Rerun rerun = pass.With({.failing = at});
    const bool stops = !rerun.result.status.ok() && rerun.requests.size() == at + 1;
    if (stops || MayContinue(pass, rerun, at)) continue;
    wrong.push_back(absl::StrCat("a timeout of the ", api::KindName(failed.kind),
                                 failed.write ? " write" : " read", " at ", failed.site.file, ":",
                                 failed.site.line));
  }
  const Rerun gone = pass.With({.key = pass.record.trace.resource});
  if (!gone.result.status.ok() || gone.result.requeue_after_ms)
    wrong.push_back("NotFound for its resource");
  return wrong;
}

std::vector<std::string> WrongEvents(const OriginalPass& pass) {
  const Rerun rerun = pass.With({});
  const ResourceView start = StartOf(pass);
  const WriteSet writes = pass.record.trace.writes;
  Fields events;
  const auto expect = [&](const char* reason, bool due) {
    events.Expect(reason, (FindEvent(rerun, reason) != nullptr) == due);
  };
  expect(api::event::kOperationStarted, writes.Has(Write::kJobRecorded));
  expect(api::event::kUnresolvedRunRestored,
         writes.Has(Write::kRecordRestored) && !writes.Has(Write::kRunAccounted));
  expect("OperationRetried", start.migration != nullptr && writes.Has(Write::kReadingRetried));
  expect("RealmReleaseNotStaged", false);
  events.Expect("a deferral without a failure", !DefersCleanup(rerun));
  if (!IsDeleting(start) && start.unresolved == nullptr &&
      !start.meta->annotations().contains(api::annotation::kUnresolvedRun))
    expect("UnresolvedRunLost", false);
  for (const api::EventCall& event : rerun.events) {
    const bool started = event.reason == api::event::kOperationStarted;
    events.Expect(event.reason,
                  event.about == *start.key && !event.message.empty() && event.warning != started);
    if (!started || start.claim == nullptr) continue;
    events.Expect(event.reason, absl::StrContains(event.message, start.claim->type()) &&
                                    absl::StrContains(event.message, start.claim->job_name()));
  }
  return events.wrong();
}

}  // namespace model::samples
