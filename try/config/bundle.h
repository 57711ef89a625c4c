// Renders an operator's install bundle with kustomize or Helm. The sandbox interprets the result.

#ifndef TRY_CONFIG_BUNDLE_H_
#define TRY_CONFIG_BUNDLE_H_

#include <string>

#include "absl/status/statusor.h"
#include "try/config/file.h"
#include "try/sandbox/sandbox.pb.h"

namespace try_ {

// Runs a shell command with its output on standard error, and returns whether it succeeded.
bool RunShell(const std::string& command);

// Returns the bundle of the key `install`; empty if there is none. Rendered manifests are written
// into `directory`. In a source checkout, the pinned tool is installed on first use; otherwise it
// must be on PATH. Errors: InvalidArgument with the place in `file` and the tool's message.
absl::StatusOr<protocol::Bundle> RenderBundle(const ProjectFile& file,
                                              const std::string& directory);

}  // namespace try_

#endif  // TRY_CONFIG_BUNDLE_H_
