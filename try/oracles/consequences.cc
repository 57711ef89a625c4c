#include "try/oracles/consequences.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <string>
#include <tuple>

#include "absl/strings/ascii.h"
#include "try/oracles/trace.h"
#include "try/state/text.h"

namespace try_ {
namespace {

// The next three functions return whether Kubernetes derives the object or field of `effect` from
// that of `cause`.

bool EndpointsFollow(const Difference& cause) {
  const std::string& kind = cause.object.kind;
  return cause.field.empty() && (IsOneOf(kind, {"Pod", "Service"}) || ManagesPods(kind));
}

bool VolumeFollows(const Difference& effect, const Difference& cause) {
  return cause.object.kind == "PersistentVolumeClaim" &&
         (cause.field.empty() || IsNamedAfter(effect.object, cause.object));
}

bool PodsOrStatusFollow(const Difference& effect, const Difference& cause) {
  const bool is_in_spec = (cause.kind == CheckKind::kField || cause.kind == CheckKind::kKept) &&
                          IsWithin(cause.field, "spec");
  if (!ManagesPods(cause.object.kind) || !(cause.field.empty() || is_in_spec)) return false;
  const Subject workload = FamilyOf(cause.object);
  const bool is_its_child = effect.owner && FamilyOf(*effect.owner) == workload &&
                            IsOneOf(effect.object.kind, {"Pod", "ReplicaSet"});
  const bool is_its_status = FamilyOf(effect.object) == workload && IsInStatus(effect);
  return is_its_child || is_its_status;
}

// Returns whether `effect` is merely a consequence of `cause`.
bool Follows(const Difference& effect, const Difference& cause) {
  if (cause.step > effect.step) return false;
  if (OracleOf(cause) == OracleKind::kInvariant || OracleOf(effect) == OracleKind::kInvariant)
    return false;
  if (OracleOf(cause) == OracleKind::kAvailability || OracleOf(cause) == OracleKind::kRecovery)
    return false;
  if (IsOneOf(effect.object.kind, {"Endpoints", "EndpointSlice"})) return EndpointsFollow(cause);
  if (effect.object.kind == "PersistentVolume") return VolumeFollows(effect, cause);
  return PodsOrStatusFollow(effect, cause);
}

auto OrderOf(const Difference& one) {
  const bool is_number = !one.found.empty() && std::ranges::all_of(one.found, absl::ascii_isdigit);
  return std::tuple(one.severity, !one.is_asked, one.step, one.kind, IsInStatus(one),
                    one.kind == CheckKind::kField && is_number);
}

}  // namespace

Differences WithoutConsequences(Differences reported, const Differences& accepted) {
  std::ranges::stable_sort(reported,
                           [](const auto& a, const auto& b) { return OrderOf(a) < OrderOf(b); });
  Differences kept;
  for (const Difference& one : reported) {
    const auto causes = [&](const Difference& cause) { return Follows(one, cause); };
    const auto hides = [&](const Difference& cause) {
      return IsAtLeast(cause.severity, one.severity) && causes(cause);
    };
    const bool is_consequence =
        std::ranges::any_of(reported, hides) || std::ranges::any_of(accepted, causes);
    if (!is_consequence && FindAlike(kept, one) == nullptr) kept.push_back(one);
  }
  return kept;
}

void DropConsequencesOfAccepted(const Rules& rules, const Circumstances& around,
                                Differences& differences) {
  const auto is_accepted = [&](Difference one) {
    std::set<size_t> used;
    rules.Apply(one, around, used);
    return !used.empty();
  };
  Differences causes;
  std::ranges::copy_if(differences, std::back_inserter(causes), is_accepted);
  while (!causes.empty()) {
    const Difference cause = std::move(causes.back());
    causes.pop_back();
    std::erase_if(differences, [&](const Difference& one) {
      if (!Follows(one, cause) || is_accepted(one)) return false;
      causes.push_back(one);
      return true;
    });
  }
}

}  // namespace try_
