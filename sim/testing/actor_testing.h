// A test fixture for the simulated components: a World with one database and hand-built Jobs,
// without a controller.

#ifndef SIM_TESTING_ACTOR_TESTING_H_
#define SIM_TESTING_ACTOR_TESTING_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/frame.pb.h"
#include "sim/actors.h"
#include "sim/apiserver/api_server.h"
#include "sim/apiserver/interner.h"
#include "sim/state/actor.h"
#include "sim/state/names.h"
#include "sim/state/world.h"

namespace sim {

// The artifact of every TestJob.
inline constexpr char kTestReference[] = "registry/app:v1";

inline constexpr int64_t kTestStartMs = 1'000'000;

// The settings of a test Job. The defaults describe a migration Apply.
struct TestJob {
  std::string name = "apply";
  std::string operation = "migration-apply";
  std::string operation_id =
      "sha256:0000000000000000000000000000000000000000000000000000000000000001";
  std::string sequence{};     // Expected migrations. Empty: all pending files.
  std::string plan_digest{};  // Schema Apply only. Empty: the current plan's digest.
  std::string mounts{};       // The ConfigMap to mount as the plan, if any.
  int64_t window_ms = 900'000;
  int64_t deadline_seconds = 960;
  int64_t grace_seconds = 30;
};

// One file of the test's migration.
struct TestFile {
  int32_t statements = 2;
  bool transactional = true;
  int32_t fails_at = -1;  // Index of the statement that fails; -1 if none does.
};

// Selects steps. Converts implicitly from a StepKind, an Act, a mode such as RunStep::kPause, or a
// complete action such as RunStep{RunStep::kPause, 1}.
class StepPattern {
 public:
  template <class T>
  StepPattern(T wanted) {
    matches_ = [wanted](const WorldStep& step) {
      if constexpr (std::is_same_v<T, StepKind>) {
        return step.kind() == wanted;
      } else if constexpr (std::is_enum_v<T>) {
        return step.Is(wanted);
      } else {
        return step.action == StepAction(wanted);
      }
    };
  }

  bool Matches(const WorldStep& step) const { return matches_(step); }

 private:
  std::function<bool(const WorldStep&)> matches_;
};

class ActorWorld {
 public:
  explicit ActorWorld(WorldRules rules = {});

  // Replace the database with one for a schema or for a migration.
  void UseSchema(int32_t statements, int32_t in_force = 0);
  void UseMigration(const std::vector<TestFile>& files);

  // Creates a Job and adds its operation to the ground truth.
  void AddJob(const TestJob& job = {});
  // Creates an object. Fails the test on error.
  void Add(std::shared_ptr<google::protobuf::Message> object);

  // Offer returns the enabled steps. Find returns the first that matches, or nullopt.
  std::vector<WorldStep> Offer() const { return actors.Offer(world); }
  std::optional<WorldStep> Find(const StepPattern& pattern) const;
  // Applies the first matching step and calls EndStep. Fails the test if none is enabled.
  void Take(const StepPattern& pattern);
  void Take(const WorldStep& step);

  // Return the first Job or Pod, or nullptr.
  const lifecycle::api::Job* TheJob() const;
  const lifecycle::api::Pod* ThePod() const;
  // Return the first Pod's log or termination message, or an empty string.
  std::string Log() const;
  std::string TerminationMessage() const;
  // Parse the log's frame or the termination summary. Return nullopt if it is missing or invalid.
  std::optional<lifecycle::api::FramePayload> Frame(const TestJob& job = {}) const;
  std::optional<lifecycle::api::TerminationSummary> Summary(const TestJob& job = {}) const;

  const Database& TheDatabase() const { return *world.truth.databases[0]; }
  const OperationTruth& TheOperation(const TestJob& job = {}) const;

  Interner interner{&ContentOfAnyAttempt};
  ApiServer server;
  Actors actors;
  World world;
};

}  // namespace sim

#endif  // SIM_TESTING_ACTOR_TESTING_H_
