#include "cli/gate/result_cache.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/sha256.h"
#include "base/files.h"
#include "reports/summarize.h"

namespace cli {
namespace {

constexpr size_t kDigestSize = 64;

}  // namespace

const std::string& ProgramDigest() {
  static const std::string digest = base::Sha256Hex(ReadFile("/proc/self/exe").value_or(""));
  return digest;
}

Results::Results(std::string folder, const std::string& options)
    : folder_(std::move(folder)), question_(absl::StrCat(ProgramDigest(), "\n", options, "\n")) {}

std::string Results::FileOf(const model::LoadedScenario& scenario) const {
  const std::string asked = absl::StrCat(question_, scenario.name, "\n", scenario.sha256);
  return absl::StrCat(folder_, "/", base::Sha256Hex(asked));
}

std::optional<std::string> Results::Find(const model::LoadedScenario& scenario) const {
  if (folder_.empty()) return std::nullopt;
  const absl::StatusOr<std::string> kept = ReadFile(FileOf(scenario));
  // Its own digest comes first: half a file would read as a scenario in which nothing is wrong.
  if (!kept.ok() || kept->size() < kDigestSize) return std::nullopt;
  std::string bytes = kept->substr(kDigestSize);
  if (base::Sha256Hex(bytes) != kept->substr(0, kDigestSize)) return std::nullopt;
  return bytes;
}

void Results::Keep(const model::LoadedScenario& scenario,
                   const reports::ScenarioReport& report) const {
  if (folder_.empty() || !report.error().empty()) return;
  if (report.verdict() == reports::kUndecided && report.covers() != reports::kCutByStates) return;
  const std::string bytes = report.SerializeAsString();
  // One that cannot be kept is found again.
  (void)WriteFile(FileOf(scenario), absl::StrCat(base::Sha256Hex(bytes), bytes));
}

}  // namespace cli
