#include "model/search/growth.h"

namespace model {

std::optional<RepeatedSteps> LongestRepetition(std::span<const std::string> steps) {
  constexpr size_t kCoveredStepsMin = 10;
  std::optional<RepeatedSteps> longest;
  size_t covered_max = kCoveredStepsMin - 1;
  for (size_t period = 1; 2 * period <= steps.size(); ++period) {
    size_t covered = period;  // The steps up to `at` that have this period.
    for (size_t at = period; at < steps.size(); ++at) {
      covered = steps[at] == steps[at - period] ? covered + 1 : period;
      if (covered < 2 * period || covered <= covered_max) continue;
      covered_max = covered;
      const std::span<const std::string> round = steps.subspan(at + 1 - covered, period);
      longest = {.steps = {round.begin(), round.end()}, .rounds = covered / period};
    }
  }
  return longest;
}

}  // namespace model
