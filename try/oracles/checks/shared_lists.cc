#include "try/oracles/checks/shared_lists.h"

#include <map>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "try/state/targets.h"

namespace try_ {

Differences UnlockedListsIn(const RunRecord& reference, SnapshotStore& snapshots) {
  Differences differences;
  std::set<Subject> own;
  std::map<std::string, Texts> lines_by_list;  // Within one function.
  for (size_t at = 0; at < reference.writes.size(); ++at) {
    const WriteRecord& write = reference.writes[at];
    const Subject object = ObjectNamed(KindOf(write), write.namespace_(), write.name());
    if (IsCreation(write)) own.erase(object);
    if (write.by() != WriteRecord::CONTROLLER) continue;
    if (IsCreation(write)) own.insert(object);
    for (const std::string& list : write.unlocked_lists()) {
      const bool is_shared =
          list == "metadata.finalizers" || (!own.contains(object) && !IsWithin(list, "status"));
      if (!is_shared) continue;
      const protocol::Frame frame = write.stack().empty() ? protocol::Frame() : write.stack(0);
      const std::string line =
          write.stack().empty() ? "" : absl::StrCat(" at ", frame.file(), ":", frame.line());
      Texts& lines = lines_by_list[absl::StrCat(KindOf(write), " ", list, " ", frame.function())];
      if (!lines.insert(line).second) continue;
      differences.push_back(
          {.kind = CheckKind::kUnlockedList,
           .object = FamilyOf(snapshots.SubjectOf(write)),
           .field = list,
           .found = absl::StrCat("the patch", line, " names no resourceVersion, so it drops an ",
                                 "item that another writer has just added"),
           .step = write.step(),
           // Lines move, so their order tells the findings of one function apart.
           .symptom = std::string(lines.size(), '+'),
           .requirement = "A patch that replaces a shared list has a lock.",
           .write = at});
    }
  }
  return differences;
}

}  // namespace try_
