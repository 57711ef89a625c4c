// Expands a schedule into everything that the simulator does for it, including the scenario's
// setup, with the simulated world before and after each step and write.
//
// See: docs/operator.md#conformance.

#ifndef OPERATOR_CONFORMANCE_TRACE_H_
#define OPERATOR_CONFORMANCE_TRACE_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "model/passes/pass_record.h"
#include "model/search/replay.h"
#include "sim/apiserver/api_server.h"
#include "sim/state/step.h"
#include "sim/state/world.h"

namespace conformance {

// Changes that setup makes to the store without running a controller.
struct Seeding {};

struct Pass {
  enum class Crash { kNone, kBeforeLastWrite, kAfterLastWrite };
  lifecycle::api::Key resource;
  std::vector<model::SentWrite> writes;  // Up to the crash, if there is one.
  Crash crash = Crash::kNone;
  bool succeeded = false;  // Reconcile returned no error. Meaningless after a crash.
};

struct Step {
  std::string label;
  std::optional<size_t> entry;  // The position in the schedule; nullopt during setup.
  std::variant<Seeding, Pass, sim::WorldStep> action;
  std::vector<sim::LoggedWrite> requests;  // Empty for a Pass.
  sim::World before;
  sim::World end;
  sim::World after;   // `end` without the finished Jobs that nothing refers to.
  std::string limit;  // Why the step cannot be done live; empty if it can.
};

class Trace {
 public:
  // Errors: those of model::ReplaySchedule; FailedPrecondition if the code no longer follows the
  // schedule.
  static absl::StatusOr<std::unique_ptr<Trace>> Make(const model::LoadedScenario& scenario,
                                                     const engine::ScheduleFile& file);

  // The first is a Seeding.
  const std::vector<Step>& steps() const { return steps_; }
  const std::string& design() const { return design_; }
  // The simulated API server. The worlds in steps() live only as long as this object.
  const sim::ApiServer& server() const { return bench_->server(); }

 private:
  class Builder;
  Trace() = default;

  std::vector<sim::LoggedWrite> log_;
  std::unique_ptr<model::Workbench> bench_;
  std::vector<Step> steps_;
  std::string design_;
};

}  // namespace conformance

#endif  // OPERATOR_CONFORMANCE_TRACE_H_
