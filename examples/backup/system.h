// What can happen to a Backup and its controller, as a system that the engine explores: a person
// asks for copies, and passes run, each of which may be stopped before and after everything that it
// does, or not hear the answer to what it wrote.

#ifndef EXAMPLES_BACKUP_SYSTEM_H_
#define EXAMPLES_BACKUP_SYSTEM_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "examples/backup/backup.pb.h"
#include "examples/backup/controller.h"
#include "model/engine/system.h"
#include "sim/apiserver/api_server.h"
#include "sim/apiserver/cluster.h"
#include "sim/apiserver/hooks.h"

namespace backup {

// What has to hold.
enum Property : uint32_t {
  kNoCopyIsMadeTwice,
  kEveryCopyIsMade,  // A state from which no way leads to rest.
  kPropertyCount,
};
const char* PropertyName(uint32_t property);

// The store, and what is true beside it.
struct World : sim::Cluster {
  std::vector<int> made;  // How often each copy was made, by its number less one.
  int asks_left = 0;
};

class BackupSystem {
 public:
  using State = World;
  struct Step {
    model::StepTraits traits;
    bool pass = false;
  };

  explicit BackupSystem(const Scenario& scenario);

  std::vector<World> Initial();
  model::Key128 Key(const World& world) const;
  void Steps(const World& world, std::vector<Step>& steps) const;
  std::string Label(const World& world, const Step& step) const;
  std::optional<World> Execute(const World& world, const Step& step, model::StepRun<World>& run);
  model::StateStatus Check(const World& world, model::Visit& visit) const;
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
