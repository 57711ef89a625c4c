#include "try/oracles/learn.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "try/oracles/state.h"
#include "try/oracles/text.h"

namespace try_ {
namespace {

using Strings = std::set<std::string>;
using StringsByKey = std::map<std::string, Strings>;

// Returns each version of each object, in order of appearance.
std::vector<const Object*> VersionsIn(const RunRecord& run, SnapshotStore& snapshots) {
  std::vector<const Object*> versions;
  std::set<const Object*> seen;  // Never iterated. NOLINT(address)
  for (const WriteRecord& write : run.writes) {
    if (write.snapshot().empty()) continue;
    for (const auto& [title, object] : snapshots.Get(write.snapshot()).objects) {
      if (seen.insert(object).second) versions.push_back(object);
    }
  }
  return versions;
}

// Adds the pattern that `text` shares with the most similar of `others`, if the parts that differ
// have at least `shortest` characters. Returns whether it did.
bool AddPattern(const std::string& text, const std::vector<std::string>& others, size_t shortest,
                Patterns& patterns) {
  std::set<std::tuple<size_t, size_t, Pattern>> candidates;
  for (const std::string& other : others) {
    const Pattern pattern = PatternOf(text, other);
    candidates.emplace(MiddleOf(pattern, text).size(), MiddleOf(pattern, other).size(), pattern);
  }
  if (candidates.empty()) return false;
  const auto& [length, other_length, pattern] = *candidates.begin();
  if (std::min(length, other_length) < shortest) return false;
  patterns.random.insert(pattern);
  return true;
}

void LearnLines(const Object& one, const std::string& path, const std::string& other,
                size_t shortest, Mask& mask) {
  const std::string text = one.Text(path);
  const std::vector<std::string> own = LinesOnlyIn(text, other), others = LinesOnlyIn(other, text);
  Patterns learned;
  for (const std::string& line : own) AddPattern(line, others, shortest, learned);
  if (learned.random.empty()) return;
  Patterns& patterns = mask.objects[one.family].lines[GenericPath(path)];
  patterns.random.merge(learned.random);
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    if (!absl::c_linear_search(own, line)) patterns.constants.emplace(line);
  }
}

// --- Periodic changes ------------------------------------------------------------------------

void LearnPeriodicObjects(const RunRecord& run, Mask& mask) {
  for (const protocol::Converged& point : run.converged) {
    for (const protocol::PeriodicChange& change : point.periodic()) {
      if (!change.paths().empty() || change.group_kind() == "external") continue;
      mask.periodic_objects.insert(
          Title(LastName(change.group_kind()), change.namespace_(), change.name()));
    }
  }
}

// The glob for "backup-1700000000" also matches "backup-setup". Such a name is created once in
// every run, and does not end in a number as the first of a series may.
void LearnLastingObjects(const std::vector<const RunRecord*>& runs, Mask& mask) {
  std::map<std::string, size_t> creations;
  for (const RunRecord* run : runs) {
    for (const WriteRecord& write : run->writes) {
      if (write.verb() == "create" && write.changed() &&
          !HasDigit(write.name().substr(write.name().rfind('-') + 1)))
        ++creations[Title(write.kind(), write.namespace_(), write.name())];
    }
  }
  for (const auto& [title, count] : creations) {
    if (count == runs.size()) mask.lasting_objects.insert(title);
  }
}

// Masks only what the periodic writes change, and in a text only the lines that they replace.
void LearnPeriodicFields(const Snapshot& before, const Snapshot& after, Mask& mask) {
  for (const auto& [title, object] : after.objects) {
    const Object* old = before.Find(title);
    if (old == nullptr || old->uid != object->uid) continue;
    for (const std::string& path : ChangedPaths(old->fields, object->fields)) {
      const auto breaks = absl::c_count(old->Text(path), '\n');
      if (breaks > 0 && breaks == absl::c_count(object->Text(path), '\n')) {
        LearnLines(*object, path, old->Text(path), /*shortest=*/1, mask);
      } else {
        // The number of unnamed items may grow, so their whole list is masked.
        const bool is_new = !old->fields.contains(path);
        mask.objects[object->family].periodic.insert(is_new ? path.substr(0, path.find("[#"))
                                                            : GenericPath(path));
      }
    }
  }
}

void LearnPeriodicWrites(const RunRecord& run, SnapshotStore& snapshots, Mask& mask) {
  const Snapshot* before = nullptr;
  for (const WriteRecord& write : run.writes) {
    if (write.snapshot().empty()) continue;
    const Snapshot& after = snapshots.Get(write.snapshot());
    if (write.periodic() && before != nullptr) LearnPeriodicFields(*before, after, mask);
    before = &after;
  }
}

// --- Names -----------------------------------------------------------------------------------

// Returns, by kind, the names that are not known to be generated or derived from a UID.
StringsByKey PlainNames(const RunRecord& run, SnapshotStore& snapshots) {
  const std::vector<const Object*> versions = VersionsIn(run, snapshots);
  StringsByKey names;
  for (const Object* object : versions) names[object->kind].insert(object->name);
  for (const Object* object : versions) {
    if (!object->family.ends_with(object->name) && !absl::StrContains(object->family, "<gone>")) {
      names[object->kind].erase(object->name);
    }
  }
  return names;
}

void LearnNames(const RunRecord& one, const RunRecord& other, SnapshotStore& snapshots,
                Mask& mask) {
  StringsByKey own = PlainNames(one, snapshots), others = PlainNames(other, snapshots);
  std::set<std::tuple<size_t, std::string, std::string>> shortest_first;
  for (const auto& [kind, names] : own) {
    for (const std::string& name : names) {
      if (others[kind].erase(name) == 0) shortest_first.emplace(name.size(), kind, name);
    }
  }
  Strings random;
  for (const auto& [size, kind, name] : shortest_first) {
    // A name that contains another random name needs no pattern of its own.
    const auto is_part = [&, &whole = name](const std::string& part) {
      return whole != part && absl::StrContains(whole, part);
    };
    if (absl::c_any_of(random, is_part)) continue;
    if (!AddPattern(name, {others[kind].begin(), others[kind].end()}, /*shortest=*/4,
                    mask.names[kind]))
      continue;
    random.insert(name);
    for (const std::string& stable : own[kind]) {
      if (!shortest_first.contains({stable.size(), kind, stable}))
        mask.names[kind].constants.insert(stable);
    }
  }
}

// --- Identifiers -----------------------------------------------------------------------------

void AddTokens(const std::string& text, Strings& tokens) {
  WithTokens(text, "-_", [&](const std::string& token) { return *tokens.insert(token).first; });
}

bool IsIdField(const std::string& path) { return HasWord(LastName(path), {"id", "ids"}); }

// Returns, by family, the tokens in keys and item names, and optionally in values.
StringsByKey TokensIn(const RunRecord& run, SnapshotStore& snapshots, bool with_values) {
  StringsByKey texts, tokens;
  for (const Object* object : VersionsIn(run, snapshots)) {
    for (const auto& [path, value] : object->fields) {
      texts[object->family].insert(GenericPath(path));
      // The lines of a text dump have no keys.
      if (with_values ||
          (object->family == kExternalState && (path == "lines" || IsIdField(path)))) {
        texts[object->family].insert(value.text);
      }
    }
  }
  for (const auto& [family, all] : texts) {
    for (const std::string& text : all) AddTokens(text, tokens[family]);
  }
  return tokens;
}

void LearnRandomIds(const RunRecord& one, const RunRecord& other, SnapshotStore& snapshots,
                    Mask& mask) {
  constexpr size_t kShortestId = 5;
  StringsByKey own = TokensIn(one, snapshots, /*with_values=*/true);
  StringsByKey others = TokensIn(other, snapshots, /*with_values=*/true);
  for (const auto& [family, keys] : TokensIn(one, snapshots, /*with_values=*/false)) {
    for (const std::string& key : keys) {
      const std::string prefix = IdPrefix(key);
      if (others[family].contains(key) || key.size() < prefix.size() + kShortestId) continue;
      const auto corresponds = [&, &known = own[family]](const std::string& token) {
        return token.size() == key.size() && IdPrefix(token) == prefix && !known.contains(token);
      };
      if (absl::c_none_of(others[family], corresponds)) continue;
      Identifiers& ids = mask.objects[family].ids;
      ids.random[prefix].insert(key.size());
      absl::c_set_intersection(own[family], others[family],
                               std::inserter(ids.constants, ids.constants.end()));
    }
  }
}

// Identifiers that the dependency counts from 0 or 1 are equal in all reference runs, but shift
// after a retry. One that the cluster knew first, such as a Pod's name, is not of this kind.
void LearnCountedIds(const RunRecord& run, SnapshotStore& snapshots, Mask& mask) {
  Strings known, counted;
  for (const Object* object : VersionsIn(run, snapshots)) {
    const bool is_external = object->family == kExternalState;
    for (const auto& [path, value] : object->fields) {
      Strings tokens;
      if (is_external) AddTokens(GenericPath(path), tokens);
      if (!is_external || IsIdField(path) || path == "lines") AddTokens(value.text, tokens);
      for (const std::string& token : tokens) {
        const std::string prefix = IdPrefix(token);
        if (!IsOneOf(token.substr(prefix.size()), {"0", "1"})) continue;
        if (prefix.empty() && !IsIdField(path) && (!is_external || path == "lines")) continue;
        if (!is_external) known.insert(prefix);
        if (is_external && !known.contains(prefix)) counted.insert(prefix);
        if (!counted.contains(prefix)) continue;
        ObjectMask& masked = mask.objects[object->family];
        if (token == value.text && prefix.empty()) {
          masked.lines[GenericPath(path)].random.insert(Pattern());
        } else {
          masked.ids.counted.insert(prefix);
        }
      }
    }
  }
}

// --- Values ----------------------------------------------------------------------------------

// Two phases or Booleans are different outcomes, not random values.
bool IsEnumValue(const std::string& path, const std::string& text) {
  return IsOneOf(text, {"true", "false", "current", "outdated"}) ||
         (!HasDigit(text) &&
          HasWord(LastName(path), {"phase", "state", "status", "reason", "step"}));
}

void LearnField(const Object& one, const Object& other, const std::string& path, Mask& mask) {
  if (path.ends_with(kOrder) || IsEnumValue(path, one.Text(path))) return;
  LearnLines(one, path, other.Text(path), /*shortest=*/4, mask);
}

// Returns the first version of each field that no convergence point has, by family and path.
auto TemporaryFields(const RunRecord& run, SnapshotStore& snapshots) {
  std::map<std::pair<std::string, std::string>, const Object*> first;
  for (const Object* object : VersionsIn(run, snapshots)) {
    for (const auto& [path, value] : object->fields)
      first.try_emplace({object->family, path}, object);
  }
  for (const protocol::Converged& point : run.converged) {
    for (const auto& [title, object] : snapshots.Get(point.snapshot()).objects) {
      for (const auto& [path, value] : object->fields) first.erase({object->family, path});
    }
  }
  return first;
}

// Lasting fields are compared only at convergence points, because elsewhere one run may be ahead.
void LearnValues(const RunRecord& one, const RunRecord& other, SnapshotStore& snapshots,
                 Mask& mask) {
  for (size_t i = 0; i < std::min(one.converged.size(), other.converged.size()); ++i) {
    for (const auto& [title, object] : snapshots.Get(one.converged[i].snapshot()).objects) {
      const Object* same = snapshots.Get(other.converged[i].snapshot()).Find(title);
      if (same == nullptr) continue;
      for (const std::string& path : ChangedPaths(object->fields, same->fields))
        LearnField(*object, *same, path, mask);
    }
  }
  const auto others = TemporaryFields(other, snapshots);
  for (const auto& [field, object] : TemporaryFields(one, snapshots)) {
    if (others.contains(field)) LearnField(*object, *others.at(field), field.second, mask);
  }
}

}  // namespace

void LearnMask(const std::vector<const RunRecord*>& runs, SnapshotStore& snapshots) {
  Mask mask;
  for (const RunRecord* run : runs) LearnPeriodicObjects(*run, mask);
  LearnLastingObjects(runs, mask);
  // Each phase needs the previous one to match objects and fields.
  const auto learn_from_pairs = [&](auto learn) {
    snapshots.SetMask(mask);
    for (size_t i = 1; i < runs.size(); ++i) learn(*runs[0], *runs[i], snapshots, mask);
  };
  learn_from_pairs(LearnNames);
  learn_from_pairs(LearnRandomIds);
  if (snapshots.Get(runs[0]->snapshot).Find(kExternalState) != nullptr)
    LearnCountedIds(*runs[0], snapshots, mask);
  learn_from_pairs(LearnValues);
  for (const RunRecord* run : runs) LearnPeriodicWrites(*run, snapshots, mask);
  snapshots.SetMask(mask);
}

}  // namespace try_
