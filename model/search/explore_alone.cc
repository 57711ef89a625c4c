// Explores scenarios as the gate does, but without the comparisons and what-if scripts, and in this
// process. tools/testing/branch_coverage.py measures the branches of the lifecycle that this
// reaches.
//
//   explore_alone SCENARIO_FILE...

#include <cstdint>
#include <iostream>

#include "absl/status/status.h"
#include "base/command.h"
#include "base/status_macros.h"
#include "model/scenarios/scenario.h"
#include "model/search/explore.h"

namespace {

// The caches are replaced after this many states, to bound their memory.
constexpr uint64_t kStatesPerCache = 50'000;

absl::Status Explore(const char* file, model::CheckOptions& options, uint64_t& cached_states) {
  if (options.caches == nullptr || cached_states > kStatesPerCache) {
    options.caches = model::MakeCaches();
    cached_states = 0;
  }
  ASSIGN_OR_RETURN(const model::LoadedScenario scenario, model::LoadScenario(file));
  ASSIGN_OR_RETURN(const model::CheckResult result, model::Check(scenario, options));
  cached_states += result.statistics.states;
  if (result.violations.empty() && engine::IsComplete(result.ended)) return absl::OkStatus();
  return absl::FailedPreconditionError("the scenario does not pass; run `stopgap gate`");
}

}  // namespace

int main(int argc, char** argv) {
  model::CheckOptions options;
  options.search_only = true;
  options.follow_replanning = true;
  uint64_t cached_states = 0;
  for (int at = 1; at < argc; ++at) {
    const absl::Status explored = Explore(argv[at], options, cached_states);
    if (explored.ok()) continue;
    std::cerr << argv[at] << ": " << explored.message() << "\n";
    return base::kExitFailed;
  }
  return base::kExitOk;
}
