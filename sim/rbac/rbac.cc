#include "sim/rbac/rbac.h"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "sim/rbac/manifest.h"
#include "sim/rbac/upload_manifest.h"

namespace sim {
namespace {

std::string TextOf(const YAML::Node& node) { return node ? node.as<std::string>() : ""; }

std::vector<std::string> ListOf(const YAML::Node& node) {
  return node ? node.as<std::vector<std::string>>() : std::vector<std::string>();
}

bool IsRoleOf(const YAML::Node& binding, const YAML::Node& role) {
  const std::string kind = TextOf(role["kind"]);
  if (kind != TextOf(binding["roleRef"]["kind"])) return false;
  if (TextOf(role["metadata"]["name"]) != TextOf(binding["roleRef"]["name"])) return false;
  return kind == "ClusterRole" ||
         TextOf(role["metadata"]["namespace"]) == TextOf(binding["metadata"]["namespace"]);
}

absl::StatusOr<std::string> UserOf(const YAML::Node& subject) {
  const std::string kind = TextOf(subject["kind"]);
  const std::string name = TextOf(subject["name"]);
  if (kind == "User") return name;
  if (kind == "ServiceAccount")
    return absl::StrCat("system:serviceaccount:", TextOf(subject["namespace"]), ":", name);
  return absl::InvalidArgumentError(
      absl::StrCat("the subject ", name, " is a ", kind, "; expected a User or a ServiceAccount"));
}

absl::Status AddGrants(const YAML::Node& binding, const std::vector<YAML::Node>& documents,
                       std::vector<Rbac::Grant>& grants) {
  const auto role =
      std::ranges::find_if(documents, [&](const auto& one) { return IsRoleOf(binding, one); });
  if (role == documents.end())
    return absl::InvalidArgumentError("no role is named " + TextOf(binding["roleRef"]["name"]));
  const bool is_namespaced = TextOf(binding["kind"]) == "RoleBinding";
  const std::string space = is_namespaced ? binding["metadata"]["namespace"].as<std::string>() : "";
  for (const auto& subject : binding["subjects"]) {
    const absl::StatusOr<std::string> user = UserOf(subject);
    if (!user.ok()) return user.status();
    for (const auto& rule : (*role)["rules"]) {
      grants.push_back({.user = *user,
                        .space = space,
                        .verbs = ListOf(rule["verbs"]),
                        .groups = ListOf(rule["apiGroups"]),
                        .resources = ListOf(rule["resources"]),
                        .names = ListOf(rule["resourceNames"])});
    }
  }
  return absl::OkStatus();
}

bool Matches(const std::vector<std::string>& patterns, absl::string_view value) {
  return std::ranges::any_of(
      patterns, [&](absl::string_view pattern) { return pattern == value || pattern == "*"; });
}

// "*/status" stands for that subresource of every resource.
bool MatchesResource(const std::vector<std::string>& patterns, absl::string_view resource) {
  const size_t slash = resource.find('/');
  return Matches(patterns, resource) ||
         (slash != absl::string_view::npos &&
          std::ranges::any_of(patterns, [&](absl::string_view pattern) {
            return pattern.substr(0, 1) == "*" && pattern.substr(1) == resource.substr(slash);
          }));
}

}  // namespace

absl::StatusOr<Rbac> Rbac::Parse(const std::string& manifest) {
  Rbac rbac;
  try {  // yaml-cpp reports errors as exceptions. NOLINT(exceptions)
    const std::vector<YAML::Node> documents = YAML::LoadAll(manifest);
    for (const YAML::Node& document : documents) {
      const std::string kind = TextOf(document["kind"]);
      if (kind != "RoleBinding" && kind != "ClusterRoleBinding") continue;
      if (absl::Status added = AddGrants(document, documents, rbac.grants_); !added.ok())
        return added;
    }
  } catch (const YAML::Exception& error) {  // NOLINT(exceptions)
    return absl::InvalidArgumentError(error.what());
  }
  return rbac;
}

bool Rbac::Allows(const Access& access) const {
  return std::ranges::any_of(grants_, [&](const Grant& grant) {
    return MatchesResource(grant.resources, access.resource) && Matches(grant.verbs, access.verb) &&
           Matches(grant.groups, access.group) && grant.user == access.user &&
           (grant.space.empty() || grant.space == access.space) &&
           (grant.names.empty() || std::ranges::count(grant.names, access.name) > 0);
  });
}

const Rbac& ShippedRbac(const lifecycle::api::Configuration& configuration) {
  const auto parse = [](const std::string& manifest, absl::string_view file) {
    const absl::StatusOr<Rbac> parsed = Rbac::Parse(manifest);
    STOPGAP_CHECK(parsed.ok(), absl::StrCat(file, ": ", parsed.status().message()));
    return new Rbac(*parsed);
  };
  static const Rbac& usual = *parse(kRbacManifest, "operator/config/rbac/rbac.yaml");
  if (!configuration.uploads_results) return usual;
  static const Rbac& joined = *parse(absl::StrCat(kRbacManifest, "---\n", kUploadManifest),
                                     "operator/config/upload/rbac.yaml");
  return joined;
}

}  // namespace sim
