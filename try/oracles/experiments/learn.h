// Learns by experiment which names and values vary without any fault. Runs are reproducible, so
// a part that changes when one input does derives from that input.

#ifndef TRY_ORACLES_EXPERIMENTS_LEARN_H_
#define TRY_ORACLES_EXPERIMENTS_LEARN_H_

#include <string>
#include <vector>

#include "try/sandbox/runner.h"
#include "try/state/snapshot.h"

namespace try_ {

// These shifts change the seconds and minutes of a time, and four digits of a version.
inline constexpr uint32_t kSkippedSeconds = 67, kSkippedVersions = 1111;

// Returns the first variation of the reference run. It has other entropy, and takes no shortcuts.
inline RunRequest RunWithoutShortcuts() { return {.seed = 1, .shortcuts = Shortcuts::kNone}; }

void PrefetchExperiments(Runner& runner);

// Returns the runs of the first experiments that converge, one for each input.
std::vector<const RunRecord*> VariedRuns(Runner& runner);

// Executes the experiments and sets the mask of `snapshots`. A part is masked only if it takes
// three values in three runs; otherwise it is a choice.
void LearnMask(const RunRecord& reference, Runner& runner, SnapshotStore& snapshots);

}  // namespace try_

#endif  // TRY_ORACLES_EXPERIMENTS_LEARN_H_
