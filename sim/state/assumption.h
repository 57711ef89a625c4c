// Conditions on the environment that the lifecycle needs but cannot enforce. Each one limits a
// simulated fault or exempts its consequences from a property, unless it is dropped.
//
// See: docs/gate/assumptions.md.

#ifndef SIM_STATE_ASSUMPTION_H_
#define SIM_STATE_ASSUMPTION_H_

#include <cstdint>

namespace sim {

// model/catalog/assumptions.cc has their names and statements.
enum class Assumption : uint8_t {
  kExecutorStopsOnTime,
  kSessionsHoldTheDatabaseLock,
  kLostCommitIsReported,
  kRepairsCheckTheData,
  kUnseenSqlIsRepeatable,
  kNamespaceOutlivesItsRuns,
  kDeletionIsNotForced,
  kStatusIsNotLost,
  kLeaseIsNotRemoved,
  kJobRunsOnce,
  kJobIsStoredOnce,
  kOneRealmPerDatabase,
  kSecretIsNotRepointed,
  kClocksAgree,
  kRejectionsEnd,
  kCrdsKeepTheRecords,
  kWarningsAreDelivered,
};

// The assumptions in force: initially all.
class AssumptionSet {
 public:
  bool Has(Assumption assumption) const { return (dropped_ & BitOf(assumption)) == 0; }
  void Drop(Assumption assumption) { dropped_ |= BitOf(assumption); }

 private:
  static uint32_t BitOf(Assumption assumption) { return 1u << static_cast<int>(assumption); }

  uint32_t dropped_ = 0;
};

}  // namespace sim

#endif  // SIM_STATE_ASSUMPTION_H_
