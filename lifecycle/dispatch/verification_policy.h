// The verification policy that an artifact is held to, as both families read it.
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

// The policy as it stands. An object made again with the same bytes has another UID, and so is
// another policy.
struct VerificationPolicy {
  std::string uid;
  std::string digest;
  friend bool operator==(const VerificationPolicy&, const VerificationPolicy&) = default;
};

// The policy `selector` names in `config_map`, none when the key is not there.
std::optional<VerificationPolicy> PolicyIn(const api::ConfigMap& config_map,
                                           const api::ConfigMapKeySelector& selector);

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_VERIFICATION_POLICY_H_
