// Checks edited-states-follow-the-rules: runs a scenario's what-if scripts.
//
// A script edits a copy of a state that the search reached, runs passes or admission reviews on it,
// and states the expected results. The copy has no Job controller, kubelet, garbage collector or
// webhook, and no ground truth. So a script cannot tell harm from an intended change, and its
// failure is never a violation.
//
// See: docs/gate/extending.md#what-if-scripts.

#ifndef MODEL_CHECKS_SAMPLED_WHAT_IF_H_
#define MODEL_CHECKS_SAMPLED_WHAT_IF_H_

#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "lifecycle/api/admission.h"
#include "lifecycle/api/timing.h"
#include "lifecycle/dispatch/design.h"
#include "model/judge/properties.h"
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

  // Runs the scripts of the design that start before the pass with this stored write, under a claim
  // of this type. Each runs only in the first such state. Returns whether any ran.
  bool Run(const SentWrite& write, absl::string_view claim);

  // Describes each script that has failed, by its first statement that did not hold.
  const std::vector<Deviation>& failures() const { return failures_; }
  // Returns the starting points of the scripts of the design that have not run.
  std::vector<std::string> Unreached() const;
  // Counts the scripts that name only other designs.
  uint32_t CountSkipped() const;
  // Has "FILE:LINE: ..." for each script that passed although one of its `on` statements never ran.
  const std::set<std::string>& errors() const { return errors_; }

 private:
  std::string SourceOf(size_t what_if, size_t script) const;
  void RunScript(const EditedState& start, int what_if_at, int script_at);

  const Options options_;
  std::set<std::string> errors_;
  std::vector<Deviation> failures_;
  std::set<std::string> started_;  // The starting points that have been reached.
};

}  // namespace model::sampled

#endif  // MODEL_CHECKS_SAMPLED_WHAT_IF_H_
