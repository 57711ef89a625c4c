#include "lifecycle/lease/target_lock.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/digest.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/identity.h"
#include "lifecycle/api/names.h"
#include "lifecycle/rules/create_class.h"
#include "lifecycle/rules/lease_rule.h"
#include "lifecycle/rules/names_rule.h"

namespace lifecycle::lease {
namespace {

using StoredLease = std::optional<api::Stored<api::Lease>>;

absl::string_view EpochOf(const api::Lease& lease) {
  const auto& annotations = lease.metadata().annotations();
  const auto found = annotations.find(api::annotation::kLeaseEpoch);
  return found == annotations.end() ? absl::string_view() : absl::string_view(found->second);
}

// A Lease without a duration and a timestamp could never expire.
bool TimingValid(const api::LeaseSpec& spec) {
  return spec.lease_duration_seconds() > 0 &&
         (spec.renew_time_ms() != 0 || spec.acquire_time_ms() != 0);
}

api::LeaseObservation ObservationOf(const api::Stored<api::Lease>& lease) {
  api::LeaseObservation seen;
  seen.version = lease.version;
  seen.uid = lease->metadata().uid();
  seen.holder = lease->spec().holder_identity();
  seen.duration_seconds = lease->spec().lease_duration_seconds();
  seen.acquire_time_ms = lease->spec().acquire_time_ms();
  seen.renew_time_ms = lease->spec().renew_time_ms();
  seen.transitions = lease->spec().lease_transitions();
  return seen;
}

// Classifies the result of a Lease write. The caller retries after a lost race.
rules::LeaseWrite Outcome(const absl::Status& status) {
  if (status.ok()) return rules::LeaseWrite::kOk;
  const bool lost =
      api::IsConflict(status) || api::IsAlreadyExists(status) || api::IsNotFound(status);
  return lost ? rules::LeaseWrite::kLostRace : rules::LeaseWrite::kOtherError;
}

// The renew time never decreases, even if this node's clock is behind.
void Renew(int64_t now_ms, int64_t duration_seconds, api::LeaseSpec& spec) {
  spec.set_lease_duration_seconds(duration_seconds);
  spec.set_renew_time_ms(std::max(now_ms, spec.renew_time_ms()));
}

// Reads and writes one realm's Lease during a single Acquire or Release call.
class Lock {
 public:
  Lock(api::Client& client, api::Memory& memory, absl::string_view coordination_namespace,
       std::string name)
      : client_(client),
        memory_(memory),
        namespace_(coordination_namespace),
        name_(std::move(name)) {}

  // Returns nullopt if the Lease does not exist.
  absl::StatusOr<StoredLease> Read() {
    absl::StatusOr<api::Stored<api::Lease>> read = client_.Get<api::Lease>(namespace_, name_);
    if (read.ok()) return StoredLease(*std::move(read));
    if (api::IsNotFound(read.status())) return StoredLease();
    return read.status();
  }

  // Returns the milliseconds until another holder's Lease expires; 0 once this process has seen it
  // unchanged for its full duration.
  int64_t ObserveForeign(const api::Stored<api::Lease>& lease) {
    const auto known = memory_.leases.find(name_);
    std::optional<api::LeaseObservation> before;
    if (known != memory_.leases.end()) before = known->second;
    rules::ForeignExpiry expiry =
        rules::ObserveForeign(ObservationOf(lease), before, client_.MonotonicMs());
    if (expiry.memory) {
      memory_.leases[name_] = *std::move(expiry.memory);
    } else {
      Forget();
    }
    return expiry.remaining_ms;
  }
  void Forget() { memory_.leases.erase(name_); }

  absl::Status Create(const rules::LeaseRequest& request, const std::string& epoch) {
    api::Lease lease = NewLease(epoch);
    api::LeaseSpec& spec = *lease.mutable_spec();
    const int64_t now_ms = client_.WallMs();
    spec.set_holder_identity(std::string(request.holder));
    spec.set_acquire_time_ms(now_ms);
    spec.set_lease_transitions(0);
    Renew(now_ms, request.duration_ms / 1000, spec);
    return client_.Create(std::move(lease)).status();
  }

  // Takes a released or lapsed Lease under a new epoch.
  absl::Status Take(const api::Stored<api::Lease>& stored, const rules::LeaseRequest& request,
                    const std::string& epoch) {
    api::Lease next = *stored;
    (*next.mutable_metadata()->mutable_annotations())[api::annotation::kLeaseEpoch] = epoch;
    api::LeaseSpec& spec = *next.mutable_spec();
    const int64_t now_ms = client_.WallMs();
    spec.set_holder_identity(std::string(request.holder));
    spec.set_acquire_time_ms(std::max(now_ms, spec.acquire_time_ms()));
    spec.set_lease_transitions(NextTransition(spec.lease_transitions()));
    Renew(now_ms, request.duration_ms / 1000, spec);
    return Update(stored, std::move(next));
  }

  absl::Status RenewOwn(const api::Stored<api::Lease>& stored, int64_t duration_seconds) {
    api::Lease next = *stored;
    Renew(client_.WallMs(), duration_seconds, *next.mutable_spec());
    return Update(stored, std::move(next));
  }

  // The epoch stays, so that a repeated release of the same acquisition is recognised.
  absl::Status Empty(const api::Stored<api::Lease>& stored) {
    api::Lease next = *stored;
    api::LeaseSpec& spec = *next.mutable_spec();
    spec.set_holder_identity("");
    spec.set_renew_time_ms(std::max(client_.WallMs(), spec.renew_time_ms()));
    return Update(stored, std::move(next));
  }

  // Frees another holder's lapsed Lease. The transition distinguishes this from a release.
  absl::StatusOr<api::Stored<api::Lease>> Evict(const api::Stored<api::Lease>& stored) {
    api::Lease next = *stored;
    next.mutable_spec()->set_holder_identity("");
    next.mutable_spec()->set_lease_transitions(NextTransition(next.spec().lease_transitions()));
    return client_.Update(stored, std::move(next), api::Subresource::kMain);
  }

  // Gives a free or missing Lease a new epoch, so that the write always changes it. A Lease that
  // looks released needs that too, because a user may have emptied it before the claim was retired.
  absl::Status WriteFence(const StoredLease& stored, absl::string_view resource_uid) {
    client_.Journal("fence-the-lease");
    const std::string epoch =
        rules::EpochFromRandom(client_.Random16(resource_uid, api::kLeaseEpochPurpose));
    if (!stored) return client_.Create(NewLease(epoch)).status();
    api::Lease next = **stored;
    (*next.mutable_metadata()->mutable_annotations())[api::annotation::kLeaseEpoch] = epoch;
    return Update(*stored, std::move(next));
  }

 private:
  api::Lease NewLease(const std::string& epoch) const {
    api::Lease lease;
    api::ObjectMeta& meta = *lease.mutable_metadata();
    meta.set_namespace_(namespace_);
    meta.set_name(name_);
    (*meta.mutable_labels())[api::label::kManagedBy] = api::label::kManagedByValue;
    (*meta.mutable_labels())[api::label::kCoordination] = api::label::kDatabaseTarget;
    (*meta.mutable_annotations())[api::annotation::kLeaseEpoch] = epoch;
    return lease;
  }

  absl::Status Update(const api::Stored<api::Lease>& stored, api::Lease next,
                      api::Site site = api::Site::Here()) {
    return client_.Update(stored, std::move(next), api::Subresource::kMain, site).status();
  }

  static int64_t NextTransition(int64_t transitions) {
    return transitions == std::numeric_limits<int64_t>::max() ? transitions : transitions + 1;
  }

  api::Client& client_;
  api::Memory& memory_;
  const std::string namespace_;
  const std::string name_;
};

absl::Status ConcurrentUpdate() {
  return absl::AbortedError("every attempt to write the realm's Lease hit a conflict");
}

// The decision and write result of one attempt to acquire or renew the Lease.
struct Attempt {
  rules::LeaseDecision decision;
  std::string epoch = "";  // The Lease's epoch if the write succeeded.
  absl::Status written = absl::OkStatus();
};

class Acquiring {
 public:
  Acquiring(api::Client& client, Lock& lock, const Request& request,
            const rules::LeaseRequest& wanted)
      : client_(client), lock_(lock), request_(request), wanted_(wanted) {}

  // Errors: the Lease could not be read, or the operation was not confirmed.
  absl::StatusOr<Attempt> TryOnce() {
    ASSIGN_OR_RETURN(const StoredLease stored, lock_.Read());
    std::optional<rules::StoredLease> facts;
    if (stored) {
      facts = rules::StoredLease{.holder = (*stored)->spec().holder_identity(),
                                 .epoch = EpochOf(**stored),
                                 .timing_valid = TimingValid((*stored)->spec())};
    }
    Attempt attempt;
    attempt.decision = rules::DecideAcquire(facts, wanted_, RemainingMs(stored, facts));
    switch (attempt.decision.step) {
      case rules::LeaseStep::kContended:
      case rules::LeaseStep::kMalformed:
        break;
      case rules::LeaseStep::kRenew:
        attempt.epoch = std::string(facts->epoch);
        attempt.written = lock_.RenewOwn(*stored, wanted_.duration_ms / 1000);
        break;
      case rules::LeaseStep::kCreate:
        attempt.epoch = NewEpoch();
        RETURN_IF_ERROR(Confirm());
        attempt.written = lock_.Create(wanted_, attempt.epoch);
        break;
      case rules::LeaseStep::kTake: {
        attempt.epoch = NewEpoch();
        const absl::StatusOr<api::Stored<api::Lease>> freed = WithoutLapsedHolder(*stored);
        attempt.written = freed.status();
        if (!freed.ok()) break;
        RETURN_IF_ERROR(Confirm());
        attempt.written = lock_.Take(*freed, wanted_, attempt.epoch);
        break;
      }
    }
    return attempt;
  }

 private:
  absl::Status Confirm() const { return request_.confirm ? request_.confirm() : absl::OkStatus(); }

  // A release fences only a free Lease, because a write to a held one would delay its expiry. So a
  // takeover that relies on the fence frees the Lease first.
  absl::StatusOr<api::Stored<api::Lease>> WithoutLapsedHolder(
      const api::Stored<api::Lease>& stored) {
    const std::string& holder = stored->spec().holder_identity();
    const bool is_foreign = !holder.empty() && holder != wanted_.holder;
    if (!request_.confirm || !is_foreign) return stored;
    return lock_.Evict(stored);
  }

  // Returns the time left on another holder's Lease. Otherwise drops the observation and returns 0.
  int64_t RemainingMs(const StoredLease& stored, const std::optional<rules::StoredLease>& facts) {
    const bool foreign = facts && !facts->holder.empty() && facts->holder != wanted_.holder;
    if (foreign && facts->timing_valid) return lock_.ObserveForeign(*stored);
    lock_.Forget();
    return 0;
  }

  // Generated once per Acquire call and reused across retries.
  const std::string& NewEpoch() {
    if (new_epoch_.empty()) {
      new_epoch_ = rules::EpochFromRandom(client_.Random16(request_.resource_uid, "lease epoch"));
    }
    return new_epoch_;
  }

  api::Client& client_;
  Lock& lock_;
  const Request& request_;
  const rules::LeaseRequest& wanted_;
  std::string new_epoch_;
};

}  // namespace

absl::StatusOr<Acquisition> Acquire(api::Client& client, api::Memory& memory,
                                    absl::string_view coordination_namespace,
                                    const Request& request) {
  const std::string holder = rules::HolderIdentity(request.resource_uid, request.operation_id);
  const rules::LeaseRequest wanted = {.coordination_digest = request.coordination_digest,
                                      .coordination_namespace = coordination_namespace,
                                      .holder = holder,
                                      .duration_ms = request.duration_seconds * 1000,
                                      .expected_epoch = request.expected_epoch};
  RETURN_IF_ERROR(rules::ValidateLeaseRequest(wanted));
  Lock lock(client, memory, coordination_namespace, rules::LeaseName(request.coordination_digest));
  Acquiring acquiring(client, lock, request, wanted);
  for (int number = 1;; ++number) {
    ASSIGN_OR_RETURN(Attempt attempt, acquiring.TryOnce());
    const rules::LeaseDecision& decision = attempt.decision;
    if (decision.step == rules::LeaseStep::kContended) {
      return Acquisition{
          .acquired = false, .wait_ms = decision.wait_ms, .after_conflict = number > 1};
    }
    if (decision.step == rules::LeaseStep::kMalformed) {
      return absl::FailedPreconditionError(
          absl::StrCat("the Lease ", rules::LeaseName(request.coordination_digest),
                       " has a holder without a valid duration or time; delete the Lease once that "
                       "holder has stopped"));
    }
    switch (rules::AfterLeaseWrite(Outcome(attempt.written), number)) {
      case rules::AttemptResult::kDone:
        return Acquisition{.acquired = true,
                           .epoch = std::move(attempt.epoch),
                           .continuity_lost = decision.continuity_lost};
      case rules::AttemptResult::kReadAgain:
        break;
      case rules::AttemptResult::kConcurrentUpdate:
        return ConcurrentUpdate();
      case rules::AttemptResult::kError:
        if (decision.step != rules::LeaseStep::kRenew || !rules::WasRefused(attempt.written)) {
          return attempt.written;
        }
        return Acquisition{.acquired = true,
                           .epoch = std::move(attempt.epoch),
                           .continuity_lost = decision.continuity_lost,
                           .refused = attempt.written};
    }
  }
}

absl::StatusOr<Released> Release(api::Client& client, api::Memory& memory,
                                 absl::string_view coordination_namespace,
                                 absl::string_view resource_uid,
                                 const api::PendingLockRelease& release, Fence fence, Match match) {
  if (!api::IsDigest(release.coordination_digest()) || release.operation_id().empty()) {
    return absl::InvalidArgumentError(
        "the release needs a coordination digest and an operation ID");
  }
  const std::string holder = rules::HolderIdentity(resource_uid, release.operation_id());
  Lock lock(client, memory, coordination_namespace,
            rules::LeaseName(release.coordination_digest()));
  for (int attempt = 1;; ++attempt) {
    ASSIGN_OR_RETURN(const StoredLease stored, lock.Read());
    const rules::ReleaseStep step = rules::DecideRelease(
        {.request_has_epoch = !release.lease_epoch().empty(),
         .stored = stored.has_value(),
         .holder_equal = stored && (*stored)->spec().holder_identity() == holder,
         .epoch_equal =
             match == Match::kHolder || (stored && EpochOf(**stored) == release.lease_epoch())});
    if (step == rules::ReleaseStep::kError) {
      return absl::InvalidArgumentError("the release has no Lease epoch");
    }
    const bool is_free = !stored || (*stored)->spec().holder_identity().empty();
    const bool needs_fence = fence == Fence::kYes && is_free;
    if (step == rules::ReleaseStep::kNothingToDo && !needs_fence) {
      const bool holds = stored && (*stored)->spec().holder_identity() == holder;
      return holds ? Released::kLeftToExpire : Released::kNotHeld;
    }
    const absl::Status written =
        needs_fence ? lock.WriteFence(stored, resource_uid) : lock.Empty(*stored);
    switch (rules::AfterLeaseWrite(Outcome(written), attempt)) {
      case rules::AttemptResult::kDone:
        return Released::kNotHeld;
      case rules::AttemptResult::kReadAgain:
        break;
      case rules::AttemptResult::kConcurrentUpdate:
        return ConcurrentUpdate();
      case rules::AttemptResult::kError:
        return written;
    }
  }
}

}  // namespace lifecycle::lease
