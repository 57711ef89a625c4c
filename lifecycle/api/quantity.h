// Kubernetes resource quantities, such as "500m" or "1Gi".
//
// See: https://kubernetes.io/docs/reference/kubernetes-api/common-definitions/quantity/.

#ifndef LIFECYCLE_API_QUANTITY_H_
#define LIFECYCLE_API_QUANTITY_H_

#include <google/protobuf/map.h>

#include <string>

#include "absl/strings/string_view.h"

namespace lifecycle::api {

// Quantities by resource name.
using ResourceList = google::protobuf::Map<std::string, std::string>;

// Returns a spelling of `text` that the API server stores unchanged: rounded up to a thousandth,
// with no fraction and the largest suffix of the same kind. "0.5" becomes "500m", and "1024Mi"
// becomes "1Gi". Returns `text` if it is invalid or negative, or has more than 16 digits or an
// exponent beyond 18.
std::string CanonicalQuantity(absl::string_view text);

// Applies CanonicalQuantity to each value.
void CanonicalizeQuantities(ResourceList* resources);

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_QUANTITY_H_
