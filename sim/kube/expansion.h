// What a kubelet makes of a container's environment before it starts it.
//
// In a value "$(NAME)" is a reference to a variable that was defined before, and "$$" is a "$". A
// reference to nothing stays as it is. So a value that holds a "$" may reach the process as another
// one than the Pod shows.
//
// See: configure-executor-limits, docs/internals/api-server.md#pods-and-logs.

#ifndef SIM_KUBE_EXPANSION_H_
#define SIM_KUBE_EXPANSION_H_

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/core.pb.h"

namespace sim {

// Returns the text with its references replaced. `value_of` returns a variable's value, or nullptr
// when there is none of that name.
std::string Expand(absl::string_view text,
                   absl::FunctionRef<const std::string*(absl::string_view)> value_of);

// Returns the container as its process finds it: variables, command and arguments. What comes from
// a Secret stays a reference to it.
lifecycle::api::Container AsStarted(const lifecycle::api::Container& container);

// Whether any of them holds a "$", so that there is something to replace.
bool HoldsReferences(const lifecycle::api::Container& container);

}  // namespace sim

#endif  // SIM_KUBE_EXPANSION_H_
