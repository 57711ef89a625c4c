// Makes the images of a project available to its sandboxes, which have no network.
// See: docs/try/applications.md

#ifndef TRY_COMMANDS_IMAGES_H_
#define TRY_COMMANDS_IMAGES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "try/config/file.h"
#include "try/sandbox/sandbox.pb.h"

namespace try_ {

// Pulls or unpacks each of the file's `images` with the program `sandbox`, unless it is cached.
// The results are in their order. `directory` takes a temporary file. Errors: InvalidArgument, with
// the place in the file.
absl::StatusOr<std::vector<protocol::FetchedImage>> FetchImages(const config::File& file,
                                                                const std::string& sandbox,
                                                                const std::string& directory);

}  // namespace try_

#endif  // TRY_COMMANDS_IMAGES_H_
