// Reads manifests as JSON values, and writes values as YAML.

#ifndef TRY_CONFIG_YAML_H_
#define TRY_CONFIG_YAML_H_

#include <initializer_list>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "nlohmann/json.hpp"
#include "try/config/file.h"

namespace try_::config {

using Yaml = nlohmann::ordered_json;

// The limit of nesting. Copying and printing a value are recursive.
inline constexpr int kYamlDepthMax = 200;

// Returns the non-empty documents of `text` as kubectl reads them, with sorted keys. Errors:
// InvalidArgument, starting with "FILE:LINE:", for invalid YAML or a text beyond the limits.
absl::StatusOr<std::vector<Yaml>> ParseYaml(const std::string& text, const std::string& file);

// Returns the number or boolean that `text` is in JSON, or else that text.
Yaml JsonScalar(const std::string& text);
// Returns the boolean for a word such as "yes" or "False", or else `value`.
Yaml AsBoolean(const Yaml& value);

// Returns a nested member, or null if there is none.
const Yaml& At(const Yaml& value, std::initializer_list<const char*> keys);
// The same for a string; empty if there is none.
std::string TextAt(const Yaml& value, std::initializer_list<const char*> keys);
// The same for the strings of a list.
std::vector<std::string> TextsAt(const Yaml& value, std::initializer_list<const char*> keys);

// Returns compact JSON, which is also YAML. Invalid UTF-8 is replaced.
std::string CompactJson(const Yaml& value);
// Returns `text` as a YAML scalar for use in a block or flow, quoted if necessary.
std::string YamlScalar(const std::string& text);

}  // namespace try_::config

#endif  // TRY_CONFIG_YAML_H_
