// Authorizes the requests of the manager and of its webhook by the RBAC rules that we ship.

#ifndef MODEL_PASSES_PERMISSIONS_H_
#define MODEL_PASSES_PERMISSIONS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "lifecycle/api/admission.h"
#include "lifecycle/api/configuration.h"
#include "lifecycle/api/env.h"
#include "sim/rbac/rbac.h"

namespace model {

// Returns the API server's 403 if the shipped manifests do not allow a manager with this
// configuration to make this call. A cached read needs the permissions of an informer.
absl::Status Authorize(const lifecycle::api::CallBody& call,
                       const lifecycle::api::Configuration& configuration = {});

// Returns the 403 for the first watched kind whose informer `rbac` does not allow.
absl::Status AuthorizeWatches(const sim::Rbac& rbac);

// A reader whose reads fail unless they are authorized.
class AuthorizedReader final : public lifecycle::api::DirectReader {
 public:
  // `reader` must outlive this object.
  explicit AuthorizedReader(const lifecycle::api::DirectReader& reader) : reader_(reader) {}

  lifecycle::api::AnyStored Read(const lifecycle::api::Key& key) const override;
  std::vector<lifecycle::api::AnyStored> List(lifecycle::api::Kind kind,
                                              const std::string& namespace_) const override;
  int64_t WallMs() const override { return reader_.WallMs(); }
  absl::Status status() const override { return denial_.ok() ? reader_.status() : denial_; }

 private:
  const lifecycle::api::DirectReader& reader_;
  mutable absl::Status denial_;
};

}  // namespace model

#endif  // MODEL_PASSES_PERMISSIONS_H_
