// Checks errors-are-not-ignored and events-follow-writes.

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/patch.h"
#include "model/catalog/objects.h"
#include "model/checks/sampled/rerun.h"

namespace model::sampled {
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

bool WarnsOfMore(const Rerun& original, const Rerun& rerun) {
  return std::ranges::any_of(rerun.events, [&](const api::EventCall& event) {
    return event.warning && FindEvent(original, event.reason) == nullptr;
  });
}

// Whether a migration has warned of a failure in setting a TTL, or after it has retired its claim
// (account-before-cleanup).
bool DefersCleanup(const OriginalPass& pass, const Rerun& original, const Rerun& rerun, size_t at) {
  const auto stages_release = [](const Request& one) {
    const auto* migration = dynamic_cast<const api::PtahMigration*>(one.stored.get());
    return migration != nullptr && migration->status().has_pending_lock_release();
  };
  const Request& failed = rerun.requests[at];
  const bool sets_ttl = failed.kind == api::Kind::kJob && failed.write && !failed.create;
  const bool releases =
      std::any_of(rerun.requests.begin(), rerun.requests.begin() + at, stages_release);
  return StartOf(pass).migration != nullptr && (sets_ttl || releases) &&
         WarnsOfMore(original, rerun);
}

// Whether the lifecycle lets a pass continue after the failure of request `at`.
bool MayContinue(const OriginalPass& pass, const Rerun& rerun, size_t at) {
  const ResourceView start = StartOf(pass);
  const Request& failed = rerun.requests[at];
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
  // report-a-refusal: the status shows why a reading's Job is not created, and the pass then fails.
  if (failed.kind == api::Kind::kJob && failed.create && !applying) {
    return !rerun.result.status.ok() && rerun.requests.size() == at + 2 &&
           rerun.requests.back().kind == start.key->kind;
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

// Whether the pass makes the failure of request `at` known, writes nothing more, and will be
// retried.
bool OnlyReportsIt(const Rerun& original, const Rerun& rerun, size_t at) {
  const bool writes_on = std::any_of(rerun.requests.begin() + at + 1, rerun.requests.end(),
                                     [](const Request& one) { return one.write; });
  const bool requeues = WarnsOfMore(original, rerun) && rerun.result.requeue_after_ms.has_value();
  return !writes_on && (!rerun.result.status.ok() || requeues);
}

// Whether the pass sends the same writes and has the same result, although the read `at` fails. A
// read that matters differs in another kind of pass: the one in which it finds something.
bool IsOptionalRead(const Rerun& original, const Rerun& rerun, size_t at) {
  const auto writes_of = [](const Rerun& one) {
    std::vector<Request> writes = one.requests;
    std::erase_if(writes, [](const Request& request) { return !request.write; });
    return writes;
  };
  const auto is_same = [](const Request& one, const Request& other) {
    if (one.stored == nullptr || other.stored == nullptr) return one.stored == other.stored;
    return one.kind == other.kind && api::Equal(*one.stored, *other.stored);
  };
  return !rerun.requests[at].write && rerun.result.status.ok() &&
         rerun.result.requeue_after_ms == original.result.requeue_after_ms &&
         std::ranges::equal(writes_of(original), writes_of(rerun), is_same);
}

// All other Events are Warnings.
constexpr absl::string_view kNormalEvents[] = {api::event::kOperationStarted};

}  // namespace

Fields IgnoredErrors(const OriginalPass& pass) {
  Fields found;
  const Rerun original = pass.With({});
  if (!original.result.status.ok()) {
    found.Expect("(no error can be tried, because the unchanged pass now fails)", false);
    return found;
  }
  for (size_t at = 0; at < original.requests.size(); ++at) {
    const Request& failed = original.requests[at];
    if (failed.write && failed.kind == api::Kind::kLease) {
      found.Expect("a rejected Lease write", !ActsWithoutTheLease(pass, at, Error::kForbidden));
      found.Expect("a takeover just before its Lease write",
                   !ActsWithoutTheLease(pass, at, Error::kTakeover));
    }
    const Rerun rerun = pass.With({.failing = at});
    const bool stops = !rerun.result.status.ok() && rerun.requests.size() == at + 1;
    if (stops || DefersCleanup(pass, original, rerun, at) || MayContinue(pass, rerun, at)) continue;
    const std::string timeout = absl::StrCat("a timeout of the ", api::KindName(failed.kind),
                                             failed.write ? " write" : " read", " at ",
                                             failed.site.file, ":", failed.site.line);
    const bool is_optional = IsOptionalRead(original, rerun, at);
    if (is_optional || OnlyReportsIt(original, rerun, at)) {
      found.Add({.subject = "the reaction to " + timeout,
                 .was = "the pass returns the error at once",
                 .now = is_optional ? "the pass goes on as if the read had succeeded"
                                    : "the pass reports the error in another way, or later",
                 .edit = "model/checks/sampled/reporting.cc: MayContinue"});
    } else {
      found.Expect(timeout, false);
    }
  }
  const Rerun gone = pass.With({.key = pass.record.trace.resource});
  found.Expect("NotFound for its resource",
               gone.result.status.ok() && !gone.result.requeue_after_ms);
  return found;
}

Fields WrongEvents(const OriginalPass& pass) {
  const Rerun rerun = pass.With({});
  const ResourceView start = StartOf(pass);
  const WriteSet writes = pass.record.trace.writes;
  Fields events;
  const auto expect = [&](const char* reason, bool due) {
    const auto text = [](bool is_emitted) {
      return std::string(is_emitted ? "emitted" : "not emitted");
    };
    events.Pin(absl::StrCat("the Event ", reason), text(FindEvent(rerun, reason) != nullptr),
               text(due));
  };
  expect(api::event::kOperationStarted, writes.Has(Write::kJobRecorded));
  expect(api::event::kUnresolvedRunRestored,
         writes.Has(Write::kRecordRestored) && !writes.Has(Write::kRunAccounted));
  expect("OperationRetried", start.migration != nullptr && writes.Has(Write::kReadingRetried));
  expect("RealmReleaseNotStaged", false);
  expect("RealmReleaseDeferred", false);
  expect(api::event::kMigrationJobCleanupDeferred, false);
  if (!IsDeleting(start) && start.unresolved == nullptr &&
      !start.meta->annotations().contains(api::annotation::kUnresolvedRun))
    expect("UnresolvedRunLost", false);
  for (const api::EventCall& event : rerun.events) {
    const bool is_normal = std::ranges::count(kNormalEvents, event.reason) > 0;
    if (event.warning == is_normal) {
      events.Add(
          {.subject = "the Event " + event.reason,
           .was = is_normal ? "a Normal Event" : "not emitted, or a Warning",
           .now = absl::StrCat(event.warning ? "a Warning: " : "a Normal Event: ", event.message),
           .edit = "model/checks/sampled/reporting.cc: kNormalEvents"});
    }
    events.Pin("the object of an Event", api::ShortName(event.about), api::ShortName(*start.key));
    if (event.message.empty()) events.Pin("the message of an Event", event.message, "any text");
  }
  return events;
}

}  // namespace model::sampled
