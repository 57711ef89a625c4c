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

auto Complexity(const std::vector<RunResult>& results, size_t number) {
  return std::pair(ComplexityOf(results[number].history), number);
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

// Adds the results of `group` to each known cause that they show, and removes the roots that those
// account for. The same fault at the same write may affect more fields of a status in another step.
void Attribute(Cause& group, const std::vector<RunResult>& results, std::vector<Cause>& causes) {
  const Differences roots = group.differences;
  const std::set<std::string> triggers = TriggersOf(group.results, results);
  for (Cause& cause : causes) {
    if (!absl::c_includes(roots, cause.differences)) continue;
    const bool same_trigger =
        absl::c_any_of(TriggersOf(cause.results, results),
                       [&](const std::string& trigger) { return triggers.contains(trigger); });
    std::erase_if(group.differences, [&](const Difference& root) {
      return absl::c_linear_search(cause.differences, root) ||
             (same_trigger && Indirection(root) > 0 && root.object == cause.differences[0].object);
    });
    cause.results.insert(cause.results.end(), group.results.begin(), group.results.end());
  }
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

std::array<size_t, 3> ComplexityOf(const History& history) {
  const auto faults = absl::c_count_if(history, [](const Segment& segment) {
    return segment.request.fault.kind != Fault::Kind::kNone;
  });
  return {static_cast<size_t>(faults), history.size(), history[0].crashed ? history[0].writes : 0};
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

std::vector<Cause> GroupByCause(const std::vector<RunResult>& results) {
  std::map<std::pair<size_t, Differences>, std::vector<size_t>> smallest_first;
  for (size_t i = 0; i < results.size(); ++i) {
    const Differences roots = Roots(results[i].differences);
    if (!roots.empty() && results[i].known.empty())
      smallest_first[{roots.size(), roots}].push_back(i);
  }
  std::vector<Cause> causes;
  for (const auto& [key, numbers] : smallest_first) {
    Cause group = {
        .differences = key.second, .results = numbers, .severity = key.second[0].severity};
    Attribute(group, results, causes);
    if (!group.differences.empty()) causes.push_back(std::move(group));
  }
  for (Cause& cause : causes) {
    absl::c_sort(cause.results, [&](size_t a, size_t b) {
      return Complexity(results, a) < Complexity(results, b);
    });
    const History& simplest = results[cause.results[0]].history;
    if (simplest.size() == 1 && simplest[0].request.fault.kind == Fault::Kind::kNone) {
      cause.occurs_without_faults = true;
    }
  }
  absl::c_stable_sort(causes, [&](const Cause& a, const Cause& b) {
    return std::pair(a.severity, Complexity(results, a.results[0])) <
           std::pair(b.severity, Complexity(results, b.results[0]));
  });
  return causes;
}

}  // namespace try_
