// Applies and checks the settings that select writes by their names. The sandbox evaluates the
// other items of `focus`, but a name depends on what the reference runs show to be generated.

#ifndef TRY_SEARCH_SELECTORS_H_
#define TRY_SEARCH_SELECTORS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "try/state/snapshot.h"
#include "try/state/write_selector.h"

namespace try_ {

// Returns the items of `focus` that are names.
std::vector<WriteSelector> NamesInFocus(const config::Campaign& campaign);

// Removes those items, and asks for the schemas with which CheckSelectors works.
void PrepareSelectors(protocol::OpenRequest& request);

// Brings the writes that `selectors` select into focus.
void ApplyFocus(const std::vector<WriteSelector>& selectors, RunRecord& run,
                SnapshotStore& snapshots);

// Returns an error for a selector whose kind or field does not exist. `writes` are those of the
// reference run, which also show the keys of maps.
absl::Status CheckSelectors(const config::Campaign& campaign, const protocol::Opened& opened,
                            const std::vector<WriteTarget>& writes);

// Finds the names in `focus` that select no write of any workload.
class FocusUse {
 public:
  // `writes` are those of the workload's reference run, or none if that has failed.
  void Add(const config::Campaign& campaign, const std::vector<WriteTarget>& writes);

  // If workloads were left out, a name may be meant for those. It is then an error only if it is
  // one of `flags`, or if no other item selects anything.
  [[nodiscard]] absl::Status Check(bool omits_workloads, const config::Campaign& flags) const;

 private:
  std::vector<std::string> unused_;
  Texts used_;
  Texts names_;  // Of all writes, as selectors.
  bool is_complete_ = true;
};

}  // namespace try_

#endif  // TRY_SEARCH_SELECTORS_H_
