#include "try/results/missing_features.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "reports/result.h"

namespace try_ {
namespace {

constexpr char kNotImitated[] = "not imitated: ";

void CollectMissingFeatures(const RunRecord& run, std::set<std::string>& notes) {
  for (const protocol::MissingFeature& feature : run.observations.missing_features()) {
    notes.insert(absl::StrCat(kNotImitated, feature.name(), "; ", feature.remedy()));
  }
}

}  // namespace

void AddMissingFeatures(const SearchView& search, reports::Result& result) {
  std::set<std::string> notes;
  if (search.reference.run != nullptr) CollectMissingFeatures(*search.reference.run, notes);
  for (const RunResult& run : search.exploration.results) {
    for (const Segment& segment : run.history) CollectMissingFeatures(*segment.record, notes);
  }
  for (const std::string& note : notes) result.add_notes(note);
}

std::string MissingFeaturesText(const std::set<std::string>& notes) {
  std::vector<absl::string_view> features;
  for (absl::string_view note : notes) {
    if (absl::ConsumePrefix(&note, kNotImitated)) features.push_back(note);
  }
  if (features.empty()) return "";
  return absl::StrCat(kNotImitated, reports::Plural(features.size(), "feature"),
                      features.size() == 1 ? ", " : ", such as ", features[0], "\n");
}

}  // namespace try_
