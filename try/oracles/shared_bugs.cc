#include "try/oracles/shared_bugs.h"

#include <cstdint>
#include <optional>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "try/oracles/state.h"
#include "try/oracles/text.h"

namespace try_ {
namespace {

// Returns the text of the differing field, or nothing if `state` lacks its object.
std::optional<std::string> FieldIn(const Snapshot& state, const Difference& difference) {
  const Object* object = state.Find(difference.object);
  return object == nullptr ? std::nullopt : std::optional(object->Text(difference.field));
}

// Returns how many more objects of the differing kind the stage has than `other`.
int64_t Surplus(const Difference& difference, const Stage& stage, const Snapshot& other) {
  const std::string kind = KindInTitle(difference.object);
  return CountOfKind(*stage.state, kind) - CountOfKind(other, kind);
}

// Returns whether `other` has the missing object, and the stage has no substitute for it.
bool LacksObjectOf(const Snapshot& other, const Difference& difference, const Stage& stage) {
  const Object* object = other.Find(difference.object);
  return object != nullptr && !IsOneOff(*object) && Surplus(difference, stage, other) < 0;
}

bool IsReadiness(const std::string& path) {
  return IsOneOf(path, {"status.phase", "status.state", "status.ready",
                        "status.conditions[Ready].status", "status.conditions[Available].status"});
}

bool IsContent(const Difference& difference, const std::string& path) {
  return difference.object == kExternalState ||
         ((IsWithin(path, "spec") || IsWithin(path, "data")) &&
          !absl::StrContains(path, "metadata."));
}

// Counts the fields, list items and lines in the content of the differing object.
int64_t EntriesIn(const Snapshot& state, const Difference& difference) {
  const Object* object = state.Find(difference.object);
  if (object == nullptr) return 0;
  int64_t entries = 0;
  for (const auto& [path, value] : object->fields) {
    if (IsContent(difference, path) && !value.text.empty())
      entries += 1 + absl::c_count(value.text, '\n');
  }
  return entries;
}

// Returns whether the reference run removes entries from the object, and the stage keeps more.
bool LeaksEntries(const Difference& difference, const Stage& stage, const Stage& reference) {
  const int64_t kept = EntriesIn(*reference.state, difference);
  return IsContent(difference, difference.field) &&
         kept < EntriesIn(*reference.before, difference) &&
         kept < EntriesIn(*stage.state, difference);
}

// Returns whether the value names an object that only this history has, such as a numbered
// revision.
bool NamesOwnObject(const Difference& difference, const Stage& stage, const Stage& reference) {
  const std::string value = stage.state->Find(difference.object)->Text(difference.field);
  return absl::c_any_of(stage.state->objects, [&](const auto& entry) {
    return entry.second->name == value && reference.state->Find(entry.first) == nullptr;
  });
}

bool IsEdgeTriggeredField(const Difference& difference, const Stage& stage, const Stage& reference,
                          const Snapshot* fresh) {
  // The objects that a deletion leaves behind keep whichever version the controller saw last.
  if (stage.after_early_deletion) return LeaksEntries(difference, stage, reference);
  const std::string& path = difference.field;
  const auto installed = fresh == nullptr ? std::nullopt : FieldIn(*fresh, difference);
  const bool agree = installed == FieldIn(*reference.state, difference);
  if (difference.object == kExternalState) {
    return agree && EntriesIn(*fresh, difference) == EntriesIn(*reference.state, difference);
  }
  if (IsWithin(path, "status"))
    return absl::StrContains(difference.found, "outdated") || (agree && IsReadiness(path));
  // A field that only updates set records the past, such as the previous version.
  if (!agree && installed == "" && !difference.found.empty()) return false;
  return IsContent(difference, path) && !NamesOwnObject(difference, stage, reference);
}

// Returns whether the outcome's step changes the field, but the stage keeps the earlier value.
bool IgnoresStep(const Difference& difference, const Stage& stage, const Outcome& outcome) {
  const auto found = FieldIn(*stage.state, difference);
  return found == FieldIn(*stage.before, difference) &&
         found == FieldIn(*outcome.before, difference);
}

}  // namespace

bool IsEdgeTriggered(const Difference& difference, const Stage& stage, const Stage& reference,
                     const Snapshot* fresh) {
  using enum Difference::Kind;
  if (!stage.is_coalesced() || stage.first == 0) return false;
  if (difference.kind == kMissing)
    return fresh != nullptr && LacksObjectOf(*fresh, difference, stage);
  if (stage.before->Find(difference.object) == nullptr) return false;
  if (difference.kind == kExtra) return Surplus(difference, stage, *reference.state) > 0;
  return difference.kind == kField && IsEdgeTriggeredField(difference, stage, reference, fresh);
}

bool IsBrokenUpgrade(const Difference& difference, const Stage& stage, const Outcomes& outcomes) {
  using enum Difference::Kind;
  const auto old = absl::c_find_if(
      outcomes, [](const Outcome& one) { return one.origin == Origin::kOldVersion; });
  if (old == outcomes.end()) return false;
  const bool holds_state =
      IsOneOf(KindInTitle(difference.object),
              {"PersistentVolumeClaim", "StatefulSet", "Deployment", "DaemonSet"});
  return absl::c_all_of(outcomes, [&](const Outcome& version) {
    if (version.origin == Origin::kUpgrade) return true;
    if (difference.kind == kMissing) return LacksObjectOf(*version.state, difference, stage);
    if (difference.kind == kExtra) {
      return holds_state && old->state->Find(difference.object) != nullptr &&
             Surplus(difference, stage, *version.state) > 0;
    }
    return difference.kind == kField &&
           FieldIn(*version.state, difference) == FieldIn(*old->state, difference) &&
           (IsReadiness(difference.field) || IgnoresStep(difference, stage, version));
  });
}

}  // namespace try_
