#include "try/results/places.h"

#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "try/search/timeline.h"
#include "try/state/call_sites.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

using ListedWrites = std::set<std::pair<std::string, std::string>>;  // Their lines and labels.

void AddPlace(const char* role, const RunRecord& run, size_t index, const SearchView& search,
              ListedWrites& listed, reports::CauseReport& finding) {
  const WriteRecord& write = run.writes[index];
  if (write.stack().empty()) return;
  const int own = CallSites({search.reference.run, &run}).OwnFrameOf(write);
  const std::string source = SourceOf(write.stack(own));
  const std::string label = LabelWithName(run, index, search.session.snapshots());
  if (!listed.emplace(source, label).second) return;
  reports::PlaceReport& place = *finding.add_where();
  place.set_what(absl::StrCat(role, " \"", label, "\""));
  place.set_source(source);
  place.set_function(write.stack(own).function());
  for (int at = own + 1; at < write.stack_size(); ++at)
    place.add_callers(absl::StrCat(SourceOf(write.stack(at)), ", ", write.stack(at).function()));
}

}  // namespace

std::vector<size_t> FaultedWritesIn(const RunRecord& run) {
  std::vector<size_t> writes;
  for (const DescribedFault& fault : ClausesOf(run.request.faults)) {
    if (const auto hit = WritesHitBy(fault.index, run); !hit.empty()) writes.push_back(hit[0]);
  }
  return writes;
}

void AddPlaces(const RunResult& run, const SearchView& search, reports::CauseReport& finding) {
  SnapshotStore& snapshots = search.session.snapshots();
  const RunRecord& reference = run.BaselineOr(*search.reference.run);
  if (run.Leading().kind == CheckKind::kPanic && !run.Leading().found.empty()) {
    reports::PlaceReport& place = *finding.add_where();
    place.set_what("the panic");
    place.set_source(run.Leading().found);
  }
  std::optional<HarmfulWrite> harmful =
      HarmfulWriteOf(run.Leading(), *run.run, reference, snapshots);
  for (const Difference& other : run.differences) {
    if (!harmful && other.severity == run.Leading().severity && !IsIncidental(other))
      harmful = HarmfulWriteOf(other, *run.run, reference, snapshots);
  }
  ListedWrites listed;
  if (harmful) {
    AddPlace(harmful->is_omitted ? "the missing write" : "the harmful write", *harmful->run,
             harmful->index, search, listed, finding);
  }
  for (const size_t index : FaultedWritesIn(*run.run))
    AddPlace("the faulted write", *run.run, index, search, listed, finding);
}

}  // namespace try_
