// Reads artifacts from a local directory, in place of an OCI registry.
//
// See: docs/operator.md#artifacts.

#ifndef OPERATOR_RUNNER_ARTIFACT_H_
#define OPERATOR_RUNNER_ARTIFACT_H_

#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "operator/runner/settings.h"

namespace ptah_runner {

// Contents by file name.
using Files = std::map<std::string, std::string>;

struct Artifact {
  std::string digest;  // Of the names and contents of the files.
  Files files;
};

// Returns the files directly in `directory`, without those whose name starts with a dot.
// Errors: NotFound.
absl::StatusOr<Files> ReadFiles(const std::string& directory);

// Returns the artifact with the pinned digest, or else the one with the reference's tag.
// Errors: the Failures InvalidReference, TagNotFound and ArtifactNotFound; NotFound.
absl::StatusOr<Artifact> FetchArtifact(const Settings& settings);

// Drops the files of the other family, unless the artifact has none of one's own. Those remain, so
// that an artifact of the wrong family is an error and not an empty schema.
Files OwnFiles(Files files, absl::string_view own_suffix, absl::string_view other_suffix);

}  // namespace ptah_runner

#endif  // OPERATOR_RUNNER_ARTIFACT_H_
