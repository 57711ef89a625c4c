#include "model/judge/excuses.h"

#include "absl/algorithm/container.h"
#include "base/check.h"
#include "model/catalog/concessions.h"
#include "model/checks/verdict.h"

namespace model {
namespace {

// The goals of verdicts and of known windows come first.
constexpr uint32_t kFirstExcuseGoal = kVerdictCount + kKnownWindowCount;

Excuse ExcuseOf(const guarantees::Exemption& row) {
  return {std::get<sim::Assumption>(row.ground), PropertyByName(row.property).value()};
}

}  // namespace

const std::vector<Excuse>& Excuses() {
  static const auto& excuses = *new std::vector<Excuse>([] {
    std::vector<Excuse> distinct;
    for (const guarantees::Exemption& row : guarantees::Exemptions()) {
      if (std::holds_alternative<KnownWindow>(row.ground)) continue;
      if (!absl::c_linear_search(distinct, ExcuseOf(row))) distinct.push_back(ExcuseOf(row));
    }
    return distinct;
  }());
  return excuses;
}

uint32_t GoalOf(Excuse excuse) {
  const auto listed = absl::c_find(Excuses(), excuse);
  STOPGAP_CHECK(listed != Excuses().end(), "no exemption has this assumption and property");
  return kFirstExcuseGoal + static_cast<uint32_t>(listed - Excuses().begin());
}

uint32_t GoalOf(KnownWindow window) { return kVerdictCount + static_cast<uint32_t>(window); }

uint32_t GoalOf(const guarantees::Exemption& exemption) {
  const auto* window = std::get_if<KnownWindow>(&exemption.ground);
  return window != nullptr ? GoalOf(*window) : GoalOf(ExcuseOf(exemption));
}

std::optional<KnownWindow> WindowOfGoal(uint32_t goal) {
  if (goal < kVerdictCount || goal >= kFirstExcuseGoal) return std::nullopt;
  return static_cast<KnownWindow>(goal - kVerdictCount);
}

std::optional<size_t> ExcuseOfGoal(uint32_t goal) {
  const bool is_excuse = goal >= kFirstExcuseGoal && goal < kFirstExcuseGoal + Excuses().size();
  return is_excuse ? std::optional<size_t>(goal - kFirstExcuseGoal) : std::nullopt;
}

}  // namespace model
