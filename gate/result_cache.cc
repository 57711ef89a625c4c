#include "gate/result_cache.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/files.h"
#include "base/sha256.h"
#include "reports/gate/summarize.h"

namespace gate {
namespace {

constexpr size_t kDigestSize = 64;

}  // namespace

const std::string& ProgramDigest() {
  static const std::string digest = base::Sha256Hex(base::ReadFile("/proc/self/exe").value_or(""));
  return digest;
}

ResultCache::ResultCache(std::string directory, const std::string& options)
    : directory_(std::move(directory)),
      key_prefix_(absl::StrCat(ProgramDigest(), "\n", options, "\n")) {}

std::string ResultCache::FileOf(const model::LoadedScenario& scenario) const {
  const std::string key = absl::StrCat(key_prefix_, scenario.name, "\n", scenario.sha256);
  return absl::StrCat(directory_, "/", base::Sha256Hex(key));
}

std::optional<std::string> ResultCache::Find(const model::LoadedScenario& scenario) const {
  if (directory_.empty()) return std::nullopt;
  const absl::StatusOr<std::string> entry = base::ReadFile(FileOf(scenario));
  // Entries start with a checksum, because a truncated report could parse as a passing one.
  if (!entry.ok() || entry->size() < kDigestSize) return std::nullopt;
  std::string bytes = entry->substr(kDigestSize);
  if (base::Sha256Hex(bytes) != entry->substr(0, kDigestSize)) return std::nullopt;
  return bytes;
}

void ResultCache::Store(const model::LoadedScenario& scenario,
                        const reports::ScenarioReport& report) const {
  if (directory_.empty() || !report.error().empty()) return;
  if (report.verdict() == reports::kUndecided && report.covers() != reports::kStateLimitReached)
    return;
  const std::string bytes = report.SerializeAsString();
  // A failed write only causes a later cache miss.
  (void)base::WriteFile(FileOf(scenario), absl::StrCat(base::Sha256Hex(bytes), bytes));
}

}  // namespace gate
