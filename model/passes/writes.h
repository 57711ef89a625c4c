// Lists the operator's durable writes and classifies stored changes against that list.
//
// A change is classified by comparing the object before and after it; the controller does not label
// its writes. One patch can match several entries. A change that matches none, or changes a field
// that its entries do not declare, violates every-write-is-listed.
//
// To declare a write, add it to `Write`, and give it an entry in `kWrites` and a case in WritesOf.
//
// See: docs/internals/design.md#classifying-durable-writes.

#ifndef MODEL_PASSES_WRITES_H_
#define MODEL_PASSES_WRITES_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "lifecycle/api/env.h"
#include "sim/apiserver/interner.h"

namespace model {

enum class Write : uint8_t {
  kFinalizerAdded,
  kClaimWritten,
  kApprovalReserved,
  kApprovalMarkedStale,
  kLeaseHeld,
  kLeaseEpochRecorded,
  kLeaseLossRecorded,
  kPlanProjected,
  kSnapshotStored,
  kSnapshotDropped,
  kApprovalSpent,
  kDispatchMark,
  kJobCreated,
  kMarkWithdrawn,
  kJobRecorded,
  kJobAdopted,
  kJobCleanupSet,
  kApplySucceeded,
  kApplyUnknown,
  kCopyWritten,
  kRunAccounted,
  kLeaseReleased,
  kLeaseFenced,
  kLeaseEvicted,
  kReleaseCleared,
  kFailedReleaseRecorded,
  kClaimDiscarded,
  kReadingRetried,
  kSchemaReadingRecorded,
  kArtifactRecorded,
  kFailureShown,
  kWaitingShown,
  kVerificationDropped,
  kFinalizerRemoved,
  kPodEvidenceMerged,
  kProofLeaseLost,
  kSchemaPlanCreated,
  kPlanChunkCreated,
  kPlanMadeReady,
  kProofSettled,
  kProofWaived,
  kSchemaPlanRecorded,
  kFirstBindingRecorded,
  kSchemaBindingRotated,
  kRetiredPlanCleared,
  kRetiredReadingFound,
  kRetiredReadingEnded,
  kRetiredApplyFound,
  kRetiredApplyEnded,
  kRetirementReasonCleared,
  kStrayRetirementDropped,
  kMigrationBindingRotated,
  kCopyRewritten,
  kRecordRestored,
  kHistoryRecorded,
  kCopyRemoved,
  kMigrationPlanCreated,
  kMigrationPlanRecorded,
  kMigrationPlanDropped,
  kRunAcknowledged,
  kAcknowledgmentEvaluated,
  kProofAbandoned,
  kSchemaClaimEndedByDeletion,
  kMigrationClaimEndedByDeletion,
};
inline constexpr size_t kWriteCount =
    static_cast<size_t>(Write::kMigrationClaimEndedByDeletion) + 1;
static_assert(kWriteCount <= 64, "WriteSet has one bit for each write");

// Returns every write, in the order of the enum.
std::array<Write, kWriteCount> AllWrites();

struct WriteInfo {
  absl::string_view name;   // "dispatch-mark".
  absl::string_view title;  // A short noun phrase for tables.
  absl::string_view does;   // A verb phrase for timelines: "creates the Job".
  // The JSON paths that it may change, separated by spaces and without "status.". Empty for a write
  // that only creates an object.
  absl::string_view fields = {};
  absl::string_view definition;
  bool schema = true;  // Whether this family makes the write in the current design.
  bool migration = true;
};

// Returns the name and description of a durable write.
const WriteInfo& InfoOf(Write write);

// Returns the write of this name; nullopt for any other text.
std::optional<Write> WriteByName(absl::string_view name);

class WriteSet {
 public:
  constexpr WriteSet() = default;
  constexpr WriteSet(Write write)  // NOLINT: one write is a set of one.
      : bits_(uint64_t{1} << static_cast<unsigned>(write)) {}
  constexpr bool Has(Write write) const { return (bits_ & WriteSet(write).bits_) != 0; }
  constexpr bool empty() const { return bits_ == 0; }
  constexpr WriteSet operator|(WriteSet other) const { return FromBits(bits_ | other.bits_); }
  constexpr WriteSet& operator|=(WriteSet other) { return *this = *this | other; }
  constexpr uint64_t bits() const { return bits_; }
  static constexpr WriteSet FromBits(uint64_t bits) {
    WriteSet set;
    set.bits_ = bits;
    return set;
  }
  friend bool operator==(const WriteSet&, const WriteSet&) = default;
  friend auto operator<=>(const WriteSet&, const WriteSet&) = default;

 private:
  uint64_t bits_ = 0;
};

// Lets a WriteSet be an argument of sim::Memo::Call.
inline void AddToKey(WriteSet writes, base::Hasher& key) { key.Int(writes.bits()); }

// Returns "dispatch-mark" or "copy-written+run-accounted", in their order; "unlisted" for the empty
// set.
std::string WriteNames(WriteSet writes);

// Describes a change classified as `writes`, such as "claims the Apply" or "renews the Lease".
std::string DescribeWrite(WriteSet writes, sim::Handle before, sim::Handle after);

// Distinguishes job-recorded from job-adopted, which change the same fields.
struct WriteContext {
  bool created_in_this_pass = false;  // The pass sent the create of the Job whose UID it records.
};

// Classifies a stored change; returns an empty set if it is unlisted. `before` is null for a
// create, and `after` is null if the object was removed.
WriteSet WritesOf(const lifecycle::api::Request& request, sim::Handle before, sim::Handle after,
                  const WriteContext& context);

// Returns the paths that a stored request changes although none of `writes` declares them.
std::vector<std::string> UndeclaredFields(WriteSet writes, const lifecycle::api::Request& request,
                                          sim::Handle before, sim::Handle after);

// Whether the writes end the cleanup of a retired Apply's Job, in any design.
inline bool ClearsRetiredApply(WriteSet writes) {
  return writes.Has(Write::kRetiredApplyEnded) || writes.Has(Write::kRetirementReasonCleared);
}

}  // namespace model

#endif  // MODEL_PASSES_WRITES_H_
