// The value that the last phase of a search returns, and that try/results reports.

#ifndef TRY_SEARCH_EXPLORATION_H_
#define TRY_SEARCH_EXPLORATION_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "try/search/cause.h"
#include "try/search/horizon.h"
#include "try/search/reference.h"
#include "try/search/selection.h"
#include "try/search/upgrade.h"

namespace try_ {

// A planned run that tested nothing.
struct UntestedFault {
  enum class Reason : uint8_t {
    kNeverFired,
    kOutOfTime,
    kImpossible,  // The sandbox has observed an obstacle.
  };
  Reason reason;
  RunRequest run;
  std::vector<uint32_t> position;  // As in RunResult.
  std::string obstacle = {};       // For kImpossible. See protocol::Ended::fault_obstacle.
};

struct Exploration {
  std::vector<SavedTrigger> triggers = {};  // Those of the options, with their outcomes.
  Selection selection = {};
  std::vector<RunResult> results = {};  // By the length of the position, and then by position.
  std::vector<Cause> causes = {};
  std::vector<UntestedFault> untested = {};
  // Sandbox errors and limits that left part of the search unexecuted.
  std::vector<std::string> incomplete = {};
  std::string nondeterminism = {};  // Why equal requests may give different runs, if they may.
  bool has_walks_left = false;      // The time budget has ended the random walks.
  bool has_skipped_masked_crash = false;     // See Plan::has_skipped_masked_crash.
  std::optional<LateWrite> late_write = {};  // A write that was found only beyond the horizon.
  // What an upgrade without faults does, if there is one and it converges.
  std::optional<UpgradeEffects> upgrade_effects = {};
};

// The values of all phases for one workload.
struct SearchView {
  Session& session;
  const Reference& reference;
  const Exploration& exploration;
};

}  // namespace try_

#endif  // TRY_SEARCH_EXPLORATION_H_
