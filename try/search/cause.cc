#include "try/search/cause.h"

#include <cstdint>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "try/faults/lists.h"
#include "try/state/entries.h"
#include "try/state/mask.h"

namespace try_ {
namespace {

// Returns a value for a title, without the quotes of a word. Returns "" for one that is too long.
std::string ShortValue(const std::string& value) {
  constexpr size_t kBytesMax = 32;
  if (value.size() > kBytesMax) return "";
  if (value.size() <= 2 || value.front() != '"' || value.back() != '"') return value;
  const std::string text = value.substr(1, value.size() - 2);
  const auto is_part = [](char c) { return absl::ascii_isalpha(c) || c == '_'; };
  return absl::c_all_of(text, is_part) ? text : value;
}

// States the wrong result in a field, such as "Degraded stays True".
std::string WrongValueText(const Difference& one) {
  // The numbers of a list's items mean nothing to the reader.
  const std::string field = FieldTitle(GenericPath(one.field));
  if (one.kind == CheckKind::kOrder)
    return absl::StrCat(absl::StripSuffix(field, kOrderField), " is in the wrong order");
  if (absl::string_view list = field; absl::ConsumeSuffix(&list, "[]")) {
    if (one.found.empty()) return absl::StrCat(list, " lacks an item");
    if (one.expected.empty()) return absl::StrCat(list, " has an extra item");
  }
  if (one.found.empty()) return field + " is not set";
  const std::string found =
      HoldsSecretValues(one.object.kind, one.field)
          ? ""
          : ShortValue(one.condition_status.empty() ? one.found : one.condition_status);
  if (one.expected.empty()) return absl::StrCat(field, " stays ", found.empty() ? "set" : found);
  const std::string expected = ShortValue(one.expected);
  if (found.empty() || expected.empty()) return field + " has a wrong value";
  return absl::StrCat(field, " is ", found, " instead of ", expected);
}

}  // namespace

std::string SubjectTitleOf(const Difference& one) {
  return NamesEntry(one) ? TitleOfEntry(one.field, one.entry_name) : TitleOf(one.object);
}

std::string LineOf(const Difference& difference) {
  return absl::StrCat(
      SubjectTitleOf(difference), " ", Describe(difference),
      difference.step == 0 ? "" : absl::StrCat(" (after step ", difference.step, ")"));
}

std::string TitleOf(const Difference& difference) {
  const CheckKind kind = difference.kind;
  const Subject family = FamilyOf(difference.object);
  if (IsAboutEntry(difference) && (kind == CheckKind::kExtra || kind == CheckKind::kMissing))
    return (kind == CheckKind::kExtra ? "Extra " : "Missing ") + SubjectTitleOf(difference);
  if (kind == CheckKind::kStaleAddress && family == ExternalState())
    return absl::StrCat(TitleOfEntry(difference.field, difference.entry_name), " ",
                        Describe(Difference{.kind = kind}));
  if (kind == CheckKind::kNeedsRestart)
    return absl::StrCat("Step ", difference.step, " takes effect only after a restart");
  if (kind == CheckKind::kExtra) return "Extra " + TitleOf(family);
  if (kind == CheckKind::kMissing) return "Missing " + TitleOf(family);
  if (kind != CheckKind::kField && kind != CheckKind::kOrder) {
    return LineOf({.kind = kind,
                   .object = family,
                   .field = kind == CheckKind::kLate ? "" : difference.field,
                   .expected = kind == CheckKind::kCopy ? "its copy" : difference.expected,
                   .aftermath = difference.aftermath,
                   .entry_name = difference.entry_name});
  }
  const std::string entry = family == ExternalState() ? AnonymousEntryOf(difference.field) : "";
  if (!entry.empty() && difference.field.starts_with(entry + ".")) {
    Difference within = difference;
    within.field.erase(0, entry.size() + 1);
    return absl::StrCat(TitleOfEntry(entry, difference.entry_name), ": ", WrongValueText(within));
  }
  return absl::StrCat(TitleOf(family), ": ", WrongValueText(difference));
}

std::string ActualOf(const Difference& difference) {
  const Difference one = Redacted(difference);
  std::string text = one.found;
  if (one.kind == CheckKind::kField || one.kind == CheckKind::kOrder) {
    text = absl::StrCat(one.found.empty() ? "not set" : one.found, ", expected ",
                        one.expected.empty() ? "no value" : one.expected);
  } else if (one.kind == CheckKind::kCopy) {
    text = "it differs from " + one.expected;
  } else if (one.kind == CheckKind::kNeedsRestart) {
    const bool lacks_field = !one.field.empty() && !NamesEntry(one);
    text = absl::StrCat(SubjectTitleOf(one), lacks_field ? " " + one.field : "", " ", text);
  } else if (one.kind == CheckKind::kShared) {
    text = "they differ in the reference run";
  } else if (OracleOf(one) == OracleKind::kEffects && !text.empty()) {
    text = absl::StrCat(text, text == "1" ? " time" : " times", ", expected ", one.expected);
  } else if (text.empty() && (one.kind == CheckKind::kMissing || one.kind == CheckKind::kExtra)) {
    text = one.kind == CheckKind::kMissing ? "only the reference run has it"
                                           : "the reference run lacks it";
  }
  const std::string step =
      one.step == 0 ? "before the first step" : absl::StrCat("after step ", one.step);
  if (text.empty()) return "first seen " + step;
  return one.step == 0 ? text : absl::StrCat(text, " (", step, ")");
}

std::vector<uint32_t> ComplexityOf(const RunResult& result) {
  const RunRecord& run = *result.run;
  // An early step and its holder count once. A shutdown is a fault and a stop.
  size_t faults = 0;
  for (const DescribedFault& one : ClausesOf(run.request.faults))
    faults += IsCrash(run.request.faults[one.index]) ? 0 : 1;
  const size_t stops = CountStops(run.request);
  const bool differs = !result.differences.empty();
  const size_t harm = differs ? static_cast<size_t>(result.lead.harm) : 0;
  const size_t effect = differs ? static_cast<size_t>(result.Leading().kind) : 0;
  const size_t writes_before_crash =
      stops > 0 && run.starts.size() > 1 ? run.starts[1].position().writes() : 0;
  std::vector<uint32_t> key;
  for (const size_t part :
       {faults + stops + 1, harm, effect, faults, writes_before_crash, result.position.size()}) {
    key.push_back(static_cast<uint32_t>(part));
  }
  key.insert(key.end(), result.position.begin(), result.position.end());
  return key;
}

std::vector<std::vector<size_t>> Components(const std::vector<Texts>& sets) {
  std::map<std::string, std::vector<size_t>> holders;
  for (size_t i = 0; i < sets.size(); ++i) {
    for (const std::string& element : sets[i]) holders[element].push_back(i);
  }
  std::vector<std::vector<size_t>> components;
  std::vector<bool> seen(sets.size());
  for (size_t first = 0; first < sets.size(); ++first) {
    if (seen[first] || sets[first].empty()) continue;
    std::vector<size_t> members = {first};
    seen[first] = true;
    for (size_t at = 0; at < members.size(); ++at) {
      for (const std::string& element : sets[members[at]]) {
        for (const size_t other : std::exchange(holders[element], {})) {
          if (!seen[other]) members.push_back(other);
          seen[other] = true;
        }
      }
    }
    absl::c_sort(members);
    components.push_back(std::move(members));
  }
  return components;
}

std::vector<Cause> GroupByCause(const std::vector<RunResult>& results) {
  std::vector<Cause> causes;
  for (const Severity severity : {Severity::kError, Severity::kWarning}) {
    std::multimap<std::vector<uint32_t>, size_t> sorted;
    for (size_t i = 0; i < results.size(); ++i) {
      const Differences& differences = results[i].differences;
      if (!differences.empty() && differences[0].severity == severity)
        sorted.emplace(ComplexityOf(results[i]), i);
    }
    std::vector<size_t> numbers;
    std::vector<Texts> sets;
    for (const auto& [complexity, i] : sorted) {
      numbers.push_back(i);
      Texts& ids = sets.emplace_back();
      for (const Root& root : results[i].roots) ids.insert(IdOf(root));
    }
    for (const std::vector<size_t>& component : Components(sets)) {
      Cause& cause = causes.emplace_back(Cause{{}, {}, severity});
      for (const size_t at : component) {
        cause.results.push_back(numbers[at]);
        const Roots& roots = results[numbers[at]].roots;
        cause.roots.insert(roots.begin(), roots.end());
      }
    }
  }
  return causes;
}

}  // namespace try_
