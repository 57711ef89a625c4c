#include "try/results/missing_features.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "reports/result.h"
#include "try/oracles/reference/errors.h"

namespace try_ {
namespace {

constexpr char kNotImitated[] = "not imitated: ";
constexpr char kApplicationNote[] = "application: ";
constexpr char kUnansweredNote[] = "unanswered: ";
constexpr char kUncomparedNote[] = "not compared with a direct creation: ";
constexpr char kWarningNote[] = "warning: ";
constexpr char kRefusedNote[] = "refused: ";
constexpr char kPendingNote[] = "pending: ";

void CollectMissingFeatures(const RunRecord& run, std::set<std::string>& notes) {
  for (const protocol::MissingFeature& feature : run.observations.missing_features()) {
    notes.insert(absl::StrCat(kNotImitated, feature.name(), "; ", feature.remedy()));
  }
  for (const std::string& note : run.observations.application_notes())
    notes.insert(kApplicationNote + note);
  for (const std::string& call : run.observations.unanswered_calls())
    notes.insert(kUnansweredNote + call);
}

// Adds what is stuck in a reference run, but has not kept the controller from its work.
void CollectHarmlessObstacles(const Reference& reference, std::set<std::string>& notes) {
  for (const std::string& line : RefusedCleanups(reference.run->observations))
    notes.insert(kRefusedNote + line);
  if (!reference.status.ok() || !reference.success.IsProven()) return;
  for (const protocol::StuckPod& pod : reference.health.stuck_pods) {
    if (pod.is_own()) notes.insert(kPendingNote + OneLine(StuckPodText(pod)));
  }
}

// Returns a line that counts the notes with a prefix and quotes the first, or "" if there is none.
std::string CountedNotes(const std::set<std::string>& notes, const char* prefix, const char* noun) {
  std::vector<absl::string_view> found;
  for (absl::string_view note : notes) {
    if (absl::ConsumePrefix(&note, prefix)) found.push_back(note);
  }
  if (found.empty()) return "";
  return absl::StrCat(prefix, reports::Plural(found.size(), noun),
                      found.size() == 1 ? ", " : ", such as ", found[0], "\n");
}

}  // namespace

void AddMissingFeatures(const SearchView& search, reports::Result& result) {
  std::set<std::string> notes;
  if (search.reference.run != nullptr) {
    CollectMissingFeatures(*search.reference.run, notes);
    CollectHarmlessObstacles(search.reference, notes);
  }
  for (const RunResult& run : search.exploration.results) {
    CollectMissingFeatures(*run.run, notes);
  }
  for (const std::string& warning : search.reference.health.warnings)
    notes.insert(kWarningNote + warning);
  if (search.reference.oracle != nullptr) {
    for (const int64_t step : search.reference.oracle->uncompared_steps()) {
      notes.insert(absl::StrCat(kUncomparedNote, "step ", step,
                                "; that creation fails, or a step needs a running controller"));
    }
  }
  for (const std::string& note : notes) result.add_notes(note);
}

std::string MissingFeaturesText(const std::set<std::string>& notes) {
  std::string text = CountedNotes(notes, kWarningNote, "stopped error");
  for (const std::string& note : notes) {
    if (note.starts_with(kApplicationNote) || note.starts_with(kPendingNote))
      absl::StrAppend(&text, note, "\n");
  }
  return absl::StrCat(text, CountedNotes(notes, kRefusedNote, "request"),
                      CountedNotes(notes, kUnansweredNote, "call"),
                      CountedNotes(notes, kUncomparedNote, "edit"),
                      CountedNotes(notes, kNotImitated, "feature"));
}

}  // namespace try_
