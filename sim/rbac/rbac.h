// Decides which requests the roles and bindings of a manifest allow.
//
// See: https://kubernetes.io/docs/reference/access-authn-authz/rbac/.

#ifndef SIM_RBAC_RBAC_H_
#define SIM_RBAC_RBAC_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/configuration.h"

namespace sim {

// The attributes by which a request is authorized.
struct Access {
  absl::string_view user = {};
  absl::string_view verb = {};
  absl::string_view group = {};     // Empty for the core group.
  absl::string_view resource = {};  // With its subresource, as in "pods/log".
  absl::string_view space = {};     // Empty for all namespaces, or for a cluster-scoped resource.
  absl::string_view name = {};      // Empty for a list, a watch or a create.
};

class Rbac {
 public:
  // One rule of a role, as a binding gives it to one user.
  struct Grant {
    std::string user;
    std::string space;  // Empty for a ClusterRoleBinding.
    std::vector<std::string> verbs;
    std::vector<std::string> groups;
    std::vector<std::string> resources;
    std::vector<std::string> names;  // Empty for every name.
  };

  // Reads a stream of YAML documents. Errors: InvalidArgument if it is malformed, or if a binding
  // has a role that the manifest lacks or a subject that is a group.
  static absl::StatusOr<Rbac> Parse(const std::string& manifest);

  bool Allows(const Access& access) const;

 private:
  std::vector<Grant> grants_;
};

// Returns the permissions that operator/config gives a manager with this configuration, as of the
// build of this program. Aborts if a manifest is invalid.
const Rbac& ShippedRbac(const lifecycle::api::Configuration& configuration);

}  // namespace sim

#endif  // SIM_RBAC_RBAC_H_
