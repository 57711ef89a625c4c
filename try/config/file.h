// Loads stopgap.yaml and checks it against stopgap.schema.json.
//
// The check implements only the keywords that this schema uses. General validators do not know the
// line of a value or suggest a correction.
// See: docs/try/project.md

#ifndef TRY_CONFIG_FILE_H_
#define TRY_CONFIG_FILE_H_

#include <string>

#include "absl/status/statusor.h"
#include "try/config/yaml.h"

namespace try_ {

// Returns the text of stopgap.schema.json.
const char* ProjectSchema();

// A project file that conforms to the schema.
struct ProjectFile {
  std::string name;
  Yaml root;
  Lines lines;

  // Returns "FILE:LINE" for a path of Lines, or for its nearest ancestor in the file.
  std::string Place(std::string path) const;
  // Returns an InvalidArgument error: "FILE:LINE: PATH: MESSAGE".
  absl::Status Error(const std::string& path, const std::string& message) const;
  // Returns an error unless the file or directory `named` at `path` exists.
  absl::Status CheckExists(const std::string& path, const std::string& named) const;
};

// Errors: InvalidArgument with the file, line and remedy of the first problem.
absl::StatusOr<ProjectFile> ParseProject(const std::string& text, const std::string& name);
absl::StatusOr<ProjectFile> LoadProject(const std::string& name);

}  // namespace try_

#endif  // TRY_CONFIG_FILE_H_
