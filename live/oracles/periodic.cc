#include "live/oracles/periodic.h"

#include "absl/algorithm/container.h"
#include "live/oracles/severity.h"
#include "live/oracles/text.h"

namespace live {
namespace {

// Returns one difference for each recurring path, or for each recurring object.
Differences RecurringIn(const Stage& stage, Difference::Kind kind, const SnapshotStore& snapshots) {
  Differences all;
  for (const protocol::PeriodicChange& change : stage.converged->periodic()) {
    const std::string title = TitleOf(change, snapshots);
    const Object* object = stage.state->Find(title);
    const std::string owner = object == nullptr ? "" : object->owner;
    if (change.paths().empty()) all.push_back({.kind = kind, .object = title, .owner = owner});
    for (const std::string& path : change.paths()) {
      const std::string value = object == nullptr ? "" : object->Text(path);
      // A time in a Secret or Lease expires unless it is renewed.
      const bool expires = kind == Difference::Kind::kStopsChanging &&
                           IsOneOf(KindInTitle(title), {"Secret", "Lease"});
      const bool is_cosmetic = (value == kTime && !expires) || path.starts_with("exec:") ||
                               RoleOf(path, value.empty() ? "0" : value) != Role::kState;
      all.push_back({.kind = kind,
                     .object = title,
                     .field = path,
                     .found = path,
                     .owner = owner,
                     .severity = is_cosmetic ? Severity::kWarning : Severity::kError});
    }
  }
  return all;
}

// The globs of two runs may be of different precision.
bool Overlap(const std::string& one, const std::string& other) {
  return MatchesGlob(one, other) || MatchesGlob(other, one);
}

bool HasRecurring(const Stage& stage, const Difference& wanted, const SnapshotStore& snapshots) {
  return absl::c_any_of(RecurringIn(stage, wanted.kind, snapshots), [&](const Difference& one) {
    return Overlap(one.object, wanted.object) &&
           (Overlap(one.field, wanted.field) || IsWithin(one.field, wanted.field) ||
            IsWithin(wanted.field, one.field));
  });
}

}  // namespace

std::string TitleOf(const protocol::PeriodicChange& change, const SnapshotStore& snapshots) {
  if (change.group_kind() == "external") return kExternalState;
  return snapshots.TitleOf(LastName(change.group_kind()), change.namespace_(), change.name());
}

Differences CheckPeriodic(const Stage& stage, const Outcomes& outcomes,
                          const SnapshotStore& snapshots) {
  const auto count_outcomes = [&](const Difference& change) -> size_t {
    return absl::c_count_if(
        outcomes, [&](const Outcome& one) { return HasRecurring(one, change, snapshots); });
  };
  Differences differences;
  for (const Difference& change : RecurringIn(stage, Difference::Kind::kKeepsChanging, snapshots)) {
    if (count_outcomes(change) == 0) differences.push_back(change);
  }
  for (const Difference& change :
       RecurringIn(outcomes[0], Difference::Kind::kStopsChanging, snapshots)) {
    if (count_outcomes(change) == outcomes.size() && !HasRecurring(stage, change, snapshots))
      differences.push_back(change);
  }
  return differences;
}

}  // namespace live
