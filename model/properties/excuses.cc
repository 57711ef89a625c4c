#include "model/properties/excuses.h"

#include "absl/algorithm/container.h"
#include "base/check.h"
#include "model/passes/contract.h"
#include "model/properties/verdict.h"

namespace model {
namespace {

// The goals of verdicts and of admitted windows come first.
constexpr uint32_t kFirstExcuseGoal = kVerdictCount + kAdmittedWindowCount;

}  // namespace

uint32_t GoalOf(Excuse excuse) {
  const Excuse* listed = absl::c_find(kExcuses, excuse);
  STOPGAP_CHECK(listed != std::end(kExcuses), "a check excuses a property that kExcuses omits");
  return kFirstExcuseGoal + static_cast<uint32_t>(listed - kExcuses);
}

std::optional<size_t> ExcuseOfGoal(uint32_t goal) {
  const bool is_excuse = goal >= kFirstExcuseGoal && goal < kFirstExcuseGoal + std::size(kExcuses);
  return is_excuse ? std::optional<size_t>(goal - kFirstExcuseGoal) : std::nullopt;
}

}  // namespace model
