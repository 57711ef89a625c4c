// JSON as it was written: what passes between the programs, and the objects of a cluster.
//
// A number stays the text that it was, since versions and times have more digits than a floating
// point number holds; and fields are kept by name, so that equal values print alike.

#ifndef LIVE_JSON_H_
#define LIVE_JSON_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"

namespace live {

struct Json {
  enum class Kind : uint8_t { kNull, kBool, kNumber, kText, kList, kObject };

  Json() = default;
  Json(std::string value) : kind(Kind::kText), text(std::move(value)) {}
  Json(const char* value) : Json(std::string(value)) {}
  Json(bool value) : kind(Kind::kBool), text(value ? "true" : "false") {}
  Json(int64_t value) : kind(Kind::kNumber), text(std::to_string(value)) {}
  Json(uint64_t value) : kind(Kind::kNumber), text(std::to_string(value)) {}
  Json(int value) : Json(int64_t{value}) {}
  Json(uint32_t value) : Json(uint64_t{value}) {}
  Json(std::vector<Json> values) : kind(Kind::kList), items(std::move(values)) {}
  Json(std::map<std::string, Json> values) : kind(Kind::kObject), fields(std::move(values)) {}
  Json(const std::vector<std::string>& values)
      : kind(Kind::kList), items(values.begin(), values.end()) {}

  // An object with these fields.
  static Json Object(std::map<std::string, Json> fields = {}) { return Json(std::move(fields)); }

  bool IsObject() const { return kind == Kind::kObject; }
  bool IsList() const { return kind == Kind::kList; }
  bool IsText() const { return kind == Kind::kText; }

  // The value below these names, or null if there is none.
  const Json* Find(absl::string_view name) const;
  template <class... More>
  const Json* Find(absl::string_view name, More... more) const {
    const Json* below = Find(name);
    return below == nullptr ? nullptr : below->Find(more...);
  }

  // What stands below a name, as what one expects there; nothing, 0 or false if it does not.
  std::string TextOf(absl::string_view name) const;
  int64_t NumberOf(absl::string_view name) const;
  bool IsTrue(absl::string_view name) const;

  friend bool operator==(const Json&, const Json&) = default;

  Kind kind = Kind::kNull;
  std::string text;  // Of a text, without escapes; of a number or a truth value, as it was written.
  std::vector<Json> items;
  std::map<std::string, Json> fields;
};

// Returns the value that the text is; nothing if it is not one whole JSON value.
std::optional<Json> ParseJson(absl::string_view text);

// Returns the value on one line; equal values give equal bytes.
std::string PrintJson(const Json& value);
// The same over many lines, for people.
std::string PrintJsonIndented(const Json& value);

}  // namespace live

#endif  // LIVE_JSON_H_
