#include "try/results/places.h"

#include "absl/strings/str_cat.h"
#include "try/search/timeline.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

void AddPlace(const char* role, const Segment& segment, size_t index, SnapshotStore& snapshots,
              reports::CauseReport& finding) {
  const auto& stack = segment.record->writes[index].stack();
  if (stack.empty()) return;
  const auto source_of = [](const protocol::Frame& one) {
    return absl::StrCat(one.file(), ":", one.line());
  };
  reports::PlaceReport& place = *finding.add_where();
  place.set_what(absl::StrCat(role, " \"", LabelWithChanges(segment, index, snapshots), "\""));
  place.set_source(source_of(stack[0]));
  place.set_function(stack[0].function());
  for (int at = 1; at < stack.size(); ++at)
    place.add_callers(absl::StrCat(source_of(stack[at]), ", ", stack[at].function()));
}

}  // namespace

std::optional<size_t> FaultedWriteIn(const Segment& segment) {
  for (size_t i = 0; i < segment.writes; ++i) {
    if (segment.record->writes[i].faulted()) return i;
  }
  if (segment.crashed && !EndsConverged(segment)) return segment.writes - 1;
  return std::nullopt;
}

void AddPlaces(const RunResult& run, const SearchView& search, reports::CauseReport& finding) {
  SnapshotStore& snapshots = search.session.snapshots();
  const History reference = {
      WholeRun({.snapshot = search.session.opened().snapshot()}, *search.reference.run)};
  std::optional<HarmfulWrite> harmful =
      HarmfulWriteOf(run.Leading(), run.history, reference, snapshots);
  for (const Difference& other : run.differences) {
    if (!harmful && other.severity == run.Leading().severity)
      harmful = HarmfulWriteOf(other, run.history, reference, snapshots);
  }
  if (harmful) {
    AddPlace(harmful->is_omitted ? "the missing write" : "the harmful write", *harmful->segment,
             harmful->index, snapshots, finding);
  }
  for (const Segment& segment : run.history) {
    if (const std::optional<size_t> index = FaultedWriteIn(segment))
      AddPlace("the faulted write", segment, *index, snapshots, finding);
  }
}

}  // namespace try_
