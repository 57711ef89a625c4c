#include "live/oracles/executions.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"

namespace live {
namespace {

int64_t AllowedRuns(const Effect& effect, const Stage& stage, const Trace& earlier,
                    Outcomes outcomes) {
  // An upgrade may add a Job of its own, but must not repeat one under another name.
  std::erase_if(outcomes, [&](const Outcome& outcome) {
    return effect.type == Effect::Type::kJobSpec && outcome.origin == Origin::kUpgrade;
  });
  const bool ran_earlier =
      absl::c_any_of(earlier, [&](const Stage& one) { return one.effects.contains(effect); });
  const int64_t allowed = std::max<int64_t>(Most(outcomes, effect).all, ran_earlier ? 0 : 1);
  // An early change may cancel a Job and start it again with the new input.
  return effect.type == Effect::Type::kJob ? allowed + stage.last - stage.first : allowed;
}

}  // namespace

bool MustNotRepeat(const Effect& effect, const std::vector<std::string>& at_most_once) {
  using enum Effect::Type;
  if (effect.type != kExec) return effect.type == kJob || effect.type == kJobSpec;
  return absl::c_any_of(at_most_once, [&](const std::string& text) {
    return absl::StrContains(effect.subject, text);
  });
}

Differences CheckExecutions(const Stage& stage, const Trace& earlier, const Outcomes& outcomes,
                            const std::vector<std::string>& at_most_once) {
  using enum Effect::Type;
  const bool is_upgrade = outcomes.back().origin >= Origin::kOldVersion;
  Differences differences;
  for (const auto& [effect, tally] : stage.effects) {
    if (!MustNotRepeat(effect, at_most_once)) continue;
    if (effect.type == kJobSpec && (!is_upgrade || !differences.empty())) continue;
    const int64_t allowed = AllowedRuns(effect, stage, earlier, outcomes);
    if (tally.all <= allowed) continue;
    differences.push_back({.kind = Difference::Kind::kRunTwice,
                           .object = effect.subject,
                           .expected = std::to_string(allowed),
                           .found = std::to_string(tally.all)});
  }
  if (stage.converged == nullptr) return differences;
  for (const auto& [effect, tally] : outcomes[0].effects) {
    if (effect.type != kJob && effect.type != kExec) continue;
    if (stage.effects.contains(effect) || Fewest(outcomes, effect).all == 0) continue;
    differences.push_back({.kind = Difference::Kind::kNotRun, .object = effect.subject});
  }
  return differences;
}

}  // namespace live
