// Reads the structure of a project file, and remembers the line of each value.
//
// Only numbers and booleans as JSON writes them have a type here. Patches and other free-form
// mappings get theirs from Kubernetes' decoder.

#ifndef TRY_CONFIG_DOCUMENT_H_
#define TRY_CONFIG_DOCUMENT_H_

#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "try/config/yaml.h"

namespace try_::config {

inline constexpr size_t kProjectMebibytesMax = 1;

// Returns the mapping at a path of Lines as kubectl would read it from a file, with its keys in
// the written order. Errors: those of ParseYaml.
using MappingReader = std::function<absl::StatusOr<Yaml>(const std::string& path)>;

struct Document {
  Yaml value;  // With aliases and merge keys resolved.
  Lines lines;
  MappingReader read_mapping;
};

// Errors: InvalidArgument, starting with "FILE:LINE:", for invalid YAML, a repeated key, another
// number of documents than one, or a text beyond the limits of docs/try/reference.md.
absl::StatusOr<Document> ParseDocument(const std::string& text, const std::string& file);

}  // namespace try_::config

#endif  // TRY_CONFIG_DOCUMENT_H_
