#include "model/passes/permissions.h"

#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/status_macros.h"
#include "lifecycle/api/configuration.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/watched_kinds.h"
#include "sim/apiserver/api_errors.h"
#include "sim/rbac/rbac.h"

namespace model {
namespace {

namespace api = lifecycle::api;

// How RBAC names a kind or one of its subresources.
struct RbacName {
  std::string kind;  // For messages.
  std::string group;
  std::string resource;
};

const RbacName& RbacNameOf(api::Kind kind, api::Subresource part = api::Subresource::kMain) {
  static const auto& names = *new auto([] {
    std::vector<RbacName> all;
    for (const api::Kind one : api::kAllKinds) {
      const std::pair<std::string, std::string> parts =
          absl::StrSplit(sim::ResourceName(one), absl::MaxSplits('.', 1));
      all.push_back({api::KindName(one), parts.second, parts.first});
      all.push_back({api::KindName(one), parts.second, parts.first + "/status"});
    }
    return all;
  }());
  return names[(2 * static_cast<size_t>(kind)) + (part == api::Subresource::kStatus ? 1 : 0)];
}

absl::Status RequirePermission(const sim::Rbac& rbac, absl::string_view verb,
                               const RbacName& target, absl::string_view space,
                               absl::string_view name = {}) {
  static const auto& user = *new std::string(api::Configuration().user);
  if (rbac.Allows({user, verb, target.group, target.resource, space, name}))
    return absl::OkStatus();
  return api::ToStatus(
      {403, api::kForbidden,
       absl::StrCat("rbac.yaml does not allow \"", verb, "\" on ", target.kind, " (",
                    target.resource, ")", space.empty() ? "" : " in the namespace ", space)});
}

absl::Status RequireInformer(const sim::Rbac& rbac, api::Kind kind) {
  RETURN_IF_ERROR(RequirePermission(rbac, "list", RbacNameOf(kind), ""));
  return RequirePermission(rbac, "watch", RbacNameOf(kind), "");
}

}  // namespace

absl::Status Authorize(const api::CallBody& call, const api::Configuration& configuration) {
  const sim::Rbac& rbac = sim::ShippedRbac(configuration);
  if (const auto* read = std::get_if<api::ReadCall>(&call)) {
    const api::Key& key = read->key;
    if (read->freshness == api::Freshness::kCached) return RequireInformer(rbac, key.kind);
    return RequirePermission(rbac, "get", RbacNameOf(key.kind), key.namespace_, key.name);
  }
  if (const auto* list = std::get_if<api::ListCall>(&call)) {
    if (list->freshness == api::Freshness::kCached) return RequireInformer(rbac, list->kind);
    return RequirePermission(rbac, "list", RbacNameOf(list->kind), list->namespace_);
  }
  if (const auto* write = std::get_if<api::Request>(&call)) {
    const api::Key& key = write->key;
    return RequirePermission(rbac, VerbName(write->verb), RbacNameOf(key.kind, write->subresource),
                             key.namespace_,
                             write->verb == api::Verb::kCreate ? absl::string_view() : key.name);
  }
  if (const auto* log = std::get_if<api::LogCall>(&call))
    return RequirePermission(rbac, "get", {"Pod", "", "pods/log"}, log->namespace_, log->pod);
  if (const auto* event = std::get_if<api::EventCall>(&call))
    return RequirePermission(rbac, "create", {"Event", "", "events"}, event->about.namespace_);
  return absl::OkStatus();
}

absl::Status AuthorizeWatches(const sim::Rbac& rbac) {
  for (const api::WatchedKind& watched : api::kWatchedKinds)
    RETURN_IF_ERROR(RequireInformer(rbac, watched.kind));
  return absl::OkStatus();
}

api::AnyStored AuthorizedReader::Read(const api::Key& key) const {
  denial_.Update(Authorize(api::ReadCall{key}));
  return denial_.ok() ? reader_.Read(key) : api::AnyStored();
}

std::vector<api::AnyStored> AuthorizedReader::List(api::Kind kind,
                                                   const std::string& namespace_) const {
  denial_.Update(Authorize(api::ListCall{kind, namespace_}));
  return denial_.ok() ? reader_.List(kind, namespace_) : std::vector<api::AnyStored>();
}

}  // namespace model
