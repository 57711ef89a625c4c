#include "sim/state/injection.h"

namespace sim {

constexpr char kInjected[] = "proxy";

void InjectContainer(const World& world, lifecycle::api::PodSpec* pod) {
  if (world.person.Left(Act::kStopInjection) > 0) pod->add_containers()->set_name(kInjected);
}

}  // namespace sim
