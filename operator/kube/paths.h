// Maps kinds and keys to the URL paths of the Kubernetes API.

#ifndef OPERATOR_KUBE_PATHS_H_
#define OPERATOR_KUBE_PATHS_H_

#include <string>

#include "lifecycle/api/kind.h"

namespace ptah::kube {

namespace api = lifecycle::api;

// Returns the resource name, such as "priorityclasses".
std::string PluralOf(api::Kind kind);

// Returns a path such as "/apis/batch/v1/namespaces/app/jobs". An empty namespace selects all.
std::string CollectionPath(api::Kind kind, const std::string& namespace_);

// Returns the path of the key's collection, followed by its escaped name.
std::string ObjectPath(const api::Key& key);

// Returns a name for messages, such as "Job app/backup".
std::string Describe(const api::Key& key);

}  // namespace ptah::kube

#endif  // OPERATOR_KUBE_PATHS_H_
