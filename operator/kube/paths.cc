#include "operator/kube/paths.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "operator/kube/http_client.h"

namespace ptah::kube {

std::string PluralOf(api::Kind kind) {
  const std::string singular = absl::AsciiStrToLower(api::KindName(kind));
  return singular + (singular.back() == 's' ? "es" : "s");
}

std::string CollectionPath(api::Kind kind, const std::string& namespace_) {
  const std::string version = api::ApiVersionOf(kind);
  const bool is_scoped = api::IsNamespaced(kind) && !namespace_.empty();
  return absl::StrCat(version == "v1" ? "/api/" : "/apis/", version,
                      is_scoped ? "/namespaces/" + UrlEscape(namespace_) : "", "/", PluralOf(kind));
}

std::string ObjectPath(const api::Key& key) {
  return absl::StrCat(CollectionPath(key.kind, key.namespace_), "/", UrlEscape(key.name));
}

std::string Describe(const api::Key& key) {
  return absl::StrCat(api::KindName(key.kind), " ", key.namespace_,
                      key.namespace_.empty() ? "" : "/", key.name);
}

}  // namespace ptah::kube
