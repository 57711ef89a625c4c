#include "try/oracles/periodic.h"

#include <algorithm>
#include <cstdint>
#include <cstdlib>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "try/oracles/severity.h"
#include "try/oracles/text.h"

namespace try_ {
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
                               path.starts_with("call:") ||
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

bool Creates(const WriteRecord& write, const std::string& glob) {
  return write.by() == WriteRecord::CONTROLLER && write.verb() == "create" && write.changed() &&
         MatchesGlob(glob, Title(write.kind(), write.namespace_(), write.name()));
}

// Counts the creations within `window_ms` of `center`, which must itself be one.
int64_t CreationsAround(const WriteRecord& center, int64_t window_ms, const RunRecord& run,
                        const std::string& glob) {
  if (!Creates(center, glob)) return 0;
  return absl::c_count_if(run.writes, [&](const WriteRecord& write) {
    return std::abs(write.ms() - center.ms()) <= window_ms && Creates(write, glob);
  });
}

Severity SeverityOfRepeating(const WriteRecord& write) {
  const bool is_custom =
      absl::StrContains(write.group(), '.') && !write.group().ends_with(".k8s.io");
  return is_custom || IsOneOf(write.kind(), {"Job", "Pod"}) ? Severity::kError : Severity::kWarning;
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

Differences CheckTicks(const History& history, const RunRecord& reference,
                       const SnapshotStore& snapshots) {
  // The reference run gets twice this window, so that jitter in a short period does not count.
  constexpr int64_t kRetryMs = 12'000;
  if (history.size() != 1 || history[0].request.fault.kind != Fault::Kind::kLostResponse) return {};
  const RunRecord& run = *history[0].record;
  const auto lost =
      absl::c_find_if(run.writes, [](const WriteRecord& one) { return one.faulted(); });
  if (lost == run.writes.end() || run.restarts > 0) return {};
  for (const std::string& glob : snapshots.mask().periodic_objects) {
    int64_t usual = 1;
    for (const WriteRecord& write : reference.writes)
      usual = std::max(usual, CreationsAround(write, 2 * kRetryMs, reference, glob));
    const int64_t count = CreationsAround(*lost, kRetryMs, run, glob);
    if (count <= usual) continue;
    return {{.kind = Difference::Kind::kRunTwice,
             .object = glob,
             .expected = std::to_string(usual),
             .found = std::to_string(count),
             .severity = SeverityOfRepeating(*lost),
             .step = lost->step()}};
  }
  return {};
}

}  // namespace try_
