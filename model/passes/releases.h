// Models operator upgrades: the startup check of a release, and admission with several releases.
//
// A webhook validates an object by rebuilding it from its own configuration, so it would reject the
// objects of another release. ReleaseAdmission therefore routes each write to the release whose
// manager image the object names, and to the first release by default.
//
// See: refuse-newer-state, docs/lifecycle/objects.md#controller-write-webhook.

#ifndef MODEL_PASSES_RELEASES_H_
#define MODEL_PASSES_RELEASES_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "lifecycle/api/admission.h"
#include "lifecycle/api/configuration.h"

namespace model {

// Returns OK if `release` supports the state version of every stored resource, so that it may start
// and install its CRDs (refuse-newer-state). Otherwise returns the error of
// dispatch::CheckStoredState.
absl::Status MayStart(const lifecycle::api::Configuration& release,
                      const lifecycle::api::DirectReader& reader);

class ReleaseAdmission final : public lifecycle::api::Admission {
 public:
  // `releases` holds at least one configuration.
  explicit ReleaseAdmission(const std::vector<lifecycle::api::Configuration>& releases);

  lifecycle::api::AdmissionResponse Review(
      const lifecycle::api::AdmissionRequest& request,
      const lifecycle::api::DirectReader& reader) const override;

 private:
  struct Release {
    std::string controller_image;
    // Behind its interface, so that an edit of the webhook's header rebuilds only this package.
    std::unique_ptr<const lifecycle::api::Admission> webhook;
  };
  std::vector<Release> releases_;
};

}  // namespace model

#endif  // MODEL_PASSES_RELEASES_H_
