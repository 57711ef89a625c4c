#include "cli/gate/regressions.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/common/command.h"
#include "base/files.h"
#include "model/properties/properties.h"

namespace cli {
namespace {

constexpr char kFolder[] = "scenarios/regressions";
constexpr char kEnding[] = ".schedule";

reports::KeptReport Run(const std::string& name) {
  reports::KeptReport kept;
  kept.set_file(absl::StrCat(kFolder, "/", name));
  kept.set_verdict(VerdictName(model::ReplayResult::Outcome::kDiverged));
  const absl::StatusOr<model::ScheduleFile> file =
      model::LoadSchedule(absl::StrCat(Root(), "/", kept.file()));
  if (!file.ok()) {
    kept.set_text(std::string(file.status().message()));
    return kept;
  }
  const absl::StatusOr<model::LoadedScenario> scenario =
      model::LoadNamedScenario(absl::StrCat(Root(), "/scenarios"),
                               std::filesystem::path(file->schedule.scenario).stem().string());
  const absl::StatusOr<model::ReplayResult> result =
      scenario.ok() ? model::ReplaySchedule(*scenario, *file, {}) : scenario.status();
  if (!result.ok()) {
    kept.set_text(std::string(result.status().message()));
    return kept;
  }
  kept.set_verdict(VerdictName(result->outcome));
  kept.set_text(Conclusion(*file, *result));
  return kept;
}

}  // namespace

std::string Conclusion(const model::ScheduleFile& file, const model::ReplayResult& result) {
  const std::string claimed =
      result.claimed ? std::string(model::InfoOf(*result.claimed).name) : "every property";
  if (result.outcome == model::ReplayResult::Outcome::kHolds) {
    return absl::StrCat("holds now: ", claimed,
                        result.claimed ? ", which this schedule was saved for" : "");
  }
  if (result.outcome == model::ReplayResult::Outcome::kDiverged) {
    return absl::StrCat("cannot be compared from step ", result.divergence->entry, " on (",
                        file.file, ":", file.entry_lines[result.divergence->entry],
                        "): ", result.divergence->text, "; up to there, and in what still fits, ",
                        claimed, " holds");
  }
  std::vector<std::string> broken;
  for (const model::Property property : result.violated) {
    broken.emplace_back(model::InfoOf(property).name);
  }
  return absl::StrCat("broken: ", absl::StrJoin(broken, ", "));
}

const char* VerdictName(model::ReplayResult::Outcome says) {
  switch (says) {
    case model::ReplayResult::Outcome::kHolds:
      return "holds";
    case model::ReplayResult::Outcome::kViolated:
      return "broken";
    case model::ReplayResult::Outcome::kDiverged:
      break;
  }
  return "cannot be compared";
}

absl::Status Keep(const std::string& name, const std::string& from,
                  const model::ReplayResult& result) {
  if (name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") != std::string::npos) {
    return absl::InvalidArgumentError(
        absl::StrCat("expected --keep NAME with small letters, digits and hyphens, got ", name));
  }
  const std::string file = absl::StrCat(Root(), "/", kFolder, "/", name, kEnding);
  const bool renews = AreOneFile(file, from);
  if (result.outcome == model::ReplayResult::Outcome::kViolated) {
    return absl::FailedPreconditionError(
        "only a run that holds can be kept, and this one does not");
  }
  // What is left of a run that goes another way now may show nothing; whoever renews one has
  // looked.
  if (result.outcome == model::ReplayResult::Outcome::kDiverged &&
      (!renews || result.recorded.path.entries.empty())) {
    return absl::FailedPreconditionError(
        "only a run that holds can be kept, and this one goes another way now");
  }
  std::error_code error;
  if (!renews && std::filesystem::exists(file, error)) {
    return absl::AlreadyExistsError(absl::StrCat(file, ": another run was kept under this name"));
  }
  return WriteFile(file, model::FormatSchedule(result.recorded));
}

void ReplayKept(reports::GateReport& report) {
  std::error_code error;
  std::vector<std::string> names;
  for (std::filesystem::directory_iterator at(absl::StrCat(Root(), "/", kFolder), error), end;
       !error && at != end; at.increment(error)) {
    if (at->path().extension() == kEnding) names.push_back(at->path().filename().string());
  }
  std::sort(names.begin(), names.end());
  for (const std::string& name : names) *report.add_kept() = Run(name);
}

}  // namespace cli
