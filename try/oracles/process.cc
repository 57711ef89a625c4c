#include "try/oracles/process.h"

#include <map>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

namespace try_ {
namespace {

constexpr int kLastingDenials = 3;

// Turns `... cannot update resource "configmaps" in ...` into "update configmaps", else "".
std::string DeniedRequest(const std::string& message) {
  const std::vector<std::string> words =
      absl::StrSplit(message, absl::ByAnyChar(" \"\\"), absl::SkipEmpty());
  for (size_t i = 0; i + 3 < words.size(); ++i) {
    if (words[i] == "cannot" && words[i + 2] == "resource")
      return absl::StrCat(words[i + 1], " ", words[i + 3]);
  }
  return "";
}

// Counts the denials of each request that never succeeds afterwards.
std::map<std::string, int> DenialsIn(const RunRecord& run) {
  std::map<std::string, std::vector<std::string>> pending;
  for (const WriteRecord& write : run.writes) {
    if (write.by() != WriteRecord::CONTROLLER || write.faulted()) continue;
    auto& denied = pending[absl::StrCat(write.verb(), " ", KindOf(write), " ", write.subresource(),
                                        " ", write.namespace_())];
    if (write.code() == 403) denied.push_back(DeniedRequest(write.message()));
    if (write.code() / 100 == 2) denied.clear();
  }
  std::map<std::string, int> denials;
  for (const auto& [write, requests] : pending) {
    for (const std::string& request : requests) ++denials[request];
  }
  // Denied reads have no WriteRecord.
  for (const std::string& error : run.health.errors())
    denials[DeniedRequest(error)] += kLastingDenials;
  std::erase_if(
      denials, [](const auto& one) { return one.first.empty() || one.first.ends_with(" events"); });
  return denials;
}

// Finds the writes that stay invalid for a minute or more, such as a change to an immutable field.
// After an upgrade, they leave the old version's state, which the other oracles permit.
Differences LastingInvalidWrites(const RunRecord& run, SnapshotStore& snapshots) {
  constexpr int kInvalid = 422;
  constexpr int64_t kLastingMs = 59'000;
  std::map<std::string, std::vector<const WriteRecord*>> rejected;
  for (const WriteRecord& write : run.writes) {
    if (write.by() != WriteRecord::CONTROLLER || write.kind() == "Event") continue;
    auto& writes = rejected[absl::StrCat(snapshots.TitleOf(write), " ", write.subresource())];
    if (write.code() == kInvalid) writes.push_back(&write);
    if (write.changed()) writes.clear();
  }
  Differences differences;
  for (const auto& [target, writes] : rejected) {
    if (writes.empty() || writes.back()->ms() - writes[0]->ms() < kLastingMs) continue;
    differences.push_back({.kind = Difference::Kind::kNeverIdle,
                           .object = snapshots.TitleOf(*writes[0]),
                           .found = writes[0]->message(),
                           .step = writes[0]->step()});
  }
  return differences;
}

}  // namespace

Differences CheckProcess(const History& history, const RunRecord& reference,
                         SnapshotStore& snapshots) {
  using enum Difference::Kind;
  const std::string controller = "the controller";
  Differences differences;
  for (const Segment& segment : history) {
    for (size_t i = 0; i < segment.writes; ++i) {
      const WriteRecord& write = segment.record->writes[i];
      if (!write.deposed() || !write.changed()) continue;
      differences.push_back({.kind = kDeposed,
                             .object = controller,
                             .found = absl::StrCat(write.verb(), " ", snapshots.TitleOf(write)),
                             .step = write.step()});
    }
  }
  if (history.empty() || history.back().crashed) return differences;
  const RunRecord& run = *history.back().record;
  const int64_t step = snapshots.Get(run.snapshot).steps_done;
  if (run.end == RunRecord::End::kExited || run.end == RunRecord::End::kTimeout) {
    const bool exited = run.end == RunRecord::End::kExited;
    differences.push_back({.kind = exited ? kExited : kNeverIdle,
                           .object = controller,
                           .found = exited && !run.output.empty() ? run.output.back() : run.hint,
                           .step = step});
  } else if (run.end == RunRecord::End::kConverged &&
             step < snapshots.Get(reference.snapshot).steps_done) {
    differences.push_back({.kind = kStepBlocked,
                           .object = "the workload",
                           .found = absl::StrJoin(run.health.unmet(), "; "),
                           .step = step});
  }
  if (history[0].request.old_version && LastingInvalidWrites(reference, snapshots).empty())
    Append(LastingInvalidWrites(run, snapshots), differences);
  const std::map<std::string, int> usual = DenialsIn(reference);
  for (const auto& [request, count] : DenialsIn(run)) {
    if (usual.contains(request)) continue;
    differences.push_back(
        {.kind = kDenied,
         .object = controller,
         .field = request,
         .severity = count >= kLastingDenials ? Severity::kError : Severity::kWarning,
         .step = step});
  }
  return differences;
}

}  // namespace try_
