#include "try/oracles/outcomes.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include "absl/algorithm/container.h"
#include "try/oracles/shared_bugs.h"
#include "try/oracles/state.h"

namespace try_ {
namespace {

// Returns whether the combination of outcomes has more or fewer objects than any single one, as
// when it has both the old and the new version's Job.
bool IsCountOutOfRange(const Difference& difference, const Stage& stage, const Outcomes& outcomes) {
  const std::string kind = KindInTitle(difference.object);
  return absl::c_all_of(outcomes, [&](const Outcome& outcome) {
    const int64_t surplus = CountOfKind(*stage.state, kind) - CountOfKind(*outcome.state, kind);
    return (difference.kind == Difference::Kind::kExtra && surplus > 0) ||
           (difference.kind == Difference::Kind::kMissing && surplus < 0);
  });
}

// `others` are the differences from another outcome. May lower the severity.
bool IsPermitted(Difference& difference, const Differences& others, const Stage& stage) {
  if (const Difference* same = FindAlike(others, difference)) {
    difference.severity = std::max(difference.severity, same->severity);
    return false;
  }
  // An outcome without the object says nothing about its fields, unless the work was abandoned.
  return stage.after_early_deletion || FindAlike(others, {.kind = Difference::Kind::kExtra,
                                                          .object = difference.object}) == nullptr;
}

}  // namespace

void AddOutcome(const Trace& trace, Origin origin, const Stage& stage, Outcomes& outcomes) {
  std::map<int64_t, const Stage*> parts;
  for (const Stage& part : trace) {
    if (part.converged != nullptr && part.last >= stage.first && part.last <= stage.last)
      parts[part.last] = &part;
  }
  if (!parts.contains(stage.last)) return;
  Outcome& outcome = outcomes.emplace_back(Outcome{*parts[stage.last], origin});
  outcome.effects.clear();
  for (const auto& [step, part] : parts) {
    outcome.delay_ms += part->converged->delay_ms();
    for (const auto& [effect, tally] : part->effects) {
      outcome.effects[effect].all += tally.all;
      outcome.effects[effect].established += tally.established;
    }
  }
}

Tally Most(const Outcomes& outcomes, const Effect& effect) {
  Tally most;
  for (const Outcome& outcome : outcomes) {
    const Tally tally = outcome.Count(effect);
    most = {std::max(most.all, tally.all), std::max(most.established, tally.established)};
  }
  return most;
}

Tally Fewest(const Outcomes& outcomes, const Effect& effect) {
  Tally fewest = outcomes[0].Count(effect);
  for (const Outcome& outcome : outcomes) {
    const Tally tally = outcome.Count(effect);
    fewest = {std::min(fewest.all, tally.all), std::min(fewest.established, tally.established)};
  }
  return fewest;
}

Differences CheckState(const Stage& stage, const Outcomes& outcomes, const Snapshot* fresh) {
  std::vector<Differences> all;
  for (const Outcome& outcome : outcomes) {
    all.push_back(Compare(*outcome.state, *stage.state));
    if (all.back().empty() && outcome.origin == Origin::kReference) return {};
  }
  Differences differences;
  for (size_t i = 0; i < all.size(); ++i) {
    for (Difference difference : all[i]) {
      const bool is_strict = i == 0 && IsEdgeTriggered(difference, stage, outcomes[0], fresh);
      bool permitted = false;
      for (size_t j = 0; j < all.size(); ++j) {
        // An alternative may be stuck because of the same bug.
        if (difference.kind == Difference::Kind::kStuckDeleting &&
            outcomes[j].origin != Origin::kReference)
          continue;
        if (is_strict && outcomes[j].origin == Origin::kCoalesced) continue;
        permitted = permitted || IsPermitted(difference, all[j], stage);
      }
      if (i == 0 && IsBrokenUpgrade(difference, stage, outcomes)) permitted = false;
      if (permitted && (i > 0 || !IsCountOutOfRange(difference, stage, outcomes))) continue;
      if (FindAlike(differences, difference) == nullptr) differences.push_back(difference);
    }
  }
  return differences;
}

}  // namespace try_
