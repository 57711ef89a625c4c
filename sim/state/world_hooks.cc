#include "sim/state/world_hooks.h"

#include <utility>

#include "sim/state/injection.h"
#include "sim/state/names.h"
#include "sim/state/old_crd.h"
#include "sim/state/operator_kinds.h"
#include "sim/state/truth.h"
#include "sim/state/world.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

const World& WorldOf(const Cluster& cluster) { return static_cast<const World&>(cluster); }
World& WorldOf(Cluster& cluster) { return static_cast<World&>(cluster); }

class WorldStoreHooks final : public StoreHooks {
 public:
  bool IsNamed(const Cluster& cluster, absl::string_view word) const override {
    return IsMentionedOutsideStore(WorldOf(cluster), word);
  }
  api::Version LargestHeldVersion(const Cluster& cluster, const api::Key& key) const override {
    return sim::LargestHeldVersion(WorldOf(cluster), key);
  }
  bool IsTerminating(const Cluster& cluster, const std::string& namespace_) const override {
    return Contains(WorldOf(cluster).truth.deleted_namespaces, namespace_);
  }
  std::vector<std::string> InjectedContainers(const Cluster& cluster) const override {
    return sim::InjectedContainers(WorldOf(cluster));
  }
  absl::Status ValidateChange(const api::Key& key, const google::protobuf::Message& before,
                              const google::protobuf::Message& after) const override {
    return ValidateOperatorKind(key, before, after);
  }
  api::MessagePtr Prune(const Cluster& cluster, api::MessagePtr sent) const override {
    return sim::Prune(WorldOf(cluster), std::move(sent));
  }
  void Written(Cluster& cluster, Handle before, Handle after,
               const std::string& user) const override {
    ObserveAuthor(WorldOf(cluster), before, after, user);
  }
  void Stored(Cluster& cluster, Handle before, Handle after) const override {
    ObserveStore(WorldOf(cluster), before, after);
    WakeWatchers(WorldOf(cluster), before, after);
  }
};

}  // namespace

const StoreHooks& WorldHooks() {
  static const WorldStoreHooks& hooks = *new WorldStoreHooks;
  return hooks;
}

}  // namespace sim
