#include "try/search/cause.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "try/oracles/snapshot.h"
#include "try/oracles/text.h"
#include "try/oracles/trace.h"

namespace try_ {
namespace {

// Turns "Order a-7" into "Order a-*", and likewise a suffix that looks random: hexadecimal, or in
// the alphabet of generateName. No reference run may have such a name to learn it from.
std::string WithoutSuffix(const std::string& title) {
  const size_t start = title.rfind('-') + 1;
  const std::string suffix = title.substr(start);
  const auto consists_of = [&](const char* alphabet, size_t shortest) {
    return suffix.size() >= shortest && suffix.find_first_not_of(alphabet) == std::string::npos;
  };
  const bool varies = IsNumber(suffix) || consists_of("0123456789abcdef", 6) ||
                      consists_of("bcdfghjklmnpqrstvwxz2456789", 5);
  return start > 0 && varies ? title.substr(0, start) + "*" : title;
}

Difference AsRoot(const Difference& difference) {
  using enum Difference::Kind;
  std::string field = difference.kind == kHealsLate ? "" : difference.field;
  // The fields of one condition, owner reference or unnamed list change together.
  if (difference.kind == kField) {
    const bool is_item =
        field.starts_with("status.conditions[") || field.starts_with("metadata.ownerReferences[");
    field = is_item ? field.substr(0, field.find(']') + 1) : field.substr(0, field.find("[#"));
  }
  // The number of duplicates, such as further revisions, can depend on a race.
  const std::string family = FamilyOf(difference.object);
  return {.kind = difference.kind,
          .object = difference.kind == kExtra ? WithoutSuffix(family) : family,
          .field = field,
          .severity = difference.severity};
}

// Returns 0 for a difference that stands alone, and more the more it merely reflects others.
int Indirection(const Difference& difference) {
  const std::string kind = KindInTitle(difference.object);
  if (difference.kind == Difference::Kind::kStepBlocked) return 3;
  if (IsOneOf(kind, {"Endpoints", "EndpointSlice", "PersistentVolume"})) return 2;
  return difference.kind != Difference::Kind::kInvariant && IsWithin(difference.field, "status")
             ? 1
             : 0;
}

// Returns whether an extra object is a missing one with another number, such as a later revision.
bool IsRenumbered(const Difference& missing, const Difference& extra) {
  const auto stem = [](const std::string& title) {
    return title.substr(0, title.find_last_not_of("0123456789") + 1);
  };
  return missing.kind == Difference::Kind::kMissing && extra.kind == Difference::Kind::kExtra &&
         stem(missing.object) == stem(extra.object);
}

bool Explains(const Difference& cause, const Difference& effect) {
  using enum Difference::Kind;
  if (cause.severity != effect.severity) return cause.severity == Severity::kError;
  if (cause.step > effect.step || effect.kind == kInvariant) return false;
  if (Indirection(cause) != Indirection(effect)) return Indirection(cause) < Indirection(effect);
  if (IsRenumbered(cause, effect)) return true;
  const std::string object = FamilyOf(cause.object);
  if (object == FamilyOf(effect.object)) {
    if (IsWithin(cause.field, "metadata.ownerReferences") && effect.kind == kExtra)
      return cause.step < effect.step;
    return cause.kind < effect.kind &&
           (cause.field.empty() || cause.kind == kDenied || cause.field == effect.field);
  }
  return object == FamilyOf(effect.owner) &&
         (ManagesPods(KindInTitle(object)) || (cause.kind == effect.kind && cause.field.empty()));
}

// Returns the faults of each result, without the steps and occurrences of their writes.
std::set<std::string> TriggersOf(const std::vector<size_t>& numbers,
                                 const std::vector<RunResult>& results) {
  std::set<std::string> triggers;
  for (const size_t number : numbers) {
    std::string trigger;
    for (const Segment& segment : results[number].history) {
      for (const std::string& text : {segment.fault_text, segment.crash_text}) {
        trigger += text.substr(0, text.find_first_of(",\"", text.find('"') + 1));
      }
    }
    triggers.insert(trigger);
  }
  return triggers;
}

}  // namespace

std::string LineOf(const Difference& difference) {
  return absl::StrCat(
      difference.object, " ", Describe(difference),
      difference.step == 0 ? "" : absl::StrCat(" (after step ", difference.step, ")"));
}

std::string TitleOf(const Difference& root) {
  using Kind = Difference::Kind;
  if (root.kind == Kind::kExtra) return "Extra " + root.object;
  if (root.kind == Kind::kMissing) return "Missing " + root.object;
  if (root.kind != Kind::kField) return LineOf(root);
  if (root.object == kExternalState) return "The external state differs";
  return absl::StrCat(root.object, ": ", root.field, " differs");
}

std::vector<uint32_t> ComplexityOf(const RunResult& result) {
  const History& history = result.history;
  const size_t faults = absl::c_count_if(history, [](const Segment& segment) {
    return segment.request.fault.kind != Fault::Kind::kNone;
  });
  std::vector<uint32_t> key;
  for (const size_t part : {faults, history.size(), history[0].crashed ? history[0].writes : 0,
                            result.position.size()}) {
    key.push_back(static_cast<uint32_t>(part));
  }
  key.insert(key.end(), result.position.begin(), result.position.end());
  return key;
}

Differences Roots(const Differences& differences) {
  std::set<Difference> roots;
  for (const Difference& effect : differences) {
    const auto explains = [&](const Difference& cause) { return Explains(cause, effect); };
    if (absl::c_none_of(differences, explains)) roots.insert(AsRoot(effect));
  }
  // Objects can own each other.
  if (roots.empty() && !differences.empty()) roots.insert(AsRoot(differences[0]));
  return {roots.begin(), roots.end()};
}

bool Shows(const Differences& differences, const Cause& cause) {
  return absl::c_any_of(differences, [&](const Difference& difference) {
    return absl::c_linear_search(cause.differences, AsRoot(difference));
  });
}

std::vector<Cause> GroupByRoots(const std::vector<RunResult>& results) {
  std::map<Differences, std::vector<size_t>> by_roots;
  for (size_t i = 0; i < results.size(); ++i) {
    const Differences roots = Roots(results[i].differences);
    if (!roots.empty() && results[i].known.empty()) by_roots[roots].push_back(i);
  }
  std::vector<Cause> causes;
  for (auto& [roots, numbers] : by_roots) {
    absl::c_stable_sort(numbers, [&](size_t a, size_t b) {
      return ComplexityOf(results[a]) < ComplexityOf(results[b]);
    });
    const History& simplest = results[numbers[0]].history;
    causes.push_back(
        {.differences = roots,
         .results = numbers,
         .severity = roots[0].severity,
         .occurs_without_faults =
             simplest.size() == 1 && simplest[0].request.fault.kind == Fault::Kind::kNone});
  }
  return causes;
}

RootSet RootSetOf(const Cause& cause, const std::vector<RunResult>& results) {
  RootSet set = {{}, TriggersOf(cause.results, results), ComplexityOf(results[cause.results[0]])};
  for (const Difference& root : cause.differences) {
    set.roots.push_back(
        {absl::StrCat(static_cast<int>(root.severity), " ", static_cast<int>(root.kind), " ",
                      root.object, " ", root.field),
         root.object, Indirection(root) > 0});
  }
  return set;
}

std::vector<Attribution> Attribute(const std::vector<RootSet>& sets) {
  std::vector<size_t> order(sets.size());
  absl::c_iota(order, 0);
  absl::c_stable_sort(order, [&](size_t a, size_t b) {
    return std::pair(sets[a].roots.size(), sets[a].complexity) <
           std::pair(sets[b].roots.size(), sets[b].complexity);
  });
  // Several shards may report the same roots.
  std::map<std::set<std::string>, std::vector<size_t>> equal;
  std::vector<std::set<std::string>> keys(sets.size());
  for (const size_t i : order) {
    for (const RootSet::Root& root : sets[i].roots) keys[i].insert(root.key);
    equal[keys[i]].push_back(i);
  }
  const auto triggers_of = [&](const std::vector<size_t>& numbers) {
    std::set<std::string> all;
    for (const size_t i : numbers) all.insert(sets[i].triggers.begin(), sets[i].triggers.end());
    return all;
  };
  std::vector<Attribution> causes;
  for (const size_t i : order) {
    Attribution group = {equal[keys[i]], std::vector<size_t>(sets[i].roots.size())};
    if (group.sets[0] != i) continue;
    absl::c_iota(group.roots, 0);
    const std::set<std::string> triggers = triggers_of(group.sets);
    for (Attribution& cause : causes) {
      const std::vector<RootSet::Root>& roots = sets[cause.sets[0]].roots;
      std::set<std::string> known;
      for (const size_t root : cause.roots) known.insert(roots[root].key);
      if (!absl::c_includes(keys[i], known)) continue;
      // The same fault at the same write may affect more fields of a status in another step.
      const bool same_trigger = absl::c_any_of(
          triggers_of(cause.sets), [&](const std::string& one) { return triggers.contains(one); });
      std::erase_if(group.roots, [&](size_t at) {
        const RootSet::Root& root = sets[i].roots[at];
        return known.contains(root.key) ||
               (same_trigger && root.is_indirect && root.object == roots[cause.roots[0]].object);
      });
      cause.sets.insert(cause.sets.end(), group.sets.begin(), group.sets.end());
    }
    if (!group.roots.empty()) causes.push_back(std::move(group));
  }
  absl::c_stable_sort(causes, [&](const Attribution& a, const Attribution& b) {
    return sets[a.sets[0]].complexity < sets[b.sets[0]].complexity;
  });
  return causes;
}

std::vector<Cause> GroupByCause(const std::vector<RunResult>& results) {
  const std::vector<Cause> parts = GroupByRoots(results);
  std::vector<RootSet> sets;
  for (const Cause& part : parts) sets.push_back(RootSetOf(part, results));
  std::vector<Cause> causes;
  for (const Attribution& one : Attribute(sets)) {
    const Cause& first = parts[one.sets[0]];
    Cause& cause = causes.emplace_back(Cause{{}, {}, first.severity});
    for (const size_t root : one.roots) cause.differences.push_back(first.differences[root]);
    for (const size_t i : one.sets) {
      cause.results.insert(cause.results.end(), parts[i].results.begin(), parts[i].results.end());
      cause.occurs_without_faults |= parts[i].occurs_without_faults;
    }
  }
  absl::c_stable_partition(causes, [](const Cause& cause) { return !cause.IsWarning(); });
  return causes;
}

}  // namespace try_
