#include "cli/gate/random_pairs.h"

#include <cstddef>
#include <set>
#include <utility>

#include "absl/status/statusor.h"
#include "model/scenarios/pairs.h"

namespace cli {
namespace {

// So many draws for each pair that is asked for: most pairs go together.
constexpr uint64_t kDrawsForEach = 50;

// SplitMix64. The library's distributions may draw otherwise with another compiler.
class Numbers {
 public:
  explicit Numbers(uint64_t seed) : state_(seed) {}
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

std::vector<model::LoadedScenario> DrawCrossed(const std::vector<model::LoadedScenario>& of,
                                               uint64_t count, uint64_t seed) {
  std::vector<model::LoadedScenario> drawn;
  std::set<std::pair<size_t, size_t>> seen;
  Numbers numbers(seed);
  for (uint64_t draw = 0; draw < count * kDrawsForEach && drawn.size() < count; ++draw) {
    const size_t first = numbers.Below(of.size());
    const size_t second = numbers.Below(of.size());
    if (first == second || !seen.emplace(first, second).second) continue;
    absl::StatusOr<model::LoadedScenario> crossed = model::CombineScenarios(of[first], of[second]);
    if (crossed.ok()) drawn.push_back(*std::move(crossed));
  }
  return drawn;
}

}  // namespace cli
