#include "try/oracles/canonicalize.h"

#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "try/oracles/text.h"

namespace try_ {
namespace {

bool IsServerAssigned(absl::string_view kind, absl::string_view path, absl::string_view name) {
  if (IsOneOf(path, {"metadata.managedFields", "metadata.creationTimestamp", "metadata.generation",
                     "metadata.selfLink", "metadata.uid"})) {
    return true;
  }
  if (kind == "Service" && IsOneOf(name, {"clusterIPs", "healthCheckNodePort", "nodePort"})) {
    return true;
  }
  // Template hashes may depend on timestamps. The template itself is still compared.
  return absl::EndsWithIgnoreCase(name, "resourceVersion") ||
         IsOneOf(name,
                 {"containerID", "pod-template-hash", "controller-revision-hash",
                  "pod-template-generation", "deprecated.daemonset.template.generation",
                  "deployment.kubernetes.io/revision", "deployment.kubernetes.io/revision-history",
                  "endpoints.kubernetes.io/last-change-trigger-time"});
}

// Binary data stays encoded.
void DecodeIfText(std::string& value) {
  const auto is_text = [](char c) { return absl::ascii_isprint(c) || absl::ascii_isspace(c); };
  std::string text;
  if (absl::Base64Unescape(value, &text) && std::all_of(text.begin(), text.end(), is_text)) {
    value = text;
  }
}

class Canonicalizer {
 public:
  explicit Canonicalizer(const Json& object) : kind_(StringField(object, "kind")) {
    const Json* generation = FindField(object, "metadata", "generation");
    if (generation != nullptr) generation_ = ScalarText(*generation);
  }

  void Visit(Json& value, const std::string& path) {
    if (value.is_object()) return VisitFields(value, path);
    if (value.is_string()) return VisitString(value.get_ref<std::string&>(), path);
    if (!value.is_array()) return;
    for (Json& item : value) Visit(item, path);
  }

 private:
  void VisitString(std::string& text, const std::string& path) {
    constexpr absl::string_view kPemInBase64 = "LS0tLS1CRUdJTi";
    constexpr absl::string_view kTokenVolume = "kube-api-access-";
    if (absl::StartsWith(text, kTokenVolume)) text = absl::StrCat(kTokenVolume, "*");
    if ((kind_ == "Secret" && absl::StartsWith(path, "data.")) ||
        absl::StartsWith(text, kPemInBase64)) {
      DecodeIfText(text);
    }
  }

  void VisitFields(Json& value, const std::string& path) {
    for (auto field = value.begin(); field != value.end();) {
      const std::string& name = field.key();
      const std::string at = path.empty() ? name : absl::StrCat(path, ".", name);
      if (IsServerAssigned(kind_, at, name)) {
        field = value.erase(field);
        continue;
      }
      if (name == "observedGeneration") {
        *field = ScalarText(*field) == generation_ ? "current" : "outdated";
      }
      Visit(*field, at);
      ++field;
    }
  }

  const std::string kind_;
  std::string generation_;
};

}  // namespace

void Canonicalize(Json& object) { Canonicalizer(object).Visit(object, ""); }

}  // namespace try_
