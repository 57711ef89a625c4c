#include "try/oracles/checks/effects.h"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "try/faults/lists.h"
#include "try/state/entries.h"

namespace try_ {
namespace {

using enum CheckKind;
using enum Effect::Type;

// Different calls can lead to the same state, so they count only if there is no state to compare.
bool HasApplicationState(const Stage& stage) {
  return absl::c_any_of(std::vector{stage.before, stage.state}, [](const Snapshot* snapshot) {
    const Object* state = snapshot->Find(ExternalState());
    return state != nullptr && absl::c_any_of(state->fields, [](const auto& field) {
             return field.first.starts_with("app/");
           });
  });
}

// Checks that a Job, command or call of the reference run has run at all.
std::optional<Difference> CheckNotOmitted(const Effect& effect, const Stage& expected,
                                          const Stage& stage) {
  const bool is_required = effect.type == kJob || effect.type == kCommand ||
                           (effect.type == kCall && !HasApplicationState(expected));
  const bool may_still_run = stage.converged == nullptr;
  if (!is_required || may_still_run || stage.Count(effect).all > 0) return std::nullopt;
  return Difference{.kind = kOmitted, .object = expected.Count(effect).last};
}

// Checks that a Job or a text of `at-most-once` has not run more often than in the reference run.
std::optional<Difference> CheckNotRepeated(const Effect& effect, const Stage& expected,
                                           const Stage& stage, const Trace& history) {
  // No controller can run a command exactly once.
  if (effect.is_command_or_call()) return std::nullopt;
  const bool ran_earlier = absl::c_any_of(history, [&](const Stage& one) {
    return one.last < stage.first && one.effects.contains(effect);
  });
  // Each early step may cancel a Job and start it again.
  const int64_t restarts = effect.type == kJob ? stage.last - stage.first : 0;
  const int64_t allowed =
      std::max<int64_t>(expected.Count(effect).all, ran_earlier ? 0 : 1) + restarts;
  const Tally found = stage.Count(effect);
  if (found.all <= allowed) return std::nullopt;
  return Difference{.kind = kRepeated,
                    .object = found.last,
                    .expected = absl::StrCat(allowed),
                    .found = absl::StrCat(found.all)};
}

// Returns whether an object, template or value from before the stage is still there at its end.
bool Survives(const Effect& effect, const Stage& stage) {
  return absl::c_any_of(stage.before->objects, [&](const auto& entry) {
    const Object& old = *entry.second;
    const Object* now = old.family == effect.subject ? stage.state->FindUid(old.uid) : nullptr;
    if (now == nullptr || effect.type == kDeletion) return now != nullptr;
    if (effect.type == kRollout) return now->pod_template == old.pod_template;
    return old.symbols.contains(effect.path) && now->symbols.contains(effect.path) &&
           old.symbols.at(effect.path) == now->symbols.at(effect.path);
  });
}

// Returns whether the object or value exists at the end of the reference run's stage. Temporary
// ones may be replaced freely.
bool Lasts(const Effect& loss, const Stage& expected) {
  const Object* object = expected.state->Find(loss.subject);
  return object != nullptr && (loss.path.empty() || object->symbols.contains(loss.path));
}

CheckKind NeedlessKindOf(const Effect& loss) {
  STOPGAP_CHECK(loss.is_loss(), "the effect is no loss");
  if (loss.type == kDeletion) return kDeleted;
  return loss.type == kRollout ? kRolled : kReplaced;
}

// Checks that no more objects are deleted, Pods rolled or values replaced than in the reference
// run.
std::optional<Difference> CheckNoNeedlessLoss(const Effect& loss, const Stage& expected,
                                              const Stage& stage) {
  const Tally found = stage.Count(loss), usual = expected.Count(loss);
  const bool lasts = Lasts(loss, expected);
  const bool loses_established =
      found.established > usual.established && (lasts || loss.type == kDeletion);
  // An unfinished object with a generated name may be a duplicate that the controller cleans up.
  const bool is_generated =
      absl::StrContains(loss.subject.name, '*') || absl::StrContains(loss.subject.name_space, '*');
  const bool loses_unfinished =
      found.all > usual.all && lasts && (!is_generated || loss.type == kDeletion);
  if (!loses_established && !loses_unfinished) return std::nullopt;
  Difference difference = {.kind = NeedlessKindOf(loss),
                           .object = loss.subject,
                           .field = loss.path,
                           .expected = absl::StrCat(usual.all),
                           .found = absl::StrCat(found.all)};
  if (!loses_established) difference.when = {Qualifier::kUnfinished};
  if (!loses_established && is_generated) difference.when.insert(Qualifier::kDuplicate);
  if (!loses_established && is_generated && found.had_pods)
    difference.when.insert(Qualifier::kStartedPods);
  return difference;
}

// An entry may go and return with its Pod. The deletion of the Pod is checked by itself.
bool NamesDeletedPod(const std::string& entry, const Stage& stage) {
  return absl::c_any_of(stage.effects, [&](const auto& counted) {
    const Effect& effect = counted.first;
    return effect.type == kDeletion && effect.subject.kind == "Pod" &&
           HasWord(WithoutNumbers(entry), effect.subject.name);
  });
}

// Checks that no established entry of the external state is deleted that the reference run keeps,
// and that no entry is created more often. An entry that stays missing or extra is the difference
// of the state oracle.
Differences CompareEntryHistories(const Stage& expected, const Stage& stage) {
  const Texts missing = EntriesOnlyIn(*expected.state, *stage.state);
  Texts deleted, explained;
  for (const std::string& path : EntriesOnlyIn(*stage.state, *expected.state))
    explained.insert(FamilyOfEntry(path));
  for (const auto& [effect, tally] : stage.effects) {
    const bool is_needless =
        effect.type == kEntryDeletion && tally.established > expected.Count(effect).established;
    if (!is_needless || missing.contains(effect.path)) continue;
    if (!NamesDeletedPod(effect.path, stage)) deleted.insert(effect.path);
    explained.insert(FamilyOfEntry(effect.path));
  }
  Differences differences;
  for (const std::string& path : RecordsAmong(deleted))
    differences.push_back({.kind = kDeleted, .object = ExternalState(), .field = path});
  for (const auto& [effect, tally] : stage.effects) {
    const int64_t allowed = std::max<int64_t>(expected.Count(effect).all, 1);
    if (effect.type != kEntryCreation || tally.all <= allowed || explained.contains(effect.path))
      continue;
    if (stage.converged == nullptr || stage.is_coalesced()) continue;
    differences.push_back({.kind = kRepeated,
                           .object = ExternalState(),
                           .field = effect.path,
                           .expected = absl::StrCat(allowed),
                           .found = absl::StrCat(tally.all)});
  }
  return differences;
}

// Checks that nothing remains that the reference run replaces.
std::optional<Difference> CheckNotKept(const Effect& loss, const Stage& expected,
                                       const Stage& stage) {
  const bool is_too_rare = stage.Count(loss).all < expected.Count(loss).established;
  const bool is_kept = is_too_rare && Lasts(loss, expected) && Survives(loss, stage);
  if (!is_kept || stage.converged == nullptr) return std::nullopt;
  return Difference{.kind = kKept,
                    .object = loss.subject,
                    .field = loss.type == kRollout ? "spec.template" : loss.path};
}

}  // namespace

Differences CompareEffects(const Stage& expected, const Stage& stage, const Trace& history,
                           bool is_upgrade) {
  std::map<Effect, Tally> all = stage.effects;
  all.insert(expected.effects.begin(), expected.effects.end());
  Differences differences = CompareEntryHistories(expected, stage);
  const auto add = [&](const std::optional<Difference>& difference) {
    if (difference) differences.push_back(*difference);
  };
  for (const auto& [effect, unused] : all) {
    if (effect.is_about_entry() || (effect.type == kContainers && !is_upgrade)) continue;
    if (effect.is_loss()) {
      add(CheckNoNeedlessLoss(effect, expected, stage));
      add(CheckNotKept(effect, expected, stage));
    } else {
      add(CheckNotOmitted(effect, expected, stage));
      add(CheckNotRepeated(effect, expected, stage, history));
    }
  }
  return differences;
}

}  // namespace try_
