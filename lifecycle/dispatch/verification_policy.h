// Identifies the artifact verification policy stored in a ConfigMap.
//
// See: docs/lifecycle/objects.md#verification-policy.

#ifndef LIFECYCLE_DISPATCH_VERIFICATION_POLICY_H_
#define LIFECYCLE_DISPATCH_VERIFICATION_POLICY_H_

#include <optional>
#include <string>

namespace lifecycle::api {
class ConfigMap;
class ConfigMapKeySelector;
}  // namespace lifecycle::api

namespace lifecycle::dispatch {

// The ConfigMap's UID and the digest of the policy text. A recreated ConfigMap counts as a
// different policy even if its content is the same.
struct VerificationPolicy {
  std::string uid;
  std::string digest;
  friend bool operator==(const VerificationPolicy&, const VerificationPolicy&) = default;
};

// Returns the policy under `selector`'s key in `data` or `binaryData`, or nullopt if it is missing.
std::optional<VerificationPolicy> PolicyIn(const api::ConfigMap& config_map,
                                           const api::ConfigMapKeySelector& selector);

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_VERIFICATION_POLICY_H_
