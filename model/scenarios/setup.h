// Builds the initial state of a scenario.
//
// Setup seeds the resources, database and policy, then runs the real controllers without faults
// until the plans are published. Scenarios thus never hard-code digests computed by the code under
// test. The Jobs and Pods used during setup are removed. With `from_start`, no controller is run.

#ifndef MODEL_SCENARIOS_SETUP_H_
#define MODEL_SCENARIOS_SETUP_H_

#include "absl/status/statusor.h"
#include "model/passes/pass.h"
#include "sim/actors.h"
#include "sim/apiserver/api_server.h"
#include "sim/state/world.h"

namespace model {

class Scenario;

// The namespace and name of a scenario's first resource.
inline constexpr char kScenarioNamespace[] = "shop";
inline constexpr char kScenarioResource[] = "a";
// The artifact with which every resource starts.
inline constexpr char kFirstReference[] = "registry.example/orders:v1";

// Receives the steps of setup. Between them, setup also modifies the store directly.
class SetupObserver {
 public:
  virtual ~SetupObserver() = default;
  virtual void Passed(const PassRecord& record) = 0;
  // `end` is the result of the step, before sim::EndStep.
  virtual void Stepped(const sim::World& before, const sim::WorldStep& step,
                       const sim::World& end) = 0;
};

// Returns the initial state, with no request in flight. Errors: FailedPrecondition, with the
// resource's phase and claim, if setup does not reach the starting point.
absl::StatusOr<sim::World> InitialWorld(const Scenario& scenario, const sim::ApiServer& server,
                                        const PassRunner& runner, const sim::Actors& actors,
                                        const sim::DigestOptions& digest,
                                        SetupObserver* observer = nullptr);

// Returns the environment behaviours that the scenario enables.
sim::WorldRules RulesOf(const Scenario& scenario);

// Returns the number of Apply claims to follow, at least 1.
int OperationsOf(const Scenario& scenario);

}  // namespace model

#endif  // MODEL_SCENARIOS_SETUP_H_
