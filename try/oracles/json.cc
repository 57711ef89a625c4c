#include "try/oracles/json.h"

namespace try_ {

std::optional<Json> ParseJson(const std::string& text) {
  Json value = Json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (value.is_discarded()) return std::nullopt;
  return std::make_optional(std::move(value));
}

std::string PrintJson(const Json& value) {
  return value.dump(-1, ' ', /*ensure_ascii=*/false, Json::error_handler_t::replace);
}

const Json* FindField(const Json& object, const char* name) {
  const auto found = object.find(name);
  return found == object.end() ? nullptr : &*found;
}

const Json* FindField(const Json& object, const char* parent, const char* name) {
  const Json* inner = FindField(object, parent);
  return inner == nullptr ? nullptr : FindField(*inner, name);
}

std::string StringField(const Json& object, const char* name) {
  const Json* value = FindField(object, name);
  return value != nullptr && value->is_string() ? value->get<std::string>() : "";
}

std::string ScalarText(const Json& value) {
  if (value.is_string()) return value.get<std::string>();
  return value.is_number() || value.is_boolean() ? PrintJson(value) : "";
}

}  // namespace try_
