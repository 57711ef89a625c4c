#include "try/oracles/executions.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace try_ {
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

// See Snapshot::execs.
bool IsCall(const Effect& effect) {
  return effect.type == Effect::Type::kExec && !effect.subject.starts_with('"');
}

// Turns "POST Service shop/db /users" into "POST /users".
std::string WithoutTarget(const std::string& call) {
  return call.substr(0, call.find(' ')) + call.substr(std::min(call.rfind(' '), call.size()));
}

// Returns how many commands and calls contain an at-most-once text.
int64_t RunsWith(const std::string& text, const Stage& stage) {
  int64_t runs = 0;
  for (const auto& [effect, tally] : stage.effects) {
    if (effect.type == Effect::Type::kExec && MustNotRepeat(effect, {text})) runs += tally.all;
  }
  return runs;
}

// Finds repetitions that differ elsewhere in their text, as in a request's identifier.
void CheckTotal(const std::string& text, const Stage& stage, const Outcomes& outcomes,
                Differences& differences) {
  int64_t allowed = 1;
  for (const Outcome& outcome : outcomes) allowed = std::max(allowed, RunsWith(text, outcome));
  const int64_t runs = RunsWith(text, stage);
  const auto is_reported = [&](const Difference& one) {
    return MustNotRepeat({Effect::Type::kExec, one.object}, {text});
  };
  if (runs <= allowed || absl::c_any_of(differences, is_reported)) return;
  differences.push_back({.kind = Difference::Kind::kRunTwice,
                         .object = absl::StrCat("\"", text, "\""),
                         .expected = std::to_string(allowed),
                         .found = std::to_string(runs)});
}

bool HasApplicationState(const Snapshot& snapshot) {
  const Object* state = snapshot.Find(kExternalState);
  return state != nullptr && absl::c_any_of(state->fields, [](const auto& field) {
           return field.first.starts_with("app/");
         });
}

// A call's query is ignored, because it often has a version or an identifier.
bool HasRun(const Effect& effect, const Stage& stage) {
  const auto path = [](const Effect& call) {
    return call.subject.substr(0, call.subject.find('?'));
  };
  return absl::c_any_of(stage.effects, [&](const auto& other) {
    return other.first == effect ||
           (IsCall(effect) && IsCall(other.first) && path(effect) == path(other.first));
  });
}

}  // namespace

bool MustNotRepeat(const Effect& effect, const std::vector<std::string>& at_most_once) {
  using enum Effect::Type;
  if (effect.type != kExec) return effect.type == kJob || effect.type == kJobSpec;
  return absl::c_any_of(at_most_once, [&](const std::string& text) {
    return absl::StrContains(effect.subject, text) ||
           (IsCall(effect) && absl::StrContains(WithoutTarget(effect.subject), text));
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
  for (const std::string& text : at_most_once) CheckTotal(text, stage, outcomes, differences);
  if (stage.converged == nullptr) return differences;
  // Different calls can lead to the same state, so they count only if there is no state to compare.
  const bool has_state =
      HasApplicationState(*outcomes[0].before) || HasApplicationState(*outcomes[0].state);
  for (const auto& [effect, tally] : outcomes[0].effects) {
    if (effect.type != kJob && effect.type != kExec) continue;
    if (has_state && IsCall(effect)) continue;
    const auto has_run = [&, &wanted = effect](const Stage& one) { return HasRun(wanted, one); };
    if (has_run(stage) || !absl::c_all_of(outcomes, has_run)) continue;
    const size_t end = IsCall(effect) ? effect.subject.find('?') : std::string::npos;
    differences.push_back(
        {.kind = Difference::Kind::kNotRun, .object = effect.subject.substr(0, end)});
  }
  return differences;
}

}  // namespace try_
