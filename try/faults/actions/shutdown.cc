// The controller gets SIGTERM, and restarts after it has exited.

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "try/faults/actions.h"

namespace try_ {
namespace {

// SIGTERM usually leaves the same state as a crash, so a sample is enough.
constexpr size_t kShutdownsMax = 2;

Faults PlanShutdowns(const PlanInput& input) {
  std::vector<size_t> writes = SampledOwnWrites(input);
  if (!input.options.thorough) writes = Spread(writes, kShutdownsMax);
  return AtEach(kShutdown, AfterWrite, writes, input);
}

std::string OmittedShutdowns(const PlanInput& input) {
  if (SampledOwnWrites(input).size() <= kShutdownsMax) return "";
  return absl::StrCat("at more than ", kShutdownsMax, " writes");
}

}  // namespace

const FaultAction kShutdown = {
    .name = "shutdown",
    .family = Family::kRestarts,
    .description = "the controller receives SIGTERM after $write",
    .plan = Each<PlanShutdowns>,
    .omission = OmittedShutdowns,
    .stops_controller = true,
};

}  // namespace try_
