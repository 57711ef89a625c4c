// Helpers for nlohmann-json that do not throw on malformed input or unexpected types.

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

// Returns the field's value, or "" if it is missing or not a string.
std::string StringField(const Json& object, const char* name);

}  // namespace try_

#endif  // TRY_ORACLES_JSON_H_
