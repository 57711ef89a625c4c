// The last stage of `try`, `replay` and `merge`: saves the findings, and prints and writes the
// report.

#ifndef TRY_COMMANDS_PUBLISH_H_
#define TRY_COMMANDS_PUBLISH_H_

#include <optional>
#include <string>
#include <vector>

#include "reports/render/outputs.h"
#include "reports/result.pb.h"
#include "try/commands/options.h"
#include "try/results/evidence.h"

namespace try_ {

struct PublishOptions {
  reports::OutputFiles outputs;
  std::string config = {};  // The value of --config, for the commands in the report.
  // Receives the findings, and the HTML report unless `outputs` names a file. Null saves neither.
  FindingFiles* files = nullptr;
  bool is_verbose = false;
  std::vector<reports::RuleUse> unused_rules = {};
  std::optional<reports::Shard> shard = {};
};

struct Published {
  reports::Result all;  // Concluded, and with one finding for each cause.
  int exit_code;
};

// Returns the arguments that a command needs to find the same project.
schedule::Arguments ArgumentsOf(const TryOptions& options);

// Returns the text of the schedule of a cause's history. Publish adds the finding.
std::string ScheduleTextOf(const SearchView& search, const Cause& cause, const TryOptions& options);

// `workloads` are at least one result, not yet concluded. One without checks has only a headline,
// which says why it was not tested.
Published Publish(std::vector<reports::Result> workloads, const PublishOptions& options);

}  // namespace try_

#endif  // TRY_COMMANDS_PUBLISH_H_
