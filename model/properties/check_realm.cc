// Who may claim a realm, and what becomes of a refusal.
//
// The census is taken here once more, from the specs alone: by the realm a resource names, or by
// its namespace and key, and never by the digest that the code under test computes of them.
//
// See: contested-realm-starts-nothing, no-grant-no-job, unadmitted-contest-nothing,
// grant-is-noticed.

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/plan_content.h"
#include "lifecycle/api/realm.pb.h"
#include "model/properties/checks.h"
#include "sim/kube/informers.h"

namespace model {
namespace {

namespace api = lifecycle::api;

constexpr int64_t kRecheckMaxMs = 60'000;

enum class Census { kAdmitted, kConflict, kNotAuthorized };

const char* ReasonOf(Census census) {
  return census == Census::kConflict ? api::reason::kRealmConflict
                                     : api::reason::kRealmNotAuthorized;
}

// An engine may be called by several names.
std::string RealmOf(const ResourceView& view) {
  const api::TargetSpec& target = TargetOf(view);
  const std::string dialect = api::DialectOfEngine(target.engine());
  if (target.has_realm_ref()) {
    return absl::StrCat(dialect, " realm ", target.realm_ref().name());
  }
  return absl::StrCat(dialect, " key ", view.key->namespace_, " ", target.coordination_key());
}

const api::PtahRealm* NamedRealm(const sim::World& world, const ResourceView& view) {
  return world.Get<api::PtahRealm>("", TargetOf(view).realm_ref().name());
}

bool IsAdmitted(const sim::World& world, const ResourceView& view) {
  if (!TargetOf(view).has_realm_ref()) return true;
  const api::PtahRealm* realm = NamedRealm(world, view);
  if (realm == nullptr || api::DialectOfEngine(realm->spec().engine()) !=
                              api::DialectOfEngine(TargetOf(view).engine())) {
    return false;
  }
  const auto& listed = realm->spec().namespaces();
  return std::find(listed.begin(), listed.end(), view.key->namespace_) != listed.end();
}

bool IsActive(const ResourceView& view) { return !IsDeleting(view) && !IsSuspended(view); }

// The other resources that claim the resource's realm, and are to be counted.
std::vector<ResourceView> Claimants(const sim::World& world, const ResourceView& view) {
  std::vector<ResourceView> claimants;
  for (const sim::Entry& entry : world.objects) {
    const ResourceView other = ViewOf(entry.object);
    if (other.key == nullptr || other.meta->uid() == view.meta->uid()) continue;
    if (RealmOf(other) == RealmOf(view) && IsAdmitted(world, other) && IsActive(other)) {
      claimants.push_back(other);
    }
  }
  return claimants;
}

Census CensusOf(const sim::World& world, const ResourceView& view) {
  if (!IsAdmitted(world, view)) return Census::kNotAuthorized;
  const std::vector<ResourceView> others = Claimants(world, view);
  if (others.empty()) return Census::kAdmitted;
  if (TargetOf(view).has_realm_ref() &&
      NamedRealm(world, view)->spec().sharing() != api::sharing::kShared) {
    return Census::kConflict;
  }
  const bool all_share = TargetOf(view).shared_realm() &&
                         std::all_of(others.begin(), others.end(), [](const ResourceView& other) {
                           return TargetOf(other).shared_realm();
                         });
  return all_share ? Census::kAdmitted : Census::kConflict;
}

// The census as the process could take it: of what its caches show
// (take-the-census-from-the-cache).
Census ShownCensus(const PassContext& context) {
  const sim::Process& process = context.process();
  if (process.cache == nullptr) return CensusOf(context.begin(), context.start);
  return CensusOf(sim::ShownBy(context.begin(), process), context.start);
}

// Whether somebody stands beside the resource who names the same and is not to be counted: its
// realm without a grant, or its key in another namespace.
bool UncountedStandsBeside(const sim::World& world, const ResourceView& view) {
  for (const sim::Entry& entry : world.objects) {
    const ResourceView other = ViewOf(entry.object);
    if (other.key == nullptr || other.meta->uid() == view.meta->uid() || !IsActive(other)) continue;
    if (TargetOf(view).has_realm_ref()) {
      if (RealmOf(other) == RealmOf(view) && !IsAdmitted(world, other)) return true;
    } else if (!TargetOf(other).has_realm_ref() && RealmOf(other) != RealmOf(view) &&
               TargetOf(other).coordination_key() == TargetOf(view).coordination_key()) {
      return true;
    }
  }
  return false;
}

template <class Conditions>
bool AnyHas(const Conditions& conditions, const char* reason) {
  return std::any_of(conditions.begin(), conditions.end(),
                     [&](const auto& condition) { return condition.reason() == reason; });
}

// Whether the resource stands refused for this reason, by what is stored.
bool IsRefused(const ResourceView& view, const char* reason) {
  if (view.key == nullptr || *view.phase != api::phase::kBlocked) return false;
  return view.schema != nullptr ? AnyHas(view.schema->status().conditions(), reason)
                                : AnyHas(view.migration->status().conditions(), reason);
}

// What the resource says of such a refusal; "" when it says none.
std::string RefusalText(const ResourceView& view, const char* reason) {
  const auto& conditions = view.schema != nullptr ? view.schema->status().conditions()
                                                  : view.migration->status().conditions();
  for (const api::Condition& condition : conditions) {
    if (condition.reason() == reason && !condition.message().empty()) return condition.message();
  }
  return "";
}

// Whether the pass came to the census: no record precedes it.
bool ComesToCensus(const PassContext& context) {
  const ResourceView& view = context.start;
  if (view.claim != nullptr || view.proof != nullptr || view.release != nullptr ||
      view.unresolved != nullptr || !IsActive(view) || !view.meta->finalizers().empty() ||
      view.meta->annotations().count(api::annotation::kUnresolvedRun) > 0) {
    return false;
  }
  if (view.schema != nullptr && view.schema->status().has_pending_binding_retirement())
    return false;
  return SameComponents(BindingOf(view), *context.process().configuration);
}

void ClaimNeedsAnOpenRealm(const PassContext& context, Census census, Findings& findings) {
  if (context.start.claim != nullptr || context.start.proof != nullptr || !IsActive(context.start))
    return;
  const bool claims = context.trace.writes.Has(Write::kClaimWritten);
  if (census == Census::kConflict) {
    findings.Expect(Property::kContestedRealmStartsNothing, !claims, [&] {
      return absl::StrCat(context.Name(), ": a claim was written in a contested realm");
    });
  } else if (census == Census::kNotAuthorized) {
    findings.Expect(Property::kNoGrantNoJob, !claims, [&] {
      return absl::StrCat(context.Name(),
                          ": a claim was written for a realm that does not admit it");
    });
  }
}

void UnadmittedContestNothing(const PassContext& context, Census census, Findings& findings) {
  if (census != Census::kAdmitted || !UncountedStandsBeside(context.begin(), context.start)) return;
  const char* conflict = api::reason::kRealmConflict;
  const bool refused = IsRefused(context.now, conflict) && !IsRefused(context.start, conflict);
  findings.Expect(Property::kUnadmittedContestNothing, !refused, [&] {
    return absl::StrCat(context.Name(), ": somebody without a claim to its realm contests it");
  });
}

// What a refused resource does: it looks again within a minute, and says it once.
std::string Misdone(const PassContext& context, Census census) {
  const auto& after = context.result.requeue_after_ms;
  if (context.result.status.ok() && (!after || *after > kRecheckMaxMs)) {
    return "it does not look again within a minute";
  }
  const char* reason = ReasonOf(census);
  const bool stands = IsRefused(context.start, reason) &&
                      NextTimeOf(context.start) > context.WallMs() &&
                      ObservedGenerationOf(context.start) == context.start.meta->generation();
  if (stands && IsRefused(context.now, reason) && !context.trace.writes.empty() &&
      RefusalText(context.start, reason) == RefusalText(context.now, reason)) {
    return "it writes again what already stands";
  }
  return "";
}

void GrantIsNoticed(const PassContext& context, Census census, Findings& findings) {
  if (context.trace.faulted || !ComesToCensus(context)) return;
  if (census != Census::kAdmitted) {
    const std::string wrong = Misdone(context, census);
    findings.Expect(Property::kGrantIsNoticed, wrong.empty(), [&] {
      return absl::StrCat(context.Name(), ": its realm refuses it, and ", wrong);
    });
    return;
  }
  for (const Census refusal : {Census::kConflict, Census::kNotAuthorized}) {
    if (!IsRefused(context.start, ReasonOf(refusal))) continue;
    if (NextTimeOf(context.start) > context.WallMs()) continue;
    findings.Expect(Property::kGrantIsNoticed, !IsRefused(context.now, ReasonOf(refusal)), [&] {
      return absl::StrCat(context.Name(),
                          ": a refusal that is over is not noticed at its deadline");
    });
  }
}

}  // namespace

void CheckRealmEnded(const PassContext& context, Findings& findings) {
  // What a pass that stood still had read, nobody knows any more.
  if (context.trace.resumed) return;
  const Census census = ShownCensus(context);
  ClaimNeedsAnOpenRealm(context, census, findings);
  UnadmittedContestNothing(context, census, findings);
  GrantIsNoticed(context, census, findings);
}

bool ClaimedByAnOldCensus(const PassContext& context) {
  return !context.trace.resumed && context.start.key != nullptr &&
         context.trace.writes.Has(Write::kClaimWritten) && context.start.claim == nullptr &&
         context.start.proof == nullptr && IsActive(context.start) &&
         ShownCensus(context) == Census::kAdmitted &&
         CensusOf(context.begin(), context.start) != Census::kAdmitted;
}

bool StandsRefused(const sim::World& world, const ResourceView& view) {
  const Census census = CensusOf(world, view);
  return census != Census::kAdmitted && IsRefused(view, ReasonOf(census));
}

// unadmitted-contest-nothing: one digest for each realm, and each realm has its own.
void CheckRealmState(const sim::World& world, Findings& findings) {
  std::map<std::string, std::string> realm_of_digest;
  for (const auto& [id, operation] : world.truth.operations) {
    if (operation.coordination_digest.empty()) continue;
    const sim::Entry* entry = world.Find(operation.resource);
    const ResourceView view = ViewOf(entry == nullptr ? nullptr : entry->object);
    if (view.key == nullptr || view.meta->uid() != operation.resource_uid) continue;
    // Somebody has since written an engine there that nobody knows: it was another realm then.
    if (api::DialectOfEngine(TargetOf(view).engine()).empty()) continue;
    const auto [known, fresh] =
        realm_of_digest.emplace(operation.coordination_digest, RealmOf(view));
    if (fresh || known->second == RealmOf(view)) continue;
    findings.Violate(Property::kUnadmittedContestNothing, [&, &known = known] {
      return absl::StrCat("two realms have one digest: ", known->second, " and ", RealmOf(view));
    });
  }
}

}  // namespace model
