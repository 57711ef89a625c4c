// BackupSystem connects the example controller to the model checker (engine/system.h). A step
// is either a user requesting a copy or a controller pass. A pass may crash before or after each
// API write, or lose the response.

#ifndef EXAMPLES_BACKUP_SYSTEM_H_
#define EXAMPLES_BACKUP_SYSTEM_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/system.h"
#include "examples/backup/backup.pb.h"
#include "examples/backup/controller.h"
#include "sim/apiserver/api_server.h"
#include "sim/apiserver/cluster.h"
#include "sim/apiserver/hooks.h"

namespace backup {

// The properties to check.
enum Property : uint32_t {
  kNoCopyIsMadeTwice,
  kEveryCopyIsMade,  // Liveness: every state can reach one with all requested copies.
  kPropertyCount,
};
const char* PropertyName(uint32_t property);

// The API server's objects plus the ground truth about storage.
struct World : sim::Cluster {
  std::vector<int> made;  // made[i] is the number of times copy i + 1 was made.
  int asks_left = 0;      // Copies that the user may still request.
};

class BackupSystem {
 public:
  using State = World;
  struct Step {
    engine::StepTraits traits;
    bool pass = false;
  };

  explicit BackupSystem(const Scenario& scenario);

  std::vector<World> Initial();
  engine::Key128 Key(const World& world) const;
  void Steps(const World& world, std::vector<Step>& steps) const;
  std::string Label(const World& world, const Step& step) const;
  std::optional<World> Execute(const World& world, const Step& step, engine::StepRun<World>& run);
  engine::StateStatus Check(const World& world, engine::Visit& visit) const;
  size_t PropertyCount() const { return kPropertyCount; }
  size_t GoalCount() const { return 0; }

 private:
  const Scenario scenario_;
  const sim::StoreHooks hooks_;
  sim::Interner interner_;
  const sim::ApiServer server_;
};

}  // namespace backup

#endif  // EXAMPLES_BACKUP_SYSTEM_H_
