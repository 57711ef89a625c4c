#include "sim/state/injection.h"

namespace sim {

constexpr char kInjected[] = "proxy";

std::vector<std::string> InjectedContainers(const World& world) {
  if (world.person.Left(Act::kStopInjection) == 0) return {};
  return {kInjected};
}

}  // namespace sim
