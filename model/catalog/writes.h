// Lists the operator's durable writes and classifies stored changes against that list.
//
// A change is classified by comparing the object before and after it; the controller does not label
// its writes. One patch can match several entries. There are three sorts of writes:
//
// - A recognized write has a name in `Write`, by which checks refer to it, and a case in writes.cc.
// - A declared write is identified by its kind and fields, in declared_writes.cc.
// - Any other is Write::kUndeclared. It is checked like the rest, and every-write-is-listed reports
//   a declaration for it.
//
// See: docs/internals/design.md#classifying-durable-writes.

#ifndef MODEL_CATALOG_WRITES_H_
#define MODEL_CATALOG_WRITES_H_

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/env.h"
#include "sim/apiserver/interner.h"

namespace model {

// The values after kUndeclared stand for the declared writes, in their order.
enum class Write : uint32_t {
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
  kUndeclared,
};

// Returns the recognized writes in the order of the enum, and then the declared ones.
const std::vector<Write>& AllWrites();

inline bool IsRecognized(Write write) { return write < Write::kUndeclared; }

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
  bool derives_row = false;  // It gets a row in the table of an Apply, if an Apply makes it.
};

// Returns the name and description of a durable write.
const WriteInfo& InfoOf(Write write);

// Returns the write of this name; nullopt for any other text.
std::optional<Write> WriteByName(absl::string_view name);

class WriteSet {
 public:
  WriteSet() = default;
  WriteSet(Write write) { Add(write); }  // NOLINT: one write is a set of one.

  bool Has(Write write) const {
    for (const Write member : members_) {
      if (member == write) return true;
    }
    return false;
  }
  bool HasAnyOf(const WriteSet& others) const;
  bool empty() const { return members_.empty(); }

  // Iterate in the order of the enum.
  const Write* begin() const { return members_.begin(); }
  const Write* end() const { return members_.end(); }

  WriteSet& operator|=(const WriteSet& others);
  WriteSet operator|(const WriteSet& others) const { return WriteSet(*this) |= others; }
  friend bool operator==(const WriteSet& a, const WriteSet& b) { return a.members_ == b.members_; }
  friend std::strong_ordering operator<=>(const WriteSet& a, const WriteSet& b);

 private:
  void Add(Write write);

  absl::InlinedVector<Write, 10> members_;  // Sorted. Few passes make more writes.
};

// Whether one of `writes` is declared or undeclared, so that no check knows it by name.
bool HasUnrecognized(const WriteSet& writes);

// Lets a WriteSet be an argument of sim::Memo::Call.
void AddToKey(const WriteSet& writes, base::Hasher& key);

// Returns "dispatch-mark" or "copy-written+run-accounted", in their order.
std::string WriteNames(const WriteSet& writes);

// Describes a change classified as `writes`, such as "claims the Apply" or "renews the Lease".
std::string DescribeWrite(const WriteSet& writes, sim::Handle before, sim::Handle after);

// Distinguishes job-recorded from job-adopted, which change the same fields.
struct WriteContext {
  bool created_in_this_pass = false;  // The pass sent the create of the Job whose UID it records.
};

// Returns the verb with which the request is declared. A patch counts as an update.
lifecycle::api::Verb DeclaredVerbOf(const lifecycle::api::Request& request);

// Classifies a stored change. The result is never empty. `before` is null for a create, and `after`
// is null if the object was removed.
WriteSet WritesOf(const lifecycle::api::Request& request, sim::Handle before, sim::Handle after,
                  const WriteContext& context);

// Returns the paths that a stored request changes although neither `writes` nor any declaration has
// them. For an undeclared create, they are the fields of the object outside its metadata.
std::vector<lifecycle::api::FieldPath> UndeclaredFields(const WriteSet& writes,
                                                        const lifecycle::api::Request& request,
                                                        sim::Handle before, sim::Handle after);

// Whether the writes end the cleanup of a retired Apply's Job, in any design.
inline bool ClearsRetiredApply(const WriteSet& writes) {
  return writes.Has(Write::kRetiredApplyEnded) || writes.Has(Write::kRetirementReasonCleared);
}

}  // namespace model

#endif  // MODEL_CATALOG_WRITES_H_
