// Helpers for offering user actions and for implementing them as tables of handlers.

#ifndef SIM_USERS_ACT_HANDLER_H_
#define SIM_USERS_ACT_HANDLER_H_

#include <cstdint>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "base/check.h"
#include "sim/state/actor.h"

namespace sim {

// An arbitrary annotation key and value, for edits whose content does not matter.
inline constexpr char kNote[] = "example.com/note";
inline constexpr char kSomething[] = "something";

// Appends a step labeled "ACT KIND/NAME" to `steps`. Does not check the budget.
inline void OfferAct(std::vector<WorldStep>& steps, Act act, const lifecycle::api::Key& target,
                     int32_t cost) {
  OfferStep(steps, {.action = UserStep{act}, .target = target, .cost = cost},
            absl::StrCat(ActName(act), " ", lifecycle::api::ShortName(target)));
}

// The arguments of a handler.
struct ActContext {
  const ApiServer& server;
  World& world;
  const WorldStep& step;
  const Entry entry;  // The target before the step. `entry.object` is null if it did not exist.
};

struct ActHandler {
  Act act;
  void (*take)(const ActContext&);
};

// Runs the handler for the step's action. Aborts if `handlers` has none.
inline void TakeAct(absl::Span<const ActHandler> handlers, const ApiServer& server, World& world,
                    const WorldStep& step) {
  const Entry* entry = world.Find(step.target);
  for (const ActHandler& handler : handlers) {
    if (!step.Is(handler.act)) continue;
    return handler.take({server, world, step, entry == nullptr ? Entry{} : *entry});
  }
  STOPGAP_CHECK(false, absl::StrCat("no handler for ", step.label));
}

}  // namespace sim

#endif  // SIM_USERS_ACT_HANDLER_H_
