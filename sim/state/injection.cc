#include "sim/state/injection.h"

namespace sim {

constexpr char kInjected[] = "proxy";

void InjectContainer(const World& world, lifecycle::api::PodSpec* pod) {
  const int32_t* left = world.person.Get(kStopInjection);
  if (left != nullptr && *left > 0) pod->add_containers()->set_name(kInjected);
}

}  // namespace sim
