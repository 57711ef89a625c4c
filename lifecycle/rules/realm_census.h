// Decides whether a resource may use its realm, given the other resources that refer to it.
//
// The verdict is symmetric: a conflict refuses every claimant, regardless of which came first.
//
// See: take-the-census-late, count-the-claimants, refuse-a-contested-realm,
// show-the-realms-refusal, follow-a-grant.

#ifndef LIFECYCLE_RULES_REALM_CENSUS_H_
#define LIFECYCLE_RULES_REALM_CENSUS_H_

#include <cstdint>

namespace lifecycle::rules {

struct CensusFacts {
  bool names_realm = false;  // target.realmRef rather than a key.
  bool realm_exists = false;
  bool lists_namespace = false;
  bool engine_equal = false;  // Compared after CanonicalEngine.
  bool shared = false;        // spec.sharing is Shared; anything else is Exclusive.
  // Authorized resources in this realm that are not deleting or suspended, including this one.
  int64_t claimants = 1;
  int64_t without_shared_realm = 0;  // Claimants that do not set sharedRealm.
};

enum class CensusVerdict { kAdmitted, kRealmConflict, kRealmNotAuthorized };

// Returns kRealmNotAuthorized if the referenced PtahRealm does not grant access, kRealmConflict if
// several claimants may not share the realm, and kAdmitted otherwise.
CensusVerdict VerdictOfCensus(const CensusFacts& facts);

// Inputs to RefusalDeadline. `stored_deadline_ms` is 0 if status has no deadline.
struct RecheckFacts {
  int64_t now_ms = 0;
  int64_t stored_deadline_ms = 0;
  int64_t interval_ms = 0;
  int64_t recheck_max_ms = 60'000;
};
// Returns when to recheck a refusal, in wall-clock milliseconds: the stored deadline if it is in
// the future, otherwise one interval from now. Never further away than the interval or
// `recheck_max_ms`.
int64_t RefusalDeadline(const RecheckFacts& facts);

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_REALM_CENSUS_H_
