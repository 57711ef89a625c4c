#include "try/oracles/invariants.h"

#include <string>
#include <vector>

#include "absl/strings/str_split.h"

namespace try_ {
namespace {

// `Point` is a WriteRecord or a Converged.
template <class Point>
void AddViolations(const Point& point, SnapshotStore& snapshots, Differences& differences) {
  for (const protocol::InvariantResult& violation : point.violations()) {
    const std::vector<std::string> parts = absl::StrSplit(violation.object(), '/');
    const std::string object =
        parts.size() < 2
            ? "the cluster"
            : snapshots.TitleOf(parts[0], parts.size() > 2 ? parts[1] : "", parts.back());
    differences.push_back({.kind = Difference::Kind::kInvariant,
                           .object = object,
                           .field = violation.invariant(),
                           .found = violation.error(),
                           .step = point.step()});
  }
}

}  // namespace

Differences CheckInvariants(const History& history, SnapshotStore& snapshots) {
  Differences differences;
  for (const Segment& segment : history) {
    for (size_t i = 0; i < segment.writes; ++i)
      AddViolations(segment.record->writes[i], snapshots, differences);
    for (size_t i = 0; i < segment.converged; ++i)
      AddViolations(segment.record->converged[i], snapshots, differences);
  }
  return differences;
}

}  // namespace try_
