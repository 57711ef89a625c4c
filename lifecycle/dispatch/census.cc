#include "lifecycle/dispatch/census.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/realm.pb.h"
#include "lifecycle/api/schema.pb.h"
#include "lifecycle/rules/names_rule.h"
#include "lifecycle/rules/realm_census.h"

namespace lifecycle::dispatch {
namespace {

bool ListsNamespace(const api::PtahRealm& realm, const std::string& namespace_) {
  const auto& listed = realm.spec().namespaces();
  return std::find(listed.begin(), listed.end(), namespace_) != listed.end();
}

// Counts the claimants of one realm.
class Census {
 public:
  Census(const Claimant& claimant, const Context& context)
      : claimant_(claimant),
        context_(context),
        digest_(RealmDigest(claimant.metadata, claimant.target)) {
    facts_.names_realm = !claimant.target.realm_ref().name().empty();
    facts_.without_shared_realm = claimant.target.shared_realm() ? 0 : 1;
  }

  // Errors: a read of the cache failed.
  absl::StatusOr<rules::CensusFacts> Count() {
    RETURN_IF_ERROR(ReadRealm());
    if (facts_.names_realm && !facts_.realm_exists) return facts_;  // No realm to count.
    RETURN_IF_ERROR(CountKind<api::PtahSchema>());
    RETURN_IF_ERROR(CountKind<api::PtahMigration>());
    return facts_;
  }

 private:
  absl::Status ReadRealm() {
    if (!facts_.names_realm) return absl::OkStatus();
    auto realm = context_.client.Get<api::PtahRealm>("", claimant_.target.realm_ref().name(),
                                                     api::Freshness::kCached);
    if (!realm.ok()) {
      return api::IsNotFound(realm.status()) ? absl::OkStatus() : realm.status();
    }
    realm_ = *std::move(realm);
    facts_.realm_exists = true;
    facts_.lists_namespace = ListsNamespace(*realm_, claimant_.metadata.namespace_());
    facts_.engine_equal = rules::CanonicalEngine(realm_->spec().engine()) ==
                          rules::CanonicalEngine(claimant_.target.engine());
    facts_.shared = realm_->spec().sharing() == api::sharing::kShared;
    return absl::OkStatus();
  }

  // Skips the claimant's cached copy, because it is already counted from its uncached read.
  template <class Resource>
  absl::Status CountKind() {
    const std::string& where = facts_.names_realm ? everywhere_ : claimant_.metadata.namespace_();
    ASSIGN_OR_RETURN(const auto listed,
                     context_.client.List<Resource>(where, api::Freshness::kCached));
    for (const api::Stored<Resource>& one : listed) {
      if (one->metadata().deletion_timestamp_ms() != 0) continue;
      if (one->metadata().uid() == claimant_.metadata.uid()) continue;
      if (!ClaimsThisRealm(one->metadata(), one->spec().target())) continue;
      if (one->spec().suspend()) {
        context_.client.Journal("leave-the-census-when-suspended");
        continue;
      }
      ++facts_.claimants;
      if (!one->spec().target().shared_realm()) ++facts_.without_shared_realm;
    }
    return absl::OkStatus();
  }

  bool ClaimsThisRealm(const api::ObjectMeta& metadata, const api::TargetSpec& target) const {
    if (facts_.names_realm && !ListsNamespace(*realm_, metadata.namespace_())) return false;
    return RealmDigest(metadata, target) == digest_;
  }

  const std::string everywhere_;
  const Claimant& claimant_;
  const Context& context_;
  const std::string digest_;
  api::Stored<api::PtahRealm> realm_;
  rules::CensusFacts facts_;
};

CensusRefusal NotAuthorized(const Claimant& claimant, const rules::CensusFacts& facts) {
  const std::string& name = claimant.target.realm_ref().name();
  CensusRefusal refusal;
  refusal.reason = api::reason::kRealmNotAuthorized;
  refusal.message = !facts.realm_exists ? absl::StrCat("there is no PtahRealm ", name)
                    : !facts.lists_namespace
                        ? absl::StrCat("PtahRealm ", name, " does not list this namespace")
                        : absl::StrCat("PtahRealm ", name, " is for a different database engine");
  return refusal;
}

// The message omits the count, so that it does not change when other claimants come and go.
CensusRefusal Conflict(const rules::CensusFacts& facts) {
  CensusRefusal refusal;
  refusal.reason = api::reason::kRealmConflict;
  refusal.message = facts.names_realm && !facts.shared
                        ? "another resource claims this database, and its PtahRealm is Exclusive"
                        : "another resource claims this database, and not all claimants set "
                          "sharedRealm";
  return refusal;
}

bool ShowsRefusal(const Conditions& conditions) {
  return std::any_of(conditions.begin(), conditions.end(), [](const api::Condition& condition) {
    return condition.reason() == api::reason::kRealmConflict ||
           condition.reason() == api::reason::kRealmNotAuthorized;
  });
}

// A revoked grant takes effect immediately; a new grant only at the refusal's next check.
bool IsChangeOfGrant(const Claimant& claimant, rules::CensusVerdict verdict) {
  const bool refused = ShowsRefusal(claimant.conditions);
  if (verdict == rules::CensusVerdict::kAdmitted) {
    return refused && claimant.stored_deadline_ms > claimant.now_ms;
  }
  return !refused && verdict == rules::CensusVerdict::kRealmNotAuthorized;
}

}  // namespace

std::string RealmDigest(const api::ObjectMeta& metadata, const api::TargetSpec& target) {
  return rules::CoordinationDigest({.engine = target.engine(),
                                    .namespace_ = metadata.namespace_(),
                                    .coordination_key = target.coordination_key(),
                                    .realm_name = target.realm_ref().name()});
}

absl::StatusOr<std::optional<CensusRefusal>> TakeCensus(const Claimant& claimant,
                                                        const Context& context) {
  context.client.Journal("take-the-census-late");
  ASSIGN_OR_RETURN(const rules::CensusFacts facts, Census(claimant, context).Count());
  const rules::CensusVerdict verdict = rules::VerdictOfCensus(facts);
  if (IsChangeOfGrant(claimant, verdict)) context.client.Journal("follow-a-grant");
  CensusRefusal refusal;
  switch (verdict) {
    case rules::CensusVerdict::kAdmitted:
      return std::optional<CensusRefusal>();
    case rules::CensusVerdict::kRealmNotAuthorized:
      context.client.Journal("count-the-claimants");
      refusal = NotAuthorized(claimant, facts);
      break;
    case rules::CensusVerdict::kRealmConflict:
      context.client.Journal("refuse-a-contested-realm");
      refusal = Conflict(facts);
      break;
  }
  context.client.Journal("show-the-realms-refusal");
  refusal.recheck_at_ms =
      rules::RefusalDeadline({.now_ms = claimant.now_ms,
                              .stored_deadline_ms = claimant.stored_deadline_ms,
                              .interval_ms = claimant.interval_ms,
                              .recheck_max_ms = context.timing.realm_recheck_max_ms});
  return std::optional<CensusRefusal>(std::move(refusal));
}

}  // namespace lifecycle::dispatch
