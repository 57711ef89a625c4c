// Removes the differences between runs that Kubernetes itself causes in an object.

#ifndef LIVE_ORACLES_CANONICALIZE_H_
#define LIVE_ORACLES_CANONICALIZE_H_

#include "live/oracles/json.h"

namespace live {

// Removes server-assigned fields, decodes the text in Secrets and base64-encoded PEM data, and
// reduces observedGeneration to "current" or "outdated".
void Canonicalize(Json& object);

}  // namespace live

#endif  // LIVE_ORACLES_CANONICALIZE_H_
