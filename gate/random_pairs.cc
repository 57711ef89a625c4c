#include "gate/random_pairs.h"

#include <cstddef>
#include <set>
#include <utility>

#include "absl/status/statusor.h"
#include "model/scenarios/pairs.h"

namespace gate {
namespace {

// Ample, because most pairs are compatible.
constexpr uint64_t kAttemptsPerPair = 50;

// SplitMix64. The standard distributions differ between library implementations.
class Random {
 public:
  explicit Random(uint64_t seed) : state_(seed) {}
  size_t Below(size_t end) {
    uint64_t mixed = state_ += 0x9e3779b97f4a7c15;
    mixed = (mixed ^ (mixed >> 30)) * 0xbf58476d1ce4e5b9;
    mixed = (mixed ^ (mixed >> 27)) * 0x94d049bb133111eb;
    return static_cast<size_t>((mixed ^ (mixed >> 31)) % end);
  }

 private:
  uint64_t state_;
};

}  // namespace

std::vector<model::LoadedScenario> DrawRandomPairs(
    const std::vector<model::LoadedScenario>& scenarios, uint64_t count, uint64_t seed) {
  std::vector<model::LoadedScenario> drawn;
  std::set<std::pair<size_t, size_t>> seen;
  Random random(seed);
  for (uint64_t draw = 0; draw < count * kAttemptsPerPair && drawn.size() < count; ++draw) {
    const size_t first = random.Below(scenarios.size());
    const size_t second = random.Below(scenarios.size());
    if (first == second || !seen.emplace(first, second).second) continue;
    absl::StatusOr<model::LoadedScenario> pair =
        model::CombineScenarios(scenarios[first], scenarios[second]);
    if (pair.ok()) drawn.push_back(*std::move(pair));
  }
  return drawn;
}

}  // namespace gate
