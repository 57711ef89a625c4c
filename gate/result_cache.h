// Implements --cache-dir: stores scenario reports on disk, keyed by the SHA-256 of the executable,
// the scenario and the search flags.

#ifndef GATE_RESULT_CACHE_H_
#define GATE_RESULT_CACHE_H_

#include <optional>
#include <string>

#include "model/scenarios/scenario.h"
#include "reports/report.pb.h"

namespace gate {

class ResultCache {
 public:
  // Creates a disabled cache.
  ResultCache() = default;
  // `options` must list every flag that affects the results.
  ResultCache(std::string directory, const std::string& options);

  // Returns the serialized ScenarioReport, or nullopt if the entry is missing or corrupt.
  std::optional<std::string> Find(const model::LoadedScenario& scenario) const;
  // Stores `report` unless an error, timeout or memory limit ended the search. Ignores write
  // errors.
  void Store(const model::LoadedScenario& scenario, const reports::ScenarioReport& report) const;

 private:
  std::string FileOf(const model::LoadedScenario& scenario) const;

  std::string directory_;
  std::string key_prefix_;  // The part of the key that all scenarios share.
};

// Returns the SHA-256 of the running executable as 64 hexadecimal digits.
const std::string& ProgramDigest();

}  // namespace gate

#endif  // GATE_RESULT_CACHE_H_
