// Results that are kept from one run to the next, and used again only for the very same question:
// the same program, the same scenario and the same options, by their digests.

#ifndef CLI_GATE_RESULT_CACHE_H_
#define CLI_GATE_RESULT_CACHE_H_

#include <optional>
#include <string>

#include "model/scenarios/scenario.h"
#include "reports/report.pb.h"

namespace cli {

class Results {
 public:
  // Keeps nothing.
  Results() = default;
  // `options`: all that decides what is found, in one text.
  Results(std::string folder, const std::string& options);

  // Returns what was found before; nullopt: it was not asked yet.
  std::optional<std::string> Find(const model::LoadedScenario& scenario) const;
  // Keeps what was found, unless a limit came first.
  void Keep(const model::LoadedScenario& scenario, const reports::ScenarioReport& report) const;

 private:
  std::string FileOf(const model::LoadedScenario& scenario) const;

  std::string folder_;
  std::string question_;  // Less the scenario.
};

// Returns the digest of this program, 64 hexadecimal digits.
const std::string& ProgramDigest();

}  // namespace cli

#endif  // CLI_GATE_RESULT_CACHE_H_
