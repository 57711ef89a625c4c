#include "model/guarantees/exemptions.h"

#include "absl/algorithm/container.h"
#include "lifecycle/api/identity.h"
#include "lifecycle/api/names.h"
#include "model/guarantees/spec.h"
#include "model/passes/check_context.h"
#include "sim/state/actor.h"

namespace model::guarantees {
namespace {

namespace api = lifecycle::api;

bool IsByOperator(const Case& at) { return at.step.actor == Actor::kOperator; }
bool WasPaused(const Case& at) { return IsByOperator(at) && at.step.write->trace.resumed; }
ResourceView Before(const Case& at) { return ResourceAt(at.step.before, at.truth.resource); }
ResourceView After(const Case& at) { return ResourceAt(at.step.after, at.truth.resource); }

// Whether a paused pass takes the Lease for a claim that has gone since it was read.
bool TakesLeaseLate(const Case& at) { return WasPaused(at) && !at.facts.was.holds_lease; }

// --- namespace-outlives-its-runs ---

bool IsInDeletedNamespace(const Case& at) {
  return sim::Contains(at.step.before.truth.deleted_namespaces, at.truth.resource.namespace_);
}

bool WarnedInVain(const Case& at, absl::string_view subject) {
  return IsInDeletedNamespace(at) && IsByOperator(at) && HasWarnedOf(at.step.write->trace, subject);
}

constexpr Cause kNamespaceDeleted = {"A user has deleted its namespace.", IsInDeletedNamespace};
constexpr Cause kRunWarningRefused = {
    "The pass warns of the run, but the terminating namespace refuses the Event.",
    [](const Case& at) { return WarnedInVain(at, at.facts.id); }};
constexpr Cause kLeaseWarningRefused = {
    "The pass warns of the Lease, but the terminating namespace refuses the Event.",
    [](const Case& at) {
      return MustLetLeaseExpire(at.facts) && WarnedInVain(at, at.facts.lease);
    }};
constexpr Cause kJobWarningRefused = {
    "The pass warns of the Job, but the terminating namespace refuses the Event.",
    [](const Case& at) { return WarnedInVain(at, at.facts.dropped_job.name); }};
constexpr Cause kRequestRefused = {
    .text = "Each pass asks for a person, but the terminating namespace refuses the Event.",
    .explains_hang = [](const StuckResource& at) {
      return at.facts.warns_of_obstacle_to_pass &&
             sim::Contains(at.world.truth.deleted_namespaces, at.view.key->namespace_);
    }};

// --- deletion-is-not-forced ---

bool IsForced(const Case& at) {
  const ResourceView resource = After(at);
  return at.truth.finalizer_removed && (resource.key == nullptr || IsDeleting(resource));
}

constexpr Cause kForcedDeletion = {
    "A user has removed the finalizer, and the resource is deleted before the finalizer is back.",
    [](const Case& at) { return IsForced(at) && !IsByOperator(at); }};
constexpr Cause kRecordedInVain = {
    "The pass stores an unresolved run in a resource whose deletion was forced.",
    [](const Case& at) {
      const api::UnresolvedRun* record = After(at).unresolved;
      return IsForced(at) && record != nullptr && record->operation_id() == at.truth.id;
    }};
constexpr Cause kForcedDuringPause = {
    "The deletion was forced while a pass was about to take the Lease.",
    [](const Case& at) { return IsForced(at) && TakesLeaseLate(at); }};

// --- status-is-not-lost ---

constexpr Cause kStatusErased = {
    "A restore erases its status, or a user then erases the copy that was left of it.",
    [](const Case& at) { return at.truth.status_erased && !IsByOperator(at); }};
constexpr Cause kErasedDuringPause = {
    "A restore erased its status while a pass was about to take the Lease.",
    [](const Case& at) { return at.truth.status_erased && TakesLeaseLate(at); }};
constexpr Cause kResourceReplaced = {"A restore has replaced the resource that owns its Job.",
                                     [](const Case& at) { return at.truth.resource_replaced; }};

bool IsWithoutRecords(const Case& at) { return at.truth.status_erased && !at.facts.was.has_copy; }

constexpr Cause kNothingShowsIt = {
    "A restore has erased its status, and the resource owns no unfinished Job that shows the run.",
    [](const Case& at) {
      const auto shows_it = [&](const std::string& name) {
        const auto* job = at.step.before.Get<api::Job>(at.truth.resource.namespace_, name);
        return job != nullptr && !IsTerminal(*job) &&
               sim::ControlledBy(job->metadata(), at.truth.resource_uid);
      };
      return IsWithoutRecords(at) && absl::c_none_of(at.truth.job_names, shows_it);
    }};

// --- lease-is-not-removed ---

constexpr Cause kLeaseRemoved = {"A user has removed or shortened its Lease.",
                                 [](const Case& at) { return at.truth.lease_removed; }};
constexpr Cause kLeaseRemovedDuringPause = {
    "A user removed its Lease during a pause of the pass.",
    [](const Case& at) { return at.truth.lease_removed && WasPaused(at); }};
constexpr Cause kInterleaved = {
    "Another Apply wrote while it ran, and a user had removed the Lease of one of them.",
    [](const Case& at) { return at.truth.interleaved_without_lease; }};

// Whether `other` is elsewhere, or a user has removed its Lease.
bool IsApartOrEvicted(const Case& at, const Executor& other) {
  return !Overlap(at.facts.target, other.target) ||
         at.step.after.truth.operations.Get(std::string(other.operation))->lease_removed;
}

constexpr Cause kOverlapWithoutLease = {
    "A user has removed its Lease, or that of each other executor.", [](const Case& at) {
      const auto is_explained = [&](const Executor& other) { return IsApartOrEvicted(at, other); };
      return at.truth.lease_removed || absl::c_all_of(at.facts.other_executors, is_explained);
    }};
constexpr Cause kNeighboursWithoutLease = {
    "A user has removed the Lease of each other Apply of the realm that can run.",
    [](const Case& at) {
      for (const auto& [id, other] : at.step.before.truth.operations) {
        const bool is_neighbour =
            id != at.truth.id && other.coordination_digest == at.truth.coordination_digest;
        if (is_neighbour && sim::CanRun(at.step.before, other) && !other.lease_removed)
          return false;
      }
      return true;
    }};
constexpr Cause kOvertakenUnseen = {
    "Its own Lease is intact, but an Apply whose Lease a user had removed wrote after it.",
    [](const Case& at) {
      const sim::World& world = at.step.before;
      const bool has_kept_its_lease =
          !at.truth.realm_moved && at.facts.was.has_proof && HoldsProofsRealm(world, Before(at));
      return has_kept_its_lease && at.truth.database >= 0 &&
             world.truth.databases[at.truth.database]->changed_without_lease;
    }};

// --- The other assumptions ---

constexpr Cause kSecondPod = {
    "Kubernetes has started a second executor for a schema's only Job.", [](const Case& at) {
      return at.truth.family == sim::Family::kSchema && at.truth.created == sim::Count::kOne &&
             at.truth.got_second_pod;
    }};
constexpr Cause kBesideSecondPod = {
    "The other executor is a second Pod of the schema's only Job.", [](const Case& at) {
      const auto is_explained = [&](const Executor& other) {
        return other.operation == at.facts.id || IsApartOrEvicted(at, other);
      };
      return kSecondPod.explains(at) && absl::c_all_of(at.facts.other_executors, is_explained);
    }};

constexpr Cause kSuccessUnrecorded = {
    "No status has recorded the success of the earlier Apply.",
    [](const Case& at) { return !(*at.step.before.truth.unseen)->has_recorded_success; }};
constexpr Cause kSameJob = {"Kubernetes has started another executor for the Apply's only Job.",
                            [](const Case& at) {
                              return (*at.step.before.truth.unseen)->operation_id == at.facts.id &&
                                     at.truth.created == sim::Count::kOne;
                            }};
constexpr Cause kSuccessErased = {
    "A restore has erased the status that recorded the earlier Apply.",
    [](const Case& at) { return (*at.step.before.truth.unseen)->status_erased; }};

constexpr Cause kRepointed = {
    "The Secret through which its plan's database was read has been repointed since.",
    [](const Case& at) { return at.truth.secret_repointed; }};

constexpr Cause kCreateRepeats = {
    "A reading's create is still in flight, or was stored during a pause, although its retry has "
    "already made the Job.",
    [](const Case& at) {
      if (!IsByOperator(at) || at.facts.was.is_apply || !at.facts.was.has_claim) return false;
      const api::ActiveOperation& claim = *Before(at).claim;
      const auto* job =
          at.step.before.Get<api::Job>(at.truth.resource.namespace_, claim.job_name());
      const bool has_uid = !claim.job_uid().empty();
      if (!at.facts.dropped_job.lacks_ttl) return has_uid || job != nullptr;
      return WasPaused(at) && has_uid && job->metadata().uid() != claim.job_uid();
    }};

bool ClaimHoldsItsLease(const sim::World& world, const ResourceView& view) {
  const api::Lease* lease = LeaseOf(world, view.claim->coordination_digest());
  return lease != nullptr &&
         lease->spec().holder_identity() == api::HolderIdentity(view.meta->uid(), view.claim->id());
}

constexpr Cause kWriteRejected = {
    .text =
        "The API server keeps rejecting a write other than a Job's cleanup. After dispatch, it "
        "must be a write to the resource, or to a Lease that must be taken again.",
    .explains_hang = [](const StuckResource& at) {
      const sim::World& world = at.world;
      const ResourceView& view = at.view;
      return absl::c_any_of(world.truth.rejections, [&](const sim::PersistentRejection& rejection) {
        if (rejection.everything || rejection.kind == view.key->kind) return true;
        if (rejection.kind == api::Kind::kJob && rejection.verb != api::Verb::kCreate) return false;
        const bool is_dispatched =
            view.claim != nullptr && IsApply(*view.claim) && MayHaveDispatched(*view.claim);
        if (!is_dispatched) return true;
        return rejection.kind == api::Kind::kLease && !ClaimHoldsItsLease(world, view);
      });
    }};

// --- Windows: an Apply without a Job ---

bool WasNeverCreated(const Case& at) { return at.truth.created == sim::Count::kNone; }

bool CreateWasUnclear(const Case& at) {
  return WasNeverCreated(at) && at.step.write->trace.create_ambiguous;
}

bool CreateWasRefused(const Case& at) {
  const PassTrace& trace = at.step.write->trace;
  const std::string& refused_to = at.step.before.truth.operations.Get(at.truth.id)->refused_to;
  const bool knows =
      trace.create_refused || refused_to == trace.start->processes[trace.id.process].name;
  return WasNeverCreated(at) && !trace.create_ambiguous && knows;
}

constexpr Cause kCreateUnclear = {"Its create has just failed ambiguously.", CreateWasUnclear};
constexpr Cause kCreateRefused = {"This process saw its create rejected.", CreateWasRefused};
constexpr Cause kJobNeverSeen = {
    "An earlier pass marked it, and no Job was stored.", [](const Case& at) {
      return WasNeverCreated(at) && !CreateWasUnclear(at) && !CreateWasRefused(at) &&
             !at.step.write->trace.writes.Has(Write::kDispatchMark);
    }};

// --- Windows: a release that is not staged ---

bool IsRetiredAsUncertain(const Case& at) {
  const api::UnresolvedRun* record = After(at).unresolved;
  return record != nullptr && record->operation_id() == at.truth.id &&
         IsUnknownOutcome(record->outcome());
}

// Whether a migration that had this operation's claim in `was` has no claim after the write.
bool IsRetiredSince(const ResourceView& was, const Case& at) {
  const ResourceView is = After(at);
  return IsByOperator(at) && was.claim != nullptr && was.claim->id() == at.truth.id &&
         is.migration != nullptr && is.claim == nullptr;
}

bool RetiresUnstaged(const Case& at) {
  return IsRetiredSince(Before(at), at) && After(at).release == nullptr;
}

bool ReleasesUnstaged(const Case& at) {
  const SentWrite& release = *at.step.write;
  const ResourceView start = ResourceAt(*release.trace.start, release.trace.resource);
  return IsRetiredSince(start, at) &&
         sim::EpochOf(release.before->As<api::Lease>()) == start.claim->lease_epoch();
}

constexpr Cause kRetiresUncertain = {
    "The write retires a migration's claim as unknown.",
    [](const Case& at) { return RetiresUnstaged(at) && IsRetiredAsUncertain(at); }};
constexpr Cause kRetiresOrdinary = {
    "The write retires a migration's claim other than as unknown.",
    [](const Case& at) { return RetiresUnstaged(at) && !IsRetiredAsUncertain(at); }};
constexpr Cause kReleasesUncertain = {
    .text = "The same pass has retired the migration's claim as unknown.",
    .explains = [](const Case& at) { return ReleasesUnstaged(at) && IsRetiredAsUncertain(at); },
    .is_consequence = true};
constexpr Cause kReleasesOrdinary = {
    .text = "The same pass has retired the migration's claim other than as unknown.",
    .explains = [](const Case& at) { return ReleasesUnstaged(at) && !IsRetiredAsUncertain(at); },
    .is_consequence = true};

// --- The other windows ---

constexpr Cause kReasonRewritten = {
    "Someone else rewrites the condition that was the only sign of its retired Job.",
    [](const Case& at) {
      return at.step.actor == Actor::kOther && at.facts.is.has_proof && !at.facts.was.has_claim;
    }};
constexpr Cause kInForeground = {
    "Its resource is being deleted in the foreground.", [](const Case& at) {
      return at.facts.was.has_finalizer &&
             absl::c_linear_search(Before(at).meta->finalizers(), api::kForegroundFinalizer);
    }};
constexpr Cause kNoRecordLeft = {"A restore has erased every record of it.", IsWithoutRecords};
constexpr Cause kUnprotectedSinceRestore = {
    .text = "A restore has erased its status, and the finalizer has gone since.",
    .explains =
        [](const Case& at) { return at.truth.status_erased && !at.facts.was.has_finalizer; },
    .is_consequence = true};
constexpr Cause kRetiredDuringPause = {
    "Its claim was retired while a pass was about to take the Lease.", TakesLeaseLate};

constexpr Cause kReleaseMisses = {
    "The write clears a pending release that names another epoch than its Lease has.",
    [](const Case& at) {
      if (!IsByOperator(at) || !at.facts.was.has_pending_release) return false;
      const api::PendingLockRelease& release = *Before(at).release;
      const api::Lease* lease = LeaseOf(at.step.before, release.coordination_digest());
      return lease != nullptr && sim::EpochOf(*lease) != release.lease_epoch();
    }};

constexpr Cause kStartsUntilTheEnd = {
    "Its SQL may start until the end of its window.", [](const Case& at) {
      return at.truth.dispatch_not_after_ms == at.truth.execution_not_after_ms;
    }};

bool IsRetiredMigration(const Case& at) {
  return at.truth.family == sim::Family::kMigration && !at.facts.was.has_claim;
}

constexpr Cause kRecordedAsUnknown = {
    "A migration has recorded it as unknown.", [](const Case& at) {
      if (!IsRetiredMigration(at)) return false;
      const api::PtahMigrationStatus& status = Before(at).migration->status();
      return at.facts.was.is_unresolved || at.facts.was.has_copy ||
             IsUnknownOutcome(status.last_run().outcome()) ||
             status.resolved_run().operation_id() == at.truth.id;
    }};
constexpr Cause kLetGoEarly = {
    .text = "A migration has retired it, and has removed the finalizer since.",
    .explains =
        [](const Case& at) { return IsRetiredMigration(at) && !at.facts.was.has_finalizer; },
    .is_consequence = true};

bool DatabaseWasUsedBesideAnOrphan(const Case& at) {
  return absl::c_any_of(at.step.after.truth.databases, [](const sim::Database& database) {
    return database.was_used_beside_an_orphan;
  });
}

constexpr Cause kUsedBesideOrphan = {
    "A client has used the database while the statement of a killed executor was running.",
    DatabaseWasUsedBesideAnOrphan};
constexpr Cause kBesideOrphan = {
    "The other executor was killed, and only its statement is still running.", [](const Case& at) {
      return absl::c_all_of(at.facts.other_executors, [&](const Executor& other) {
        return other.target.realm.empty() || IsApartOrEvicted(at, other);
      });
    }};
constexpr Cause kReadBesideOrphan = {
    .text = "Its reading did not wait for the statement of the killed executor.",
    .explains = DatabaseWasUsedBesideAnOrphan,
    .is_consequence = true};

constexpr Cause kCommitMisjudged = {
    "Its executor has taken the lost response to a committed statement for a failure.",
    [](const Case& at) { return at.truth.misjudged_a_commit; }};

// --- The table ---

using enum sim::Assumption;
using enum KnownWindow;

constexpr Exemption kExemptions[] = {
    {kNamespaceOutlivesItsRuns, "operator-stops-no-executor", "deletion", kNamespaceDeleted},
    {kNamespaceOutlivesItsRuns, "no-run-is-forgotten", "remembered", kRunWarningRefused},
    {kNamespaceOutlivesItsRuns, "nothing-is-left-in-silence", "lease", kLeaseWarningRefused},
    {kNamespaceOutlivesItsRuns, "nothing-is-left-in-silence", "job", kJobWarningRefused},
    {kNamespaceOutlivesItsRuns, "recovery-ends", "recovered", kRequestRefused},

    {kDeletionIsNotForced, "operator-stops-no-executor", "deletion", kForcedDeletion},
    {kDeletionIsNotForced, "no-run-is-forgotten", "remembered", kForcedDeletion},
    {kDeletionIsNotForced, "no-run-is-forgotten", "remembered", kRecordedInVain},
    {kDeletionIsNotForced, "nothing-is-left-in-silence", "lease", kForcedDeletion},
    {kDeletionIsNotForced, "nothing-is-left-in-silence", "lease", kForcedDuringPause},
    {kDeletionIsNotForced, "claim-or-record", "never neither", kForcedDeletion},
    {kDeletionIsNotForced, "claim-or-record", "never neither", kRecordedInVain},

    {kStatusIsNotLost, "sql-runs-once", "not again", kSuccessErased},
    {kStatusIsNotLost, "operator-stops-no-executor", "finalizer", kNothingShowsIt},
    {kStatusIsNotLost, "operator-stops-no-executor", "deletion", kResourceReplaced},
    {kStatusIsNotLost, "no-run-is-forgotten", "remembered", kStatusErased},
    {kStatusIsNotLost, "nothing-is-left-in-silence", "lease", kStatusErased},
    {kStatusIsNotLost, "nothing-is-left-in-silence", "lease", kErasedDuringPause},
    {kStatusIsNotLost, "nothing-is-left-in-silence", "job", kStatusErased},
    {kStatusIsNotLost, "claim-or-record", "never neither", kStatusErased},

    {kLeaseIsNotRemoved, "sql-runs-once", "runs once", kInterleaved},
    {kLeaseIsNotRemoved, "one-executor-per-realm", "runs alone", kOverlapWithoutLease},
    {kLeaseIsNotRemoved, "all-before-the-mark", "lease", kLeaseRemovedDuringPause},
    {kLeaseIsNotRemoved, "realm-held-through-the-proof", "last writer", kOvertakenUnseen},
    {kLeaseIsNotRemoved, "every-verdict-is-sound", "lease", kLeaseRemovedDuringPause},
    {kLeaseIsNotRemoved, "every-verdict-is-sound", "neighbours", kNeighboursWithoutLease},
    {kLeaseIsNotRemoved, "every-verdict-is-sound", "last writer", kOvertakenUnseen},
    {kLeaseIsNotRemoved, "every-verdict-is-sound", "takeover", kLeaseRemoved},

    {kUnseenSqlIsRepeatable, "sql-runs-once", "not again", kSuccessUnrecorded},
    {kUnseenSqlIsRepeatable, "sql-runs-once", "not again", kSameJob},
    {kJobRunsOnce, "sql-runs-once", "runs once", kSecondPod},
    {kJobRunsOnce, "one-executor-per-realm", "runs alone", kBesideSecondPod},
    {kSecretIsNotRepointed, "sql-is-authorized", "database", kRepointed},
    {kJobIsStoredOnce, "nothing-is-left-in-silence", "job", kCreateRepeats},
    {kRejectionsEnd, "recovery-ends", "recovered", kWriteRejected},

    {kMissingJob, "unknown-outcome-is-justified", "justified", kJobNeverSeen},
    {kUnclearCreate, "unknown-outcome-is-justified", "justified", kCreateUnclear},
    {kRefusedCreate, "unknown-outcome-is-justified", "justified", kCreateRefused},
    {kRefusedCreate, "refused-create-is-not-lost", "not unknown", kCreateRefused},

    {kUncertainRelease, "nothing-is-left-in-silence", "lease", kRetiresUncertain},
    {kUncertainRelease, "no-owed-release-forgotten", "staged", kRetiresUncertain},
    {kUncertainRelease, "release-only-when-owed", "staged", kReleasesUncertain},
    {kUncertainRelease, "every-verdict-is-sound", "staged", kReleasesUncertain},
    {kOrdinaryRelease, "nothing-is-left-in-silence", "lease", kRetiresOrdinary},
    {kOrdinaryRelease, "no-owed-release-forgotten", "staged", kRetiresOrdinary},
    {kOrdinaryRelease, "release-only-when-owed", "staged", kReleasesOrdinary},
    {kOrdinaryRelease, "every-verdict-is-sound", "staged", kReleasesOrdinary},

    {kRewrittenReason, "nothing-is-left-in-silence", "job", kReasonRewritten},
    {kForegroundDeletion, "operator-stops-no-executor", "deletion", kInForeground},
    {kLostStatusDeleted, "operator-stops-no-executor", "finalizer", kNoRecordLeft},
    {kLostStatusDeleted, "operator-stops-no-executor", "deletion", kUnprotectedSinceRestore},
    {kLeaseOfRetiredClaim, "nothing-is-left-in-silence", "lease", kRetiredDuringPause},
    {kUnrecordedEpoch, "nothing-is-left-in-silence", "lease", kReleaseMisses},
    {kLateStart, "operator-stops-no-executor", "deadline", kStartsUntilTheEnd},
    {kUnresolvedRunDeleted, "operator-stops-no-executor", "finalizer", kRecordedAsUnknown},
    {kUnresolvedRunDeleted, "operator-stops-no-executor", "deletion", kLetGoEarly},
    {kStatementOutlivesItsPod, "sql-runs-once", "runs once", kUsedBesideOrphan},
    {kStatementOutlivesItsPod, "one-executor-per-realm", "runs alone", kBesideOrphan},
    {kStatementOutlivesItsPod, "realm-held-through-the-proof", "last writer", kReadBesideOrphan},
    {kStatementOutlivesItsPod, "every-verdict-is-sound", "last writer", kReadBesideOrphan},
    {kStatementOutlivesItsPod, "every-verdict-is-sound", "orphan", kReadBesideOrphan},
    {kLostCommit, "status-is-true", "outcome", kCommitMisjudged},
    {kLostCommit, "status-is-true", "files", kCommitMisjudged},
};

bool IsInForce(const Exemption& row, const Transition& step) {
  if (const auto* assumption = std::get_if<sim::Assumption>(&row.ground))
    return step.before.truth.assumptions.Has(*assumption);
  return step.concessions.Has(std::get<KnownWindow>(row.ground));
}

}  // namespace

std::span<const Exemption> Exemptions() { return kExemptions; }

const Exemption* FindExemption(absl::string_view property, absl::string_view clause,
                               const Transition& step, const sim::OperationTruth& operation) {
  const sim::OperationTruth* latest = step.after.truth.operations.Get(operation.id);
  const sim::OperationTruth& truth = latest != nullptr ? *latest : operation;
  const Operation facts = Observe(step, truth);
  for (const Exemption& row : kExemptions) {
    const bool applies = row.property == property && row.clause == clause && IsInForce(row, step);
    if (applies && row.cause.explains({step, truth, facts})) return &row;
  }
  return nullptr;
}

const Exemption* FindExemptionOfHang(const StuckResource& resource) {
  for (const Exemption& row : kExemptions) {
    const bool applies =
        row.cause.explains_hang != nullptr &&
        resource.world.truth.assumptions.Has(std::get<sim::Assumption>(row.ground));
    if (applies && row.cause.explains_hang(resource)) return &row;
  }
  return nullptr;
}

absl::string_view GuaranteeBrokenBy(KnownWindow window) {
  for (const Exemption& row : kExemptions) {
    if (row.ground != decltype(row.ground)(window)) continue;
    for (const Guarantee& guarantee : Guarantees()) {
      if (guarantee.name == row.property) return guarantee.name;
    }
  }
  return {};
}

}  // namespace model::guarantees
