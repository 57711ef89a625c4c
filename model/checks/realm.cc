// Checks which resources may claim a realm, and how refusals are reported and lifted.
//
// The census is recomputed from the specs, without the digest that the code under test uses.

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/plan_content.h"
#include "lifecycle/api/realm.pb.h"
#include "lifecycle/api/retirement.h"
#include "model/checks/queries.h"
#include "sim/kube/informers.h"

namespace model {
namespace {

namespace api = lifecycle::api;

enum class Census { kAdmitted, kConflict, kNotAuthorized };

const char* ReasonOf(Census census) {
  return census == Census::kConflict ? api::reason::kRealmConflict
                                     : api::reason::kRealmNotAuthorized;
}

// A reference without a name counts as none (docs/lifecycle/overview.md#naming-a-realm).
bool NamesARealm(const ResourceView& view) { return !TargetOf(view).realm_ref().name().empty(); }

std::string RealmOf(const ResourceView& view) {
  return sim::RealmOf(view.key->namespace_, TargetOf(view));
}

const api::PtahRealm* NamedRealm(const sim::World& world, const ResourceView& view) {
  return world.Get<api::PtahRealm>("", TargetOf(view).realm_ref().name());
}

bool IsAdmitted(const sim::World& world, const ResourceView& view) {
  if (!NamesARealm(view)) return true;
  const api::PtahRealm* realm = NamedRealm(world, view);
  if (realm == nullptr || api::DialectOfEngine(realm->spec().engine()) !=
                              api::DialectOfEngine(TargetOf(view).engine())) {
    return false;
  }
  const auto& listed = realm->spec().namespaces();
  return std::find(listed.begin(), listed.end(), view.key->namespace_) != listed.end();
}

bool IsActive(const ResourceView& view) { return !IsDeleting(view) && !IsSuspended(view); }

// Returns the other active, admitted resources in the same realm.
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
  if (NamesARealm(view) && NamedRealm(world, view)->spec().sharing() != api::sharing::kShared) {
    return Census::kConflict;
  }
  const bool all_share = TargetOf(view).shared_realm() &&
                         std::all_of(others.begin(), others.end(), [](const ResourceView& other) {
                           return TargetOf(other).shared_realm();
                         });
  return all_share ? Census::kAdmitted : Census::kConflict;
}

// Returns the census according to the process's cache (take-the-census-from-the-cache).
Census ShownCensus(const PassContext& context) {
  const sim::Process& process = context.process();
  if (process.cache == nullptr) return CensusOf(context.begin(), context.start);
  return CensusOf(sim::ShownBy(context.begin(), process), context.start);
}

// Whether a resource exists that looks like a claimant but must not count: it names the same realm
// without a grant, or the same key in another namespace.
bool HasUnadmittedPeer(const sim::World& world, const ResourceView& view) {
  for (const sim::Entry& entry : world.objects) {
    const ResourceView other = ViewOf(entry.object);
    if (other.key == nullptr || other.meta->uid() == view.meta->uid() || !IsActive(other)) continue;
    if (NamesARealm(view)) {
      if (RealmOf(other) == RealmOf(view) && !IsAdmitted(world, other)) return true;
    } else if (!NamesARealm(other) && RealmOf(other) != RealmOf(view) &&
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

// Whether the resource is Blocked with this reason.
bool IsRefused(const ResourceView& view, const char* reason) {
  if (view.key == nullptr || *view.phase != api::phase::kBlocked) return false;
  return view.schema != nullptr ? AnyHas(view.schema->status().conditions(), reason)
                                : AnyHas(view.migration->status().conditions(), reason);
}

// Returns the message of the condition with this reason, or an empty string.
std::string RefusalText(const ResourceView& view, const char* reason) {
  const auto& conditions = view.schema != nullptr ? view.schema->status().conditions()
                                                  : view.migration->status().conditions();
  for (const api::Condition& condition : conditions) {
    if (condition.reason() == reason && !condition.message().empty()) return condition.message();
  }
  return "";
}

// Whether the pass reaches the census, having no pending work that takes precedence.
bool ComesToCensus(const PassContext& context) {
  const ResourceView& view = context.start;
  if (view.claim != nullptr || view.proof != nullptr || view.release != nullptr ||
      view.unresolved != nullptr || !IsActive(view) || !view.meta->finalizers().empty() ||
      view.meta->annotations().count(api::annotation::kUnresolvedRun) > 0) {
    return false;
  }
  if (view.schema != nullptr && api::HasRetirement(view.schema->status())) return false;
  // refuse-an-unsupported-engine comes first, and waits for an edit instead of requeueing.
  if (api::DialectOfEngine(TargetOf(view).engine()).empty()) return false;
  return SameComponents(BindingOf(view), *context.process().configuration);
}

// A proof needs no census. Some designs take it again before each dispatch.
template <Census kRefusal>
void RefusalStartsNothing(const PassContext& context, Findings& findings) {
  // A pass takes no census after it resumes.
  if (context.trace.resumed || context.start.proof != nullptr || ShownCensus(context) != kRefusal)
    return;
  const bool claims = context.trace.writes.Has(Write::kClaimWritten);
  const bool dispatches =
      context.trace.create_sent && !context.trace.concessions->dispatches_in_refused_realm;
  findings.Expect(!claims && !dispatches, [&] {
    return absl::StrCat(context.Name(), claims ? ": a claim was written" : ": a Job was created",
                        " although its realm ",
                        kRefusal == Census::kConflict ? "is contested" : "does not admit it");
  });
}

void UnadmittedCausesNoConflict(const PassContext& context, Findings& findings) {
  if (context.trace.resumed || !HasUnadmittedPeer(context.begin(), context.start)) return;
  if (ShownCensus(context) != Census::kAdmitted) return;
  const char* conflict = api::reason::kRealmConflict;
  const bool refused = IsRefused(context.now, conflict) && !IsRefused(context.start, conflict);
  findings.Expect(!refused, [&] {
    return absl::StrCat(context.Name(),
                        ": reported a conflict with a resource that is not admitted to its realm");
  });
}

// A refused resource must requeue in time and not rewrite its status. Returns the
// violation, or an empty string.
std::string RefusalError(const PassContext& context, Census census) {
  const auto& after = context.result.requeue_after_ms;
  if (context.result.status.ok() && (!after || *after > context.timing().realm_recheck_max_ms)) {
    return "it does not requeue in time";
  }
  const char* reason = ReasonOf(census);
  // A manager with a faster clock may have set a later time than this one may wait for.
  const int64_t left_ms = NextTimeOf(context.start) - context.WallMs();
  const bool unchanged = IsRefused(context.start, reason) && left_ms > 0 &&
                         left_ms <= context.timing().realm_recheck_max_ms &&
                         ObservedGenerationOf(context.start) == context.start.meta->generation();
  if (unchanged && IsRefused(context.now, reason) && !context.trace.writes.empty() &&
      RefusalText(context.start, reason) == RefusalText(context.now, reason)) {
    return "it rewrites an unchanged status";
  }
  return "";
}

void GrantIsNoticed(const PassContext& context, Findings& findings) {
  if (context.IsDisturbed() || !ComesToCensus(context) || StartsNewer(context.trace)) return;
  const Census census = ShownCensus(context);
  if (census != Census::kAdmitted) {
    const std::string wrong = RefusalError(context, census);
    findings.Expect(wrong.empty(), [&] {
      return absl::StrCat(context.Name(), ": its realm refuses it, and ", wrong);
    });
    return;
  }
  for (const Census refusal : {Census::kConflict, Census::kNotAuthorized}) {
    if (!IsRefused(context.start, ReasonOf(refusal))) continue;
    if (NextTimeOf(context.start) > context.WallMs()) continue;
    findings.Expect(!IsRefused(context.now, ReasonOf(refusal)), [&] {
      return absl::StrCat(context.Name(),
                          ": is still refused at its recheck time although the cause is gone");
    });
  }
}

void RealmsHaveDifferentDigests(const sim::World& world, Findings& findings) {
  std::map<std::string, std::string> realm_of_digest;
  for (const auto& [id, operation] : world.truth.operations) {
    if (operation.coordination_digest.empty() || operation.realm.empty()) continue;
    const auto [known, fresh] =
        realm_of_digest.emplace(operation.coordination_digest, operation.realm);
    findings.Expect(
        fresh || known->second == operation.realm, [&, &known = known, &one = operation] {
          return absl::StrCat("two realms have one digest: ", known->second, " and ", one.realm);
        });
  }
}

}  // namespace

bool CensusRefuses(const PassContext& context) { return ShownCensus(context) != Census::kAdmitted; }

bool ClaimedByStaleCensus(const PassContext& context) {
  return !context.trace.resumed && context.start.key != nullptr &&
         context.trace.writes.Has(Write::kClaimWritten) && context.start.claim == nullptr &&
         context.start.proof == nullptr && IsActive(context.start) &&
         ShownCensus(context) == Census::kAdmitted &&
         CensusOf(context.begin(), context.start) != Census::kAdmitted;
}

bool IsRefusedByRealm(const sim::World& world, const ResourceView& view) {
  const Census census = CensusOf(world, view);
  return census != Census::kAdmitted && IsRefused(view, ReasonOf(census));
}

std::vector<PropertyInfo> RealmInvariants() {
  return {
      {.name = "contested-realm-starts-nothing",
       .level = Level::kInvariant,
       .risk = Risk::kTwoAtOnce,
       .definition = "If several resources claim one database and not all agree to share it, none "
                     "that sees the conflict in its cache claims an operation, other than for a "
                     "proof.",
       .check = "A resource in such a realm writes no claim. The checker counts claimants from "
                "the specs in the process's cache.",
       .after_pass = {RefusalStartsNothing<Census::kConflict>}},
      {.name = "no-grant-no-job",
       .level = Level::kInvariant,
       .risk = Risk::kUnauthorized,
       .definition = "A resource claims no operation, other than for a proof, unless the "
                     "PtahRealm that it names admits it in the manager's cache.",
       .check = "A resource writes no claim if the PtahRealm is missing, has another engine or "
                "does not list its namespace.",
       .after_pass = {RefusalStartsNothing<Census::kNotAuthorized>}},
      {.name = "unadmitted-causes-no-conflict",
       .level = Level::kInvariant,
       .risk = Risk::kStuck,
       .definition = "A resource that is not admitted to a realm does not block those that are.",
       .check = "Naming the realm without a grant, or the same key in another namespace, causes "
                "no conflict. Different realms have different digests.",
       .in_state = {RealmsHaveDifferentDigests},
       .after_pass = {UnadmittedCausesNoConflict}},
      {.name = "grant-is-noticed",
       .level = Level::kInvariant,
       .risk = Risk::kStuck,
       .definition = "A resource refused by its realm rechecks within the configured time and "
                     "writes the refusal only once.",
       .check = "At each census, which an unsupported engine precludes. A refusal whose cause is "
                "gone is cleared at its deadline.",
       .after_pass = {GrantIsNoticed}},
  };
}

}  // namespace model
