#include "try/oracles/stale_leaks.h"

#include <set>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"

namespace try_ {
namespace {

// Returns the titles of the objects that the controller created after a stale restart showed it a
// resource that the user had deleted, and before the next workload step.
std::set<std::string> CreatedForDeletedResources(const History& history, SnapshotStore& snapshots) {
  std::set<std::string> deleted, created;
  for (const Segment& segment : history) {
    const RunRequest& request = segment.request;
    const auto seems_alive = [&](const std::string& title) {
      const Object* stale = snapshots.Get(request.fault.snapshot).Find(title);
      return stale != nullptr && !stale->is_deleting &&
             snapshots.Get(request.snapshot).Find(title) == nullptr;
    };
    bool sees_deleted =
        request.fault.kind == Fault::Kind::kStaleState && absl::c_any_of(deleted, seems_alive);
    for (size_t i = 0; i < segment.writes; ++i) {
      const WriteRecord& write = segment.record->writes[i];
      if (write.by() == WriteRecord::USER) {
        sees_deleted = false;
        if (write.verb() == "delete") deleted.insert(snapshots.TitleOf(write));
      } else if (sees_deleted && write.by() == WriteRecord::CONTROLLER && write.changed()) {
        const std::string title = snapshots.TitleOf(write);
        if (snapshots.Get(request.snapshot).Find(title) == nullptr && !deleted.contains(title))
          created.insert(title);
      }
    }
  }
  return created;
}

}  // namespace

void DowngradeStaleLeaks(const History& history, SnapshotStore& snapshots,
                         Differences& differences) {
  for (const std::string& title : CreatedForDeletedResources(history, snapshots)) {
    for (Difference& one : differences) {
      if (one.kind != Difference::Kind::kExtra && one.kind != Difference::Kind::kField) continue;
      // A provisioned volume has no owner, but is named after its claim.
      if (one.object == title || one.owner == title ||
          absl::StrContains(one.object, "<" + title + ">")) {
        one.severity = Severity::kWarning;
      }
    }
  }
}

}  // namespace try_
