// Stores objects as a sandbox would, for tests that have none. It knows no schema, and only the
// timestamps of 2026-01-01. Package `facts` has the real rules and their tests.

#ifndef TRY_TESTING_FAKE_FACTS_H_
#define TRY_TESTING_FAKE_FACTS_H_

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "nlohmann/json.hpp"
#include "try/sandbox/sandbox.pb.h"

namespace try_::protocol {

inline void AddFakeFields(const std::string& path, const nlohmann::json& value, Facts& facts) {
  const auto add = [&](const std::string& at, std::string text, Facts::Field::Type type) {
    if (facts.kind() == "Secret" && at.starts_with("data."))
      absl::Base64Unescape(std::string(text), &text);
    if (text.starts_with("2026-01-01T")) facts.add_times(text);
    Facts::Field& field = *facts.add_fields();
    field.set_path(at);
    field.set_text(text);
    field.set_type(type);
  };
  if (value.is_null() || path == "metadata.uid" || path == "metadata.managedFields") return;
  if (value.is_string()) return add(path, value, Facts::Field::STRING);
  if (value.is_primitive()) return add(path, value.dump(), Facts::Field::LITERAL);
  std::vector<std::string> keys;
  for (const auto& [key, item] : value.items()) {
    if (value.is_object()) {
      AddFakeFields(path.empty() ? key : absl::StrCat(path, ".", key), item, facts);
    } else if (item.is_primitive()) {
      keys.push_back(item.is_string() ? item.get<std::string>() : item.dump());
    } else {
      keys.push_back(item.value("type", item.value("name", "#" + key)));
      AddFakeFields(absl::StrCat(path, "[", keys.back(), "]"), item, facts);
    }
  }
  if (!keys.empty() && value[0].is_primitive())
    add(path, absl::StrJoin(keys, "\n"), Facts::Field::LIST);
  if (keys.size() > 1) add(path + "[#order]", absl::StrJoin(keys, ", "), Facts::Field::LITERAL);
}

// Writes objects/DIGEST and facts/DIGEST for an object or a dump.
inline void SaveFakeObject(const std::string& directory, const std::string& digest,
                           const std::string& text) {
  nlohmann::json value = nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (!value.is_structured())
    value = {{"lines", std::vector<std::string>(absl::StrSplit(text, '\n'))}};
  Facts facts;
  if (value.contains("kind")) {
    const nlohmann::json& metadata = value["metadata"];
    facts.set_kind(value["kind"]);
    facts.set_namespace_(metadata.value("namespace", ""));
    facts.set_name(metadata.value("name", ""));
    facts.set_stem(facts.name());
    facts.set_uid(metadata.value("uid", facts.kind() + facts.name()));
    if (metadata.contains("generateName"))
      facts.set_generated(metadata.value("generateName", "") + "*");
    facts.set_owner_uid(metadata.value("/ownerReferences/0/uid"_json_pointer, ""));
    facts.set_owner_name(metadata.value("/ownerReferences/0/name"_json_pointer, ""));
    facts.set_address(value.value("/status/podIP"_json_pointer, ""));
    facts.set_field_owners(metadata.value("managedFields", ""));
    facts.set_is_one_off(facts.kind() == "Job");
    facts.set_has_no_pods(value.value("/spec/parallelism"_json_pointer, 1) == 0);
  }
  AddFakeFields("", value, facts);
  for (const char* part : {"/objects", "/facts"})
    std::filesystem::create_directories(directory + part);
  std::ofstream(absl::StrCat(directory, "/objects/", digest)) << text;
  std::ofstream(absl::StrCat(directory, "/facts/", digest))
      << facts.SerializeAsString();  // NOLINT(proto-bytes)
}

}  // namespace try_::protocol

#endif  // TRY_TESTING_FAKE_FACTS_H_
