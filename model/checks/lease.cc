// Checks how the Lease of a realm is acquired, renewed, taken over and released.

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/identity.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/retirement.h"
#include "model/checks/compare.h"
#include "model/checks/documented_waits.h"
#include "model/checks/queries.h"
#include "sim/apiserver/interner.h"

namespace model {
namespace {

namespace api = lifecycle::api;
using sim::Count;
using sim::OperationTruth;

void NoResultAfterALostLease(const CheckContext& context, Findings& findings) {
  if (!IsAccount(context)) return;
  const api::ActiveOperation& claim = *context.before.claim;
  const api::Lease* lease = LeaseOf(context.world, claim.coordination_digest());
  const bool same = lease != nullptr && context.operation != nullptr &&
                    lease->spec().holder_identity() == context.operation->holder &&
                    EpochOf(*lease) == claim.lease_epoch() && !claim.lease_continuity_lost() &&
                    !context.operation->realm_moved;
  findings.Expect(same, [&] {
    return absl::StrCat(context.Name(), ": an outcome was read although the realm's epoch changed");
  });
}

// A Plan also holds the Lease, so its result is invalid after a loss.
void PlanNeedsItsLease(const CheckContext& context, Findings& findings) {
  const api::ActiveOperation* claim = context.before.claim;
  if (claim == nullptr || IsApply(*claim) || claim->lease_epoch().empty()) return;
  if (context.before.proof != nullptr || PlanUidOf(context.after).empty() ||
      PlanUidOf(context.after) == PlanUidOf(context.before)) {
    return;
  }
  const api::Lease* lease = LeaseOf(context.world, claim->coordination_digest());
  const bool same = lease != nullptr && EpochOf(*lease) == claim->lease_epoch() &&
                    !claim->lease_continuity_lost();
  findings.Expect(same, [&] {
    return absl::StrCat(context.Name(), ": accepted a plan although the Lease epoch changed");
  });
}

// A proof that loses its Lease must restart with an unknown outcome.
void ProofNeedsItsLease(const CheckContext& context, Findings& findings) {
  const api::PendingObservation* before = context.before.proof;
  const api::PendingObservation* after = context.after.proof;
  if (before == nullptr || after == nullptr || before->lease_epoch() == after->lease_epoch())
    return;
  const bool restarts =
      after->outcome() == api::proof_outcome::kOutcomeUnknown && !after->plan_required();
  findings.Expect(restarts, [&] {
    return absl::StrCat(context.Name(),
                        ": did not restart its proof after the Lease epoch changed");
  });
}

void TakeoverWaitsForExpiry(const CheckContext& context, Findings& findings) {
  if (!TakesOver(context.write)) return;
  const api::Lease& before = context.write.before->As<api::Lease>();
  const std::string& foreign = before.spec().holder_identity();
  const bool watched = HasWatchedLapse(context.trace, before, context.world.now_ms);
  findings.Expect(watched, [&] {
    return absl::StrCat(context.Name(), ": took the Lease from ", foreign,
                        " without having watched it lapse");
  });
}

// The epoch is all that shows a previous holder that it did not hold the Lease continuously.
void NewHolderHasNewEpoch(const CheckContext& context, Findings& findings) {
  if (!context.write.writes.Has(Write::kLeaseHeld) || context.write.before == nullptr) return;
  const api::Lease& before = context.write.before->As<api::Lease>();
  const api::Lease& after = context.write.after->As<api::Lease>();
  if (before.spec().holder_identity() == after.spec().holder_identity()) return;
  findings.Expect(EpochOf(before) != EpochOf(after), [&] {
    return absl::StrCat(context.Name(), ": took the Lease but kept the previous holder's epoch");
  });
}

void ReleaseOnlyWhenOwed(const CheckContext& context, Findings& findings) {
  if (!context.write.writes.Has(Write::kLeaseReleased)) return;
  const api::Lease& lease = context.write.before->As<api::Lease>();
  const bool owed = IsNamedByARelease(context.world, lease);
  const OperationTruth* holder = HolderOf(context.world, lease);
  const bool can_run = holder != nullptr && sim::CanRun(context.world, *holder);
  const Clause clause{can_run ? "" : "staged", context.write, holder};
  findings.Expect(clause, owed && !can_run, [&] {
    return absl::StrCat(
        context.Name(), ": released the Lease ",
        can_run ? "while its executor can still write" : "without a matching pendingLockRelease");
  });
}

// A schema must not release its Apply's Lease until the proof is settled.
void RealmHeldThroughTheProof(const CheckContext& context, Findings& findings) {
  if (!context.write.writes.Has(Write::kLeaseReleased)) return;
  const OperationTruth* operation = HolderOf(context.world, context.write.before->As<api::Lease>());
  if (operation == nullptr || !operation->mutating || operation->family != sim::Family::kSchema) {
    return;
  }
  const ResourceView resource = context.Resource();
  const bool proving =
      resource.proof != nullptr && resource.proof->apply_operation_id() == operation->id;
  findings.Expect(!proving, [&] {
    return absl::StrCat(context.Name(), ": released the Lease while its proof is open");
  });
}

// Whether a conservative controller must assume that the operation can still write.
bool MayStillWrite(const sim::World& world, const OperationTruth& operation) {
  if (operation.creates_in_flight != Count::kNone || sim::CanRun(world, operation)) return true;
  for (const std::string& name : operation.job_names) {
    const api::Job* job = world.Get<api::Job>(operation.resource.namespace_, name);
    if (job == nullptr) continue;
    if (!IsTerminal(*job)) return true;
  }
  // Pods can outlive their Job.
  return std::any_of(operation.job_uids.begin(), operation.job_uids.end(),
                     [&](const std::string& uid) {
                       const auto pods = PodsOf(world, uid);
                       return std::any_of(pods.begin(), pods.end(),
                                          [](const api::Pod* pod) { return !HasStopped(*pod); });
                     });
}

// One acquisition of a Lease.
struct OwedRelease {
  const OperationTruth* operation;
  std::string epoch;

  bool IsNamedBy(const api::PendingLockRelease& release) const {
    return release.operation_id() == operation->id && release.lease_epoch() == epoch;
  }
};

// Returns the release that becomes due with this write, if any.
std::optional<OwedRelease> ReleaseOwedBy(const CheckContext& context) {
  if (context.before.key == nullptr || context.after.key == nullptr) return std::nullopt;
  // Find the Lease acquisition whose last record this write removes.
  std::string operation_id, epoch;
  if (context.before.proof != nullptr && context.after.proof == nullptr) {
    operation_id = context.before.proof->apply_operation_id();
    epoch = context.before.proof->lease_epoch();
  } else if (context.before.claim != nullptr && context.after.claim == nullptr &&
             context.before.proof == nullptr && context.after.proof == nullptr) {
    operation_id = context.before.claim->id();
    epoch = context.before.claim->lease_epoch();
  }
  const OperationTruth* operation = context.OperationOf(operation_id);
  if (operation == nullptr || epoch.empty()) return std::nullopt;
  const api::Lease* lease = LeaseOf(context.world, operation->coordination_digest);
  if (lease == nullptr || lease->spec().holder_identity() != operation->holder ||
      EpochOf(*lease) != epoch) {
    return std::nullopt;
  }
  if (operation->family == sim::Family::kMigration && operation->mutating) {
    if (MayStillWrite(context.world, *operation)) return std::nullopt;
    // After a failed read, the controller must assume that the executor is running.
    if (context.trace.read_failed) return std::nullopt;
    // Until its deadline, a run counts as active unless it was observed to end.
    const bool horizon_passed =
        !context.trace.stale_clock &&
        context.WallMs() >= operation->execution_not_after_ms + operation->grace_ms;
    if (operation->marked && !horizon_passed && context.before.claim != nullptr &&
        !EndIsSeen(context.world, operation->resource.namespace_, context.before.claim->job_name(),
                   context.before.claim->job_uid())) {
      return std::nullopt;
    }
  }
  return OwedRelease{operation, epoch};
}

// Whether the pass released the Lease, or failed to and then tried to record the release.
bool ReleasesOrRecords(const PassRecord& record, const OwedRelease& owed) {
  if (record.trace.writes.Has(Write::kLeaseReleased)) return true;
  return record.trace.faulted &&
         std::any_of(record.writes.begin(), record.writes.end(), [&](const SentWrite& write) {
           if (write.request.key != record.trace.resource || write.request.body == nullptr)
             return false;
           const auto& sent = static_cast<const api::PtahMigration&>(*write.request.body);
           return owed.IsNamedBy(sent.status().pending_lock_release());
         });
}

void NoOwedReleaseForgotten(const CheckContext& context, Findings& findings) {
  const std::optional<OwedRelease> owed = ReleaseOwedBy(context);
  if (!owed) return;
  const api::PendingLockRelease* release = context.after.release;
  const bool staged = release != nullptr && owed->IsNamedBy(*release);
  const Clause clause{"staged", context.write, owed->operation};
  findings.Expect(clause, staged, [&] {
    return absl::StrCat(context.Name(),
                        ": removed the last record of a held Lease without staging its release");
  });
}

// The pending release is the last record of its acquisition, so it must outlast the acquisition.
void ReleasePrecedesItsRemoval(const CheckContext& context, Findings& findings) {
  const api::PendingLockRelease* release = context.before.release;
  const api::PendingLockRelease* kept = context.after.release;
  if (release == nullptr || (kept != nullptr && SameMessage(*release, *kept))) return;
  const api::Lease* lease = LeaseOf(context.world, release->coordination_digest());
  const bool held = lease != nullptr && EpochOf(*lease) == release->lease_epoch() &&
                    lease->spec().holder_identity() ==
                        api::HolderIdentity(context.before.meta->uid(), release->operation_id());
  findings.Expect(!held, [&] {
    return absl::StrCat(context.Name(), ": removed pendingLockRelease without releasing the Lease");
  });
}

// A read-only claim releases its Lease only after its Job ends (account-for-a-lost-lease,
// wait-for-a-deleted-schemas-job, suspend-a-schema).
void ReaderHasEnded(const CheckContext& context, Findings& findings) {
  const api::ActiveOperation* claim = context.before.claim;
  const api::PendingLockRelease* owed = context.after.release;
  if (context.before.schema == nullptr || claim == nullptr || IsApply(*claim) || owed == nullptr ||
      claim->lease_epoch().empty() || owed->lease_epoch() != claim->lease_epoch()) {
    return;
  }
  const bool reads = MayStillRead(context, claim->job_name(), claim->job_uid());
  findings.Expect(!reads, [&] {
    return absl::StrCat(context.Name(), ": staged the Lease release while ", claim->job_name(),
                        " may still read the database");
  });
}

void LeaseOutlivesTheExecutor(const CheckContext& context, Findings& findings) {
  if (context.write.request.key.kind != api::Kind::kLease || context.write.after == nullptr) return;
  const api::Lease& lease = context.write.after->As<api::Lease>();
  const OperationTruth* holder = HolderOf(context.world, lease);
  if (holder == nullptr || !holder->mutating) return;
  // A schema renews its Lease throughout. A migration's must last without renewal.
  const int64_t margin_ms = holder->family == sim::Family::kMigration ? 120'000 : 0;
  // Another manager may have set the deadline, so the fastest clock measures the time left.
  int64_t renewed_ms = lease.spec().renew_time_ms();
  for (const sim::Process& process : context.world.processes) {
    renewed_ms = std::max(renewed_ms, context.world.now_ms + process.wall_offset_ms);
  }
  const int64_t lapse = renewed_ms + lease.spec().lease_duration_seconds() * 1000;
  findings.Expect(lapse >= holder->execution_not_after_ms + margin_ms, [&] {
    return absl::StrCat(context.Name(), ": the Lease may lapse ",
                        (lapse - holder->execution_not_after_ms) / 1000,
                        " s after the execution deadline, less than ", margin_ms / 1000);
  });
}

void ContentionDoesNotStarve(const PassContext& context, Findings& findings) {
  if (AwaitedLease(context) == nullptr) return;
  const auto& requeue_ms = context.result.requeue_after_ms;
  findings.Expect(requeue_ms && *requeue_ms <= kPollMaxMs, [&] {
    return absl::StrCat(context.Name(),
                        ": did not requeue within a minute while waiting for a Lease");
  });
}

constexpr int64_t kStopGraceMs = 30'000;

// Whether the Pod's active deadline and grace period have passed.
bool IsOverByItsClock(const api::Pod& pod, const CheckContext& context) {
  return context.world.now_ms >= DeadlineOfReading(pod, context.timing()) + kStopGraceMs;
}

// Whether the Job may start a Pod: it is not finishing, suspended or scaled to zero.
bool MayStart(const api::Job& job) {
  const api::JobSpec& spec = job.spec();
  const bool paused = spec.suspend() || (spec.has_parallelism() && spec.parallelism() == 0);
  return !paused && std::none_of(job.status().conditions().begin(), job.status().conditions().end(),
                                 [](const api::JobCondition& condition) {
                                   return condition.status() == api::condition_status::kTrue &&
                                          condition.type() != api::condition::kJobSuspended;
                                 });
}

// Returns `job` as the pass read it before a pause, or else `job` itself. A user can resume a
// suspended Job at any time after that read, and no order of reads can detect it.
const api::Job* AsRead(const api::Job* job, const CheckContext& context) {
  const sim::PausedPass* paused = context.process().work[context.trace.id.work].paused.get();
  const api::Job* latest = job;
  if (paused == nullptr) return job;
  for (const api::Response& response : paused->responses) {
    const auto* read = dynamic_cast<const api::Job*>(response.stored.object.get());
    if (read != nullptr && read->metadata().uid() == job->metadata().uid()) latest = read;
  }
  return latest;
}

// The limit on compared takeovers per scenario. They differ little from each other.
constexpr size_t kTakeoversMax = 200;

// Returns `world` with the Lease renewed. Only the version changes, as if the holder's clock
// lagged.
sim::World Renewed(const sim::World& world, const api::Key& key) {
  sim::World renewed = world;
  ++renewed.Find(key)->version;
  return renewed;
}

// See renew-for-the-proof and abandon-the-proof.
void ProofRenewsItsLease(const PassContext& context, Findings& findings) {
  if (IsSuspended(context.start)) return;
  const std::optional<std::string> error = ProofRenewalError(context);
  if (!error) return;
  findings.Expect(error->empty(), [&] { return absl::StrCat(context.Name(), ": ", *error); });
}

void ProofAttributesOnlyWhatItHeld(const CheckContext& context, Findings& findings) {
  if (context.before.schema == nullptr || context.after.schema == nullptr) return;
  if (context.before.proof == nullptr || context.after.proof != nullptr) return;
  const bool attributed = AttributesApply(context);
  const OperationTruth* apply = context.OperationOf(context.before.proof->apply_operation_id());
  const sim::World& world = *context.write.world_before;
  const bool has_run = apply != nullptr && apply->database >= 0;
  const bool ours = has_run && !WasOvertaken(world, *apply);
  const Clause clause{"last writer", context.write, apply};
  findings.Expect(clause, !attributed || ours, [&] {
    return absl::StrCat(
        context.Name(),
        ": attributed convergence to an Apply although the database changed afterwards");
  });
}

bool ShowsAStall(const SentWrite& write) {
  return write.writes == Write::kWaitingShown &&
         IsTrue(ConditionsOf(ViewOf(write.after)), api::condition::kStalled);
}

// A pass stores nothing between a failed attempt to hold a Lease and a successful one.
void LeaseIsConfirmed(const PassRecord& record, Findings& findings) {
  bool unconfirmed = false;
  for (const SentWrite& write : record.writes) {
    const api::Request& request = write.request;
    if (request.key.kind == api::Kind::kLease) {
      const bool holds =
          request.body != nullptr &&
          !static_cast<const api::Lease&>(*request.body).spec().holder_identity().empty();
      // A refusal does not suggest another holder, and must not block an outcome.
      unconfirmed = holds && !write.response.status.ok() && write.rejection == WriteFault::kNone &&
                    write.fault != WriteFault::kRefused;
      if (unconfirmed) findings.At(write.position).Premise();
    } else if (unconfirmed && write.stored && !ShowsAStall(write)) {
      findings.At(write.position).Violate([&] {
        return absl::StrCat(api::ShortName(write.trace.resource), ": wrote ",
                            api::ShortName(request.key),
                            " after failing to acquire or renew the Lease");
      });
    }
  }
}

// A pass performs or records each release that its design does not stage.
void UnstagedReleaseIsMade(const PassContext& pass, Findings& findings) {
  const PassRecord& record = pass.record;
  const bool stages_all = record.trace.concessions->windows.empty();
  for (const SentWrite& write : record.writes) {
    // After a lost response, the pass cannot know that the claim is retired.
    if (!write.stored || !write.response.status.ok()) continue;
    if (ViewOf(write.after).migration == nullptr || ViewOf(write.after).claim != nullptr ||
        ViewOf(write.before).claim == nullptr)
      continue;
    const CheckContext context = ContextOfWrite(write);
    const std::optional<OwedRelease> owed = ReleaseOwedBy(context);
    if (!owed) continue;
    const bool is_staged = stages_all || context.after.release != nullptr;
    findings.Expect(is_staged || ReleasesOrRecords(record, *owed), [&] {
      return absl::StrCat(
          context.Name(),
          ": retired a claim, but neither released its Lease nor recorded a failed release");
    });
  }
}

}  // namespace

bool MayStillRead(const CheckContext& context, const std::string& job_name,
                  const std::string& job_uid) {
  const auto* job = context.world.Get<api::Job>(context.trace.resource.namespace_, job_name);
  const OperationTruth* reading = OperationOfJob(context.world, job_name);
  if (job != nullptr) {
    const std::string& uid = job->metadata().uid();
    const bool is_its_job = job_uid.empty()
                                ? reading != nullptr && sim::Contains(reading->job_uids, uid)
                                : uid == job_uid;
    if (!is_its_job) job = nullptr;
  }
  // The Pod of an overdue Job is refused once no claim names that Job.
  const auto may_start = [&](const api::Job& one) {
    return MayStart(one) && context.world.now_ms < DeadlineOfReading(one, context.timing());
  };
  if (job != nullptr && may_start(*job) && may_start(*AsRead(job, context))) return true;
  const auto pods = PodsOf(context.world, job == nullptr ? job_uid : job->metadata().uid());
  return std::any_of(pods.begin(), pods.end(), [&](const api::Pod* pod) {
    return !HasStopped(*pod) && !IsOverByItsClock(*pod, context);
  });
}

void Comparer::Takeover(const SentWrite& write, Findings& findings) {
  if (!TakesOver(write) || write.trace.start->Find(write.request.key) == nullptr) return;
  if (!all_ && takeovers_ >= kTakeoversMax) return;
  ++takeovers_;
  const sim::World renewed = Renewed(*write.trace.start, write.request.key);
  const bool taken =
      ConclusionOf(runner_, renewed, write.trace.id).verdicts.Has(Verdict::kTakeOver);
  findings.For("takeover-waits-for-expiry").Expect(!taken, [&] {
    return absl::StrCat(api::ShortName(write.trace.resource),
                        ": takes over the Lease even if its holder has just renewed it");
  });
}

bool WasOvertaken(const sim::World& world, const OperationTruth& apply) {
  return world.truth.databases[apply.database]->last_changed_by != apply.id;
}

bool HasWatchedLapse(const PassTrace& trace, const api::Lease& lease, int64_t now_ms) {
  const sim::Process& process = trace.start->processes[trace.id.process];
  const auto& observations = process.MemoryOf(trace.id.work)->leases;
  const auto found = observations.find(lease.metadata().name());
  const sim::Entry* stored = trace.start->Find(api::KeyOf(lease));
  if (found == observations.end() || stored == nullptr) return false;
  const api::LeaseObservation& seen = found->second;
  // The holder and the time can repeat, if the Lease is released and taken again in one instant.
  const bool is_unchanged = seen.uid == lease.metadata().uid() && seen.version == stored->version &&
                            seen.holder == lease.spec().holder_identity() &&
                            seen.renew_time_ms == lease.spec().renew_time_ms();
  const int64_t watched_ms = now_ms - process.started_ms - seen.first_seen_ms;
  return is_unchanged && watched_ms >= lease.spec().lease_duration_seconds() * 1000;
}

bool IsNamedByARelease(const sim::World& world, const api::Lease& lease) {
  return std::ranges::any_of(world.objects, [&](const sim::Entry& entry) {
    const ResourceView view = ViewOf(entry.object);
    if (view.release == nullptr) return false;
    const std::string& id = view.release->operation_id();
    const bool is_retried = view.claim != nullptr && view.claim->id() == id;
    return lease.spec().holder_identity() == api::HolderIdentity(view.meta->uid(), id) &&
           (!is_retried || view.release->lease_epoch() == EpochOf(lease));
  });
}

bool NeverExpires(const api::Lease& lease) {
  const bool has_time = lease.spec().renew_time_ms() != 0 || lease.spec().acquire_time_ms() != 0;
  return !has_time || lease.spec().lease_duration_seconds() <= 0;
}

const OperationTruth* HolderOf(const sim::World& world, const api::Lease& lease) {
  for (const auto& [id, operation] : world.truth.operations) {
    if (operation.holder == lease.spec().holder_identity()) return &operation;
  }
  return nullptr;
}

const api::Lease* AwaitedLease(const PassContext& context) {
  const PassTrace& trace = context.trace;
  if (trace.faulted || !trace.writes.empty() || !context.result.status.ok()) return nullptr;
  const ResourceView& now = context.now;
  const bool proves = now.proof != nullptr;
  if (!proves) {
    if (now.claim == nullptr || now.claim->lease_epoch().empty()) return nullptr;
    // Until its retry, a failed claim does not ask for the Lease.
    if (*now.phase == api::phase::kFailed && NextTimeOf(now) > context.WallMs()) return nullptr;
    // block-on-an-unreadable-copy: the claim waits for a person, and must not take the Lease.
    if (HasUnreadableCopy(now)) return nullptr;
  }
  const api::Lease* lease = LeaseOf(
      context.end, proves ? now.proof->coordination_digest() : now.claim->coordination_digest());
  if (lease == nullptr) return nullptr;
  const std::string& holder = lease->spec().holder_identity();
  const std::string& id = proves ? now.proof->apply_operation_id() : now.claim->id();
  return holder.empty() || holder == api::HolderIdentity(now.meta->uid(), id) ? nullptr : lease;
}

std::optional<std::string> ProofRenewalError(const PassContext& context) {
  const ResourceView& start = context.start;
  if (context.IsDisturbed()) return std::nullopt;
  if (start.proof == nullptr || context.now.proof == nullptr || !context.result.status.ok())
    return std::nullopt;
  // A pass may put other work first, if the next one follows at once.
  const bool has_other_work = start.claim != nullptr || start.release != nullptr ||
                              api::HasRetirement(start.schema->status()) ||
                              !SameComponents(BindingOf(start), *context.process().configuration);
  if (has_other_work && context.result.requeue_after_ms == 0) return std::nullopt;
  if (!HoldsProofsRealm(context.begin(), start) || !HoldsProofsRealm(context.end, context.now))
    return std::nullopt;
  const api::Lease* lease = LeaseOf(context.end, start.proof->coordination_digest());
  const bool renewed = context.trace.writes.Has(Write::kLeaseHeld) &&
                       lease->spec().renew_time_ms() >= context.WallMs();
  const bool requeues =
      context.result.requeue_after_ms &&
      *context.result.requeue_after_ms < start.proof->lease_duration_seconds() * 1000;
  if (!renewed) return "did not renew the Lease for its open proof";
  return requeues ? "" : "did not requeue before the Lease for its open proof expires";
}

std::vector<PropertyInfo> LeaseInvariants() {
  return {
      {.name = "no-result-after-a-lost-lease",
       .level = Level::kInvariant,
       .risk = Risk::kTwoAtOnce,
       .definition = "The result of an operation that lost its Lease is not trusted.",
       .check = "When a known outcome or a plan is recorded, the Lease has the claim's epoch (for "
                "an Apply, also its holder) and no loss was recorded. A proof whose epoch changes "
                "restarts with an unknown outcome. After a conflict or timeout in acquiring or "
                "renewing the Lease, a pass stores nothing else until a retry succeeds. A pass "
                "that takes the Lease changes its epoch.",
       .at_write = {NewHolderHasNewEpoch},
       .at_change = {NoResultAfterALostLease, PlanNeedsItsLease, ProofNeedsItsLease},
       .of_record = {LeaseIsConfirmed}},
      {.name = "takeover-waits-for-expiry",
       .level = Level::kInvariant,
       .risk = Risk::kTwoAtOnce,
       .definition = "A process takes over a Lease only after observing it unchanged for its full "
                     "duration.",
       .check = "At each takeover, by the process's monotonic clock. Rerun against a renewed "
                "Lease, the pass must not take it.",
       .at_write = {TakeoverWaitsForExpiry}},
      {.name = "release-only-when-owed",
       .level = Level::kInvariant,
       .risk = Risk::kTwoAtOnce,
       .definition = "A Lease is released only when a stored record requires it and its holder "
                     "can no longer write.",
       .check = "At each release, a `pendingLockRelease` names the operation. If that is to be "
                "retried, it names the epoch too.",
       .at_write = {ReleaseOnlyWhenOwed}},
      {.name = "no-owed-release-forgotten",
       .level = Level::kInvariant,
       .risk = Risk::kStuck,
       .definition = "The write that removes the last record of a held Lease also stages its "
                     "release, unless a migration's Apply may still write. The release stays "
                     "pending until the Lease is released.",
       .check = "That write stores `pendingLockRelease`. An Apply may still write if it was not "
                "observed to end and its deadline has not passed, or if the pass could not read "
                "its Job or Pods; its Lease expires instead. When `pendingLockRelease` is removed "
                "or replaced, the Lease no longer has its holder and epoch.",
       .at_write = {ReleasePrecedesItsRemoval},
       .at_change = {NoOwedReleaseForgotten},
       .after_pass = {UnstagedReleaseIsMade}},
      {.name = "realm-held-through-the-proof",
       .level = Level::kInvariant,
       .risk = Risk::kTwoAtOnce,
       .definition = "A PtahSchema holds its Lease from its Apply until the proof is settled.",
       .check = "No proof is open at a release. Each pass on a proof that meets no fault or pause "
                "renews the Lease and requeues before it expires, or does other work and requeues "
                "at once. At attribution, the database is unchanged since the Apply.",
       .at_write = {RealmHeldThroughTheProof},
       .at_change = {ProofAttributesOnlyWhatItHeld},
       .after_pass = {ProofRenewsItsLease}},
      {.name = "lease-outlives-the-executor",
       .level = Level::kInvariant,
       .risk = Risk::kTwoAtOnce,
       .definition = "A Lease lasts at least as long as the Apply that it protects.",
       .check = "Each write of an Apply's Lease covers `executionNotAfter`, plus two minutes for "
                "a migration, which stops renewing when its claim is retired.",
       .at_write = {LeaseOutlivesTheExecutor}},
      {.name = "reading-keeps-its-realm",
       .level = Level::kInvariant,
       .risk = Risk::kTwoAtOnce,
       .definition = "A PtahSchema that abandons a Plan releases the Lease only after the Plan's "
                     "Job has ended.",
       .check = "When the release is staged, the Job cannot start a Pod or is past its deadline, "
                "and no Pod can still read.",
       .at_change = {ReaderHasEnded}},
      {.name = "contention-does-not-starve",
       .level = Level::kInvariant,
       .risk = Risk::kStuck,
       .definition = "A claim or proof that waits for a Lease requeues within a minute, so that "
                     "it notices the release.",
       .check = "When a fault-free pass leaves it waiting for another holder.",
       .after_pass = {ContentionDoesNotStarve}},
  };
}

}  // namespace model
