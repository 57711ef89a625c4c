// Removes the differences between runs that Kubernetes itself causes in an object.

#ifndef TRY_ORACLES_CANONICALIZE_H_
#define TRY_ORACLES_CANONICALIZE_H_

#include "try/oracles/json.h"

namespace try_ {

// Removes server-assigned fields, decodes the text in Secrets and base64-encoded PEM data, and
// reduces observedGeneration to "current" or "outdated".
void Canonicalize(Json& object);

}  // namespace try_

#endif  // TRY_ORACLES_CANONICALIZE_H_
