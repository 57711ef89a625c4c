// The kubelet's expansion of variable references in a container's env, command and args.
//
// "$(NAME)" becomes the value of a previously defined variable and "$$" becomes "$". Undefined
// references are left unchanged. A process may therefore see a different value than the Pod spec
// shows.
//
// See: configure-executor-limits, docs/internals/design.md#the-simulated-api-server.

#ifndef SIM_KUBE_EXPANSION_H_
#define SIM_KUBE_EXPANSION_H_

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/core.pb.h"

namespace sim {

// Returns `text` with references expanded. `value_of` returns a variable's value, or nullptr if it
// is undefined.
std::string Expand(absl::string_view text,
                   absl::FunctionRef<const std::string*(absl::string_view)> value_of);

// Returns the container with env, command and args expanded. Secret references are not resolved.
lifecycle::api::Container AsStarted(const lifecycle::api::Container& container);

// Returns true if the container's env, command or args contain a "$".
bool HoldsReferences(const lifecycle::api::Container& container);

}  // namespace sim

#endif  // SIM_KUBE_EXPANSION_H_
