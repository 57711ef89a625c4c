#include "operator/kube/credentials.h"

#include <yaml-cpp/yaml.h>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "base/files.h"
#include "base/status_macros.h"

namespace ptah::kube {
namespace {

std::string Setting(const YAML::Node& section, const std::string& name) {
  const YAML::Node value = section[name];
  return value && !value.IsNull() ? value.as<std::string>() : "";
}

// `type` is "context", "cluster" or "user".
absl::StatusOr<YAML::Node> Section(const YAML::Node& root, const std::string& type,
                                   const std::string& name) {
  for (const YAML::Node& entry : root[type + "s"]) {
    if (Setting(entry, "name") == name && entry[type]) return entry[type];
  }
  return absl::InvalidArgumentError(absl::StrCat("there is no ", type, " named \"", name, "\""));
}

// Paths in a kubeconfig are relative to its directory.
std::string PathSetting(const YAML::Node& section, const std::string& name,
                        const std::string& kubeconfig) {
  const std::string path = Setting(section, name);
  if (path.empty() || path[0] == '/') return path;
  return kubeconfig.substr(0, kubeconfig.rfind('/') + 1) + path;
}

absl::StatusOr<std::string> PemSetting(const YAML::Node& section, const std::string& name,
                                       const std::string& kubeconfig, std::string& file) {
  std::string pem;
  if (!absl::Base64Unescape(Setting(section, name + "-data"), &pem)) {
    return absl::InvalidArgumentError(name + "-data is not base64");
  }
  if (pem.empty()) file = PathSetting(section, name, kubeconfig);
  if (file.empty()) return pem;
  return base::ReadFile(file);
}

// Ignoring one of these settings would change the client's identity or the server's verification.
absl::Status RejectUnsupported(const YAML::Node& section) {
  for (const std::string name :
       {"exec", "auth-provider", "username", "as", "tls-server-name", "insecure-skip-tls-verify"}) {
    const YAML::Node value = section[name];
    if (!value || value.IsNull() || value.Scalar() == "false") continue;
    return absl::InvalidArgumentError(absl::StrCat(
        "\"", name,
        "\" is not supported; use a certificate authority and a token or client certificate"));
  }
  return absl::OkStatus();
}

absl::StatusOr<Credentials> CurrentCredentials(const YAML::Node& root, const std::string& path) {
  const std::string current = root.IsMap() ? Setting(root, "current-context") : "";
  if (current.empty()) return absl::InvalidArgumentError("current-context is not set");
  ASSIGN_OR_RETURN(const YAML::Node context, Section(root, "context", current));
  ASSIGN_OR_RETURN(const YAML::Node cluster, Section(root, "cluster", Setting(context, "cluster")));
  RETURN_IF_ERROR(RejectUnsupported(cluster));
  Credentials result;
  result.server = std::string(absl::StripSuffix(Setting(cluster, "server"), "/"));
  if (!absl::StartsWith(result.server, "https://") && !absl::StartsWith(result.server, "http://")) {
    return absl::InvalidArgumentError("the cluster's server must be an https:// or http:// URL");
  }
  result.proxy_url = Setting(cluster, "proxy-url");
  ASSIGN_OR_RETURN(result.authority_pem,
                   PemSetting(cluster, "certificate-authority", path, result.authority_file));
  if (Setting(context, "user").empty()) return result;

  ASSIGN_OR_RETURN(const YAML::Node user, Section(root, "user", Setting(context, "user")));
  RETURN_IF_ERROR(RejectUnsupported(user));
  ASSIGN_OR_RETURN(result.certificate_pem,
                   PemSetting(user, "client-certificate", path, result.certificate_file));
  ASSIGN_OR_RETURN(result.key_pem, PemSetting(user, "client-key", path, result.key_file));
  result.token = Setting(user, "token");
  result.token_file = PathSetting(user, "tokenFile", path);
  return result;
}

}  // namespace

absl::StatusOr<Credentials> Reread(Credentials credentials) {
  for (const auto& [file, value] :
       {std::pair(&credentials.authority_file, &credentials.authority_pem),
        std::pair(&credentials.certificate_file, &credentials.certificate_pem),
        std::pair(&credentials.key_file, &credentials.key_pem),
        std::pair(&credentials.token_file, &credentials.token)}) {
    if (file->empty()) continue;
    ASSIGN_OR_RETURN(*value, base::ReadFile(*file));
  }
  return credentials;
}

absl::StatusOr<Credentials> LoadKubeconfig(const std::string& path) {
  const absl::StatusOr<std::string> text = base::ReadFile(path);
  if (!text.ok())
    return absl::InvalidArgumentError(absl::StrCat("kubeconfig ", text.status().message()));
  absl::StatusOr<Credentials> loaded;
  try {  // yaml-cpp reports errors as exceptions. NOLINT(exceptions)
    loaded = CurrentCredentials(YAML::Load(*text), path);
  } catch (const YAML::Exception& error) {  // NOLINT(exceptions)
    loaded = absl::InvalidArgumentError(error.what());
  }
  if (loaded.ok()) return loaded;
  return absl::InvalidArgumentError(
      absl::StrCat("kubeconfig ", path, ": ", loaded.status().message()));
}

absl::StatusOr<Credentials> LoadInCluster(const InCluster& pod) {
  Credentials result;
  const bool is_ipv6 = absl::StrContains(pod.host, ':');
  result.server =
      absl::StrCat("https://", is_ipv6 ? "[" + pod.host + "]" : pod.host, ":", pod.port);
  result.token_file = pod.directory + "/token";
  result.authority_file = pod.directory + "/ca.crt";
  ASSIGN_OR_RETURN(result.authority_pem, base::ReadFile(result.authority_file));
  return result;
}

}  // namespace ptah::kube
