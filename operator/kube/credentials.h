// Loads the API server's address and the client's credentials.
//
// See: https://kubernetes.io/docs/reference/config-api/kubeconfig.v1/

#ifndef OPERATOR_KUBE_CREDENTIALS_H_
#define OPERATOR_KUBE_CREDENTIALS_H_

#include <string>

#include "absl/status/statusor.h"

namespace ptah::kube {

// Only `server` is required.
struct Credentials {
  std::string server;  // A URL without a trailing slash.
  std::string proxy_url;
  std::string authority_pem;  // Replaces the system's trusted certificates.
  std::string certificate_pem;
  std::string key_pem;
  std::string token;
  // The files of the values above, if they have any.
  std::string authority_file;
  std::string certificate_file;
  std::string key_file;
  std::string token_file;
};

// Returns `credentials` with the current contents of their files, which rotate. Errors: NotFound.
absl::StatusOr<Credentials> Reread(Credentials credentials);

// Reads the current context of a kubeconfig file. Errors: InvalidArgument, naming the file, if it
// is unreadable or incomplete or uses an unsupported setting, such as an exec plugin.
absl::StatusOr<Credentials> LoadKubeconfig(const std::string& path);

struct InCluster {
  std::string host;  // KUBERNETES_SERVICE_HOST
  std::string port;  // KUBERNETES_SERVICE_PORT
  std::string directory = "/var/run/secrets/kubernetes.io/serviceaccount";
};

// Reads the credentials of a Pod's ServiceAccount. Errors: NotFound if they are not mounted.
absl::StatusOr<Credentials> LoadInCluster(const InCluster& pod);

}  // namespace ptah::kube

#endif  // OPERATOR_KUBE_CREDENTIALS_H_
