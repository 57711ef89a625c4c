// Gives each object with a generated name one name for a whole run.
//
// A snapshot numbers alike names by their objects' content (try/state/renamer.h), so "a-*2" may be
// another object after the next write. A reader who follows a run needs the order of creation.

#ifndef TRY_RESULTS_RUN_NAMES_H_
#define TRY_RESULTS_RUN_NAMES_H_

#include <map>
#include <string>

#include "try/search/timeline.h"
#include "try/state/snapshot.h"

namespace try_ {

class RunNames {
 public:
  // From a name in one snapshot to the name in the run, for absl::StrReplaceAll.
  using Replacements = std::map<std::string, std::string>;

  // Numbers the objects that are new in `snapshot`. Call it for the run's snapshots in order.
  Replacements Add(const Snapshot& snapshot);

  // Returns the step's label, with the numbers of the objects that Add has seen.
  std::string LabelOf(const HistoryStep& step, SnapshotStore& snapshots) const;

 private:
  std::map<std::string, std::string> symbols_;  // By a real name, up to its last generated part.
  std::map<std::string, int> counts_;           // By a symbol without its number.
  std::map<std::string, std::string> names_;    // By a whole real name.
};

}  // namespace try_

#endif  // TRY_RESULTS_RUN_NAMES_H_
