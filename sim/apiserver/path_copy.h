// Copies an immutable message for an edit, and shares the submessages that the edit leaves alone.
//
// Most writes change a few fields of a status, and the search keeps every version of an object.
// See: Driscoll et al., "Making data structures persistent" (1989), on path copying.

#ifndef SIM_APISERVER_PATH_COPY_H_
#define SIM_APISERVER_PATH_COPY_H_

#include <memory>
#include <vector>

#include "lifecycle/api/env.h"
#include "lifecycle/api/patch.h"

namespace sim {

// Returns a copy of `base`, which it keeps alive. The caller may change only the fields that
// `paths` name, because any other submessage is the very one of `base`.
std::shared_ptr<google::protobuf::Message> PathCopy(
    const lifecycle::api::MessagePtr& base, const std::vector<lifecycle::api::FieldPath>& paths);

}  // namespace sim

#endif  // SIM_APISERVER_PATH_COPY_H_
