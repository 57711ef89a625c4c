// Acquires, renews and releases the Lease that locks a database realm.
//
// PtahSchema and PtahMigration share one Lease per coordination digest. Each acquisition gets a new
// random epoch; a renewal does not change it. A process takes over from another holder only after
// seeing the Lease unchanged for its full duration on the local monotonic clock, so clock skew is
// irrelevant (takeover-waits-for-expiry). That observation is stored in api::Memory, so a restart
// begins the wait again.
//
// See: lifecycle/rules/lease_rule.h, docs/lifecycle/objects.md#lease.

#ifndef LIFECYCLE_LEASE_TARGET_LOCK_H_
#define LIFECYCLE_LEASE_TARGET_LOCK_H_

#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/memory.h"
#include "lifecycle/api/operation.pb.h"

namespace lifecycle::lease {

// Identifies the realm to lock and the operation that will hold it. Does not own the strings.
struct Request {
  absl::string_view coordination_digest;
  absl::string_view resource_uid;
  absl::string_view operation_id;
  int64_t duration_seconds = 0;           // For bounds, see docs/lifecycle/objects.md#constants.
  absl::string_view expected_epoch = "";  // The epoch recorded by the caller; empty if none.
  // If set, it is called between reading a free Lease and taking it, and must fail unless the
  // operation is still recorded. See Fence.
  std::function<absl::Status()> confirm = nullptr;
};

struct Acquisition {
  bool acquired = false;
  // If not acquired: the time until the Lease expires unless its holder renews it.
  int64_t wait_ms = 0;
  // If not acquired: an earlier write of this call hit a conflict.
  bool after_conflict = false;
  // If acquired: the current epoch, and whether this is a different acquisition than expected.
  std::string epoch = "";
  bool continuity_lost = false;
  // If not OK, the caller is still the holder but the API server rejected the renewal with this
  // possibly persistent error.
  absl::Status refused = absl::OkStatus();
};

// Acquires or renews the realm's Lease. Returns `acquired == false` if another holder has it.
// Errors: InvalidArgument for a malformed request; FailedPrecondition if another holder's Lease has
// no valid duration or timestamp; Aborted after five conflicts; any other API error.
absl::StatusOr<Acquisition> Acquire(api::Client& client, api::Memory& memory,
                                    absl::string_view coordination_namespace,
                                    const Request& request);

// Whether a release also writes a free or missing Lease.
//
// A deposed manager may be about to take the Lease for that operation. It has called
// Request::confirm before the operation was retired, and so has read the Lease before the release.
// The release's write makes its write conflict (fence-the-lease).
enum class Fence { kNo, kYes };

// What a Lease must have in common with a release.
//
// A pass can stop between taking the Lease and recording its epoch. The holder alone identifies the
// acquisition once the operation is retired, because no operation's ID is used again.
enum class Match { kHolderAndEpoch, kHolder };

enum class Released {
  kNotHeld,       // The operation does not hold the Lease, or no longer does.
  kLeftToExpire,  // It holds the Lease under another epoch than the release names.
};

// Clears the Lease's holder if the Lease matches `release`. Also succeeds if the Lease is missing
// or does not match, so the call can be repeated.
// Errors: InvalidArgument if `release` is incomplete; Aborted after five conflicts; any other API
// error.
absl::StatusOr<Released> Release(api::Client& client, api::Memory& memory,
                                 absl::string_view coordination_namespace,
                                 absl::string_view resource_uid,
                                 const api::PendingLockRelease& release, Fence fence = Fence::kNo,
                                 Match match = Match::kHolderAndEpoch);

}  // namespace lifecycle::lease

#endif  // LIFECYCLE_LEASE_TARGET_LOCK_H_
