#include "reports/result.h"

#include "absl/strings/str_cat.h"

namespace reports {

Result NewResult(const std::string& command) {
  Result result;
  result.set_version(kResultVersion);
  result.set_command(command);
  return result;
}

void AddFigure(const std::string& name, uint64_t value, Result& result) {
  Figure* figure = result.add_figures();
  figure->set_name(name);
  figure->set_value(value);
}

std::string Plural(uint64_t count, const std::string& noun) {
  return absl::StrCat(count, " ", noun, count == 1 ? "" : "s");
}

PlaceReport FirstPlaceOf(const CauseReport& cause) {
  const PlaceReport& divergence = cause.baseline().both();
  // If both are in one function, the violating write is the more precise location.
  const bool same_function = !cause.where().empty() && !cause.where(0).source().empty() &&
                             cause.where(0).function() == divergence.function();
  if (!divergence.source().empty() && !same_function) return divergence;
  for (const PlaceReport& place : cause.where()) {
    if (!place.source().empty()) return place;
  }
  return {};
}

std::string CoverageSummary(const CoverageReport& coverage) {
  int exempt = 0;
  for (const auto* items : {&coverage.writes(), &coverage.rules()}) {
    for (const CoverageItem& item : *items) {
      exempt += item.reached() == 0 && !item.exempt().empty() ? 1 : 0;
    }
  }
  return absl::StrCat(coverage.writes_reached(), " of ", coverage.writes_size(), " writes and ",
                      coverage.rules_reached(), " of ", coverage.rules_size(),
                      " rules, each counted for its family; ", exempt, " are exempt");
}

}  // namespace reports
