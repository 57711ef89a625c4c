// Renders an operator's install bundle with kustomize or Helm. The sandbox interprets the result.

#ifndef TRY_CONFIG_BUNDLE_H_
#define TRY_CONFIG_BUNDLE_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "try/config/file.h"

namespace try_::config {

struct Bundle {
  std::vector<std::string> paths;  // Files or directories.
  std::string title;               // If set, replaces the files' names in messages.
};

// Returns the bundle of the key `install`; empty if there is none. Rendered manifests are written
// into `directory`. In a source checkout, the pinned kustomize is installed on first use; otherwise
// it must be on PATH. Errors: InvalidArgument with the place in `file` and the tool's message.
absl::StatusOr<Bundle> RenderBundle(const File& file, const std::string& directory);

// If RenderBundle has failed because the chart does not accept the server's version, returns a
// value of the key `kubernetes` that it accepts, preferably a prebuilt one. Otherwise returns "".
std::string AcceptedKubernetes(const absl::Status& status);

}  // namespace try_::config

#endif  // TRY_CONFIG_BUNDLE_H_
