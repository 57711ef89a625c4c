// Checks edited-states-follow-the-rules: runs a scenario's what-if scripts.
//
// A script edits a copy of a state that the search reached, runs passes or admission reviews on it,
// and states the results that docs/lifecycle/ requires. The copy has no Job controller, kubelet,
// garbage collector or webhook, and no ground truth.
//
// See: docs/gate/what-if.md.

#ifndef MODEL_SAMPLES_WHAT_IF_H_
#define MODEL_SAMPLES_WHAT_IF_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "base/hash.h"
#include "lifecycle/api/admission.h"
#include "lifecycle/api/timing.h"
#include "lifecycle/dispatch/design.h"
#include "model/passes/pass_record.h"
#include "model/samples/fields.h"

namespace model {
class Scenario;
}

namespace model::samples {

class WhatIfs {
 public:
  // The references must outlive this object.
  struct Options {
    const Scenario& scenario;
    std::string scenario_path;
    const lifecycle::api::Admission& webhook;
    const lifecycle::api::Timing& timing;
    const lifecycle::dispatch::Design& design;
  };
  explicit WhatIfs(Options options) : options_(options) {}

  // Runs the scripts that start before the pass with this stored write, under a claim of this type.
  // Each runs only in the first such state, and there again if `again`. Returns a description of
  // each script that fails, or nullopt if none ran.
  std::optional<Fields> Run(const SentWrite& write, absl::string_view claim, bool again);

  // Returns the starting points of the scripts that have not run.
  std::vector<std::string> Unreached() const;

 private:
  const Options options_;
  std::map<std::string, base::Hash128> started_in_;  // The state's content, by starting point.
};

}  // namespace model::samples

#endif  // MODEL_SAMPLES_WHAT_IF_H_
