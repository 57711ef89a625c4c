// Checks edited-states-follow-the-rules: runs a scenario's what-if scripts.
//
// A script edits a copy of a state that the search reached, runs passes or admission reviews on it,
// and states the results that docs/lifecycle/ requires. The copy has no Job controller, kubelet,
// garbage collector or webhook, and no ground truth.
//
// See: docs/gate/what-if.md.

#ifndef MODEL_CHECKS_SAMPLED_WHAT_IF_H_
#define MODEL_CHECKS_SAMPLED_WHAT_IF_H_

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "base/hash.h"
#include "lifecycle/api/admission.h"
#include "lifecycle/api/timing.h"
#include "lifecycle/dispatch/design.h"
#include "model/checks/sampled/fields.h"
#include "model/passes/pass_record.h"

namespace model {
class Scenario;
}

namespace model::sampled {

class EditedState;

// "FILE:LINE" of each script, by the indexes of its `what_if` and of itself.
using ScriptSources = std::vector<std::vector<std::string>>;

class WhatIfs {
 public:
  // The references must outlive this object.
  struct Options {
    const Scenario& scenario;
    std::string scenario_path;
    ScriptSources script_sources;  // May be empty.
    const lifecycle::api::Admission& webhook;
    const lifecycle::api::Timing& timing;
    const lifecycle::dispatch::Design& design;
  };
  explicit WhatIfs(Options options) : options_(options) {}

  struct Result {
    Fields found;                           // Has a description of each script that fails.
    std::vector<engine::Event> failed_run;  // Of the first of them, if `describing`.
  };
  // Runs the scripts of the design that start before the pass with this stored write, under a claim
  // of this type. Each runs only in the first such state, and there again if `describing`. Returns
  // nullopt if none ran.
  std::optional<Result> Run(const SentWrite& write, absl::string_view claim, bool describing);

  // Returns the starting points of the scripts of the design that have not run.
  std::vector<std::string> Unreached() const;
  // Counts the scripts that name only other designs.
  uint32_t CountSkipped() const;
  // Has "FILE:LINE: ..." for each script that passed although one of its `on` statements never ran.
  const std::set<std::string>& errors() const { return errors_; }

 private:
  std::string SourceOf(size_t what_if, size_t script) const;
  void RunScript(const EditedState& start, int what_if_at, int script_at, bool describing,
                 Result& result);

  const Options options_;
  std::set<std::string> errors_;
  std::map<std::string, base::Hash128> started_in_;  // The state's content, by starting point.
};

}  // namespace model::sampled

#endif  // MODEL_CHECKS_SAMPLED_WHAT_IF_H_
