#include "try/results/acceptance.h"

#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "try/state/entries.h"
#include "try/state/mask.h"

namespace try_ {
namespace {

// Replaces all from the first to the last hidden byte by a wildcard.
std::string WithoutHiddenPart(const std::string& text, const Environment& redactor) {
  const std::string redacted = redactor.Redact(text);
  if (redacted == text) return text;
  const auto begin = absl::c_mismatch(text, redacted).first;
  const auto end = std::mismatch(text.rbegin(), std::reverse_iterator(begin), redacted.rbegin(),
                                 redacted.rend());
  return std::string(text.begin(), begin) + "*" + std::string(end.first.base(), text.end());
}

// The numbers of items, of generated names and of external entries depend on the fault.
std::string PathPatternOf(const Difference& one, const Environment& redactor) {
  const std::string path = WithoutHiddenPart(PathOf(one), redactor);
  if (one.kind == CheckKind::kInvariant || one.field.empty()) return path;
  if (IsAboutEntry(one)) return FamilyOfEntry(path);
  if (GenericPath(path) == path) return WithoutNumbers(path);
  return absl::StrReplaceAll(WithoutNumbers(GenericPath(path)), {{"[]", "[#*]"}});
}

}  // namespace

void AddSymptoms(const std::vector<RunResult>& results, const Cause& cause,
                 const Environment& redactor, reports::ShardFinding& finding) {
  Texts checks, places;
  for (const size_t at : cause.results) {
    for (const Difference& one : results[at].differences) {
      // A warning about a graver harm, such as a deletion, must not accept it as a bug elsewhere.
      const bool is_mild =
          OracleOf(one) == OracleKind::kState || OracleOf(one) == OracleKind::kProgress;
      if (one.severity != cause.severity && !is_mild) continue;
      checks.insert(CheckOf(one.kind).name);
      const std::string object = SelectorOf(FamilyOf(one.stem.value_or(one.object)));
      const std::string path = PathPatternOf(one, redactor);
      places.insert(
          absl::StrCat(WithoutHiddenPart(object, redactor), path.empty() ? ":" : ": ", path));
    }
  }
  finding.mutable_checks()->Assign(checks.begin(), checks.end());
  finding.mutable_objects()->Assign(places.begin(), places.end());
}

config::Match AcceptanceOf(const reports::ShardFinding& finding) {
  Texts ids;
  for (const reports::ShardFinding::Root& root : finding.roots()) {
    if (!root.is_link()) ids.insert(root.id());
  }
  const Texts checks(finding.checks().begin(), finding.checks().end());
  const Texts places(finding.objects().begin(), finding.objects().end());
  config::Match match;
  match.mutable_id()->Assign(ids.begin(), ids.end());
  match.mutable_check()->Assign(checks.begin(), checks.end());
  if (absl::c_any_of(places, [](const auto& place) { return absl::StrContains(place, ": "); })) {
    match.mutable_field()->Assign(places.begin(), places.end());
  } else {  // These checks are about whole objects.
    for (const std::string& place : places)
      match.add_object(std::string(absl::StripSuffix(place, ":")));
  }
  return match;
}

}  // namespace try_
