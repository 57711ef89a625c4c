// Helpers for reading Kubernetes objects of unknown shape with nlohmann-json. They do not throw on
// malformed input, missing fields or unexpected types.

#ifndef TRY_ORACLES_JSON_H_
#define TRY_ORACLES_JSON_H_

#include <optional>
#include <string>

#include "nlohmann/json.hpp"

namespace try_ {

using Json = nlohmann::json;

// Returns nullopt unless `text` is exactly one JSON value.
std::optional<Json> ParseJson(const std::string& text);

// Returns `value` on one line with sorted keys.
std::string PrintJson(const Json& value);

// Returns the field at the given path, or null if it does not exist.
const Json* FindField(const Json& object, const char* name);
const Json* FindField(const Json& object, const char* parent, const char* name);

// Returns the field's value, or "" if it is missing or not a string.
std::string StringField(const Json& object, const char* name);

// Returns a string, number or boolean as unquoted text, and "" for any other value.
std::string ScalarText(const Json& value);

}  // namespace try_

#endif  // TRY_ORACLES_JSON_H_
