// Checks single steps against the specification in docs/lifecycle/: the content of each write, and
// the reaction to a failed request or a changed input.
//
// Most of these checks do not depend on the schedule, so the search runs each once per kind of
// step. A replay runs them all.
//
// Most checks serve an invariant and a convention, which sampler.cc declares.

#ifndef MODEL_CHECKS_SAMPLED_SAMPLER_H_
#define MODEL_CHECKS_SAMPLED_SAMPLER_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "base/hash.h"
#include "lifecycle/api/admission.h"
#include "lifecycle/api/timing.h"
#include "lifecycle/dispatch/design.h"
#include "model/checks/sampled/fields.h"
#include "model/checks/sampled/what_if.h"
#include "model/judge/findings.h"
#include "model/passes/pass_record.h"

namespace model::sampled {

// The inputs of the passes that handled every error and emitted the right Events. They do not
// depend on the scenario.
using CarefulPasses = absl::flat_hash_set<base::Hash128, base::HashOfHash>;

class Sampler {
 public:
  // The references must outlive the checker.
  struct Options {
    const Scenario& scenario;
    std::string scenario_path;
    ScriptSources script_sources;
    const lifecycle::api::Admission& webhook;
    const lifecycle::api::Timing& timing;
    const lifecycle::dispatch::Design& design;
    bool vary_inputs = false;          // Also run the checks of vary.h, which take about a second.
    CarefulPasses* careful = nullptr;  // Saves checking a pass again. Optional; not owned.
  };
  explicit Sampler(Options options)
      : options_(options),
        what_ifs_({options.scenario, options.scenario_path, options.script_sources, options.webhook,
                   options.timing, options.design}) {}

  void OfPass(const PassRecord& record, engine::Run& run);
  // Checks the admission of the objects that an environment step created.
  void OfStep(const sim::World& before, const sim::World& after, engine::Run& run);

  const WhatIfs& what_ifs() const { return what_ifs_; }

 private:
  struct RerunFindings {
    Fields ignored_errors;
    Fields wrong_events;
  };

  bool IsNew(const base::Hasher& kind, const engine::Run& run);
  // The specification describes only the current design. Under another, only scripts run.
  bool HasSpecifiedDesign() const {
    return options_.design.name == lifecycle::dispatch::Design().name;
  }
  void CheckContent(const SentWrite& write, engine::Run& run);
  void VaryInputs(const PassRecord& record, const SentWrite& write, engine::Run& run);
  void RunWhatIfs(const SentWrite& write, engine::Run& run);
  RerunFindings RerunsOf(const PassRecord& record) const;

  const Options options_;
  WhatIfs what_ifs_;
  absl::flat_hash_set<uint64_t> checked_;
};

}  // namespace model::sampled

#endif  // MODEL_CHECKS_SAMPLED_SAMPLER_H_
