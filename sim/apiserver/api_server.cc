#include "sim/apiserver/api_server.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/meta.pb.h"
#include "sim/apiserver/api_errors.h"
#include "sim/apiserver/cluster_reader.h"
#include "sim/apiserver/object_rules.h"
#include "sim/apiserver/preconditions.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

api::AnyStored Stored(const Entry& entry) {
  return api::AnyStored{entry.object->message, entry.version};
}

api::Response ErrorResponse(absl::Status status) {
  api::Response response;
  response.status = std::move(status);
  return response;
}

}  // namespace

ApiServer::ApiServer(Interner& interner, std::vector<const api::Admission*> webhooks,
                     const StoreHooks& hooks, std::vector<LoggedWrite>* log)
    : interner_(interner), webhooks_(std::move(webhooks)), hooks_(hooks), log_(log) {}

// ---- Reads ----

api::Response ApiServer::Read(const Cluster& cluster, const api::ReadCall& call) const {
  const Entry* entry = cluster.Find(call.key);
  if (entry == nullptr) return ErrorResponse(NotFoundError(call.key));
  api::Response response;
  response.stored = Stored(*entry);
  return response;
}

api::Response ApiServer::List(const Cluster& cluster, const api::ListCall& call) const {
  api::Response response;
  response.list = ClusterReader(cluster).List(call.kind, call.namespace_);
  return response;
}

api::Response ApiServer::Log(const Cluster& cluster, const api::LogCall& call) const {
  const api::Key key{api::Kind::kPod, call.namespace_, call.pod};
  const Entry* entry = cluster.Find(key);
  if (entry == nullptr) return ErrorResponse(NotFoundError(key));
  const api::Pod& pod = entry->object->As<api::Pod>();
  const auto& containers = pod.spec().containers();
  if (std::none_of(containers.begin(), containers.end(), [&](const api::Container& container) {
        return container.name() == call.container;
      })) {
    return ErrorResponse(BadRequestError(
        absl::StrCat("container ", call.container, " is not valid for pod ", call.pod)));
  }
  const PodLog* log = cluster.logs.Get(pod.metadata().uid());
  if (log == nullptr) {
    return ErrorResponse(
        BadRequestError(absl::StrCat("container \"", call.container, "\" in pod \"", call.pod,
                                     "\" is waiting to start: ContainerCreating")));
  }
  if (log->lost) return ErrorResponse(NoSuchResourceError());
  if (log->unreadable) {
    return ErrorResponse(PlainServerError(absl::StrCat("Get \"https://", pod.spec().node_name(),
                                                       ":10250/containerLogs/", call.pod,
                                                       "\": dial tcp: i/o timeout")));
  }
  api::Response response;
  if (log->text != nullptr) response.bytes = *log->text;
  return response;
}

// ---- Storage ----

api::Response ApiServer::StoreCreate(Cluster& cluster, const Admitted& admitted) const {
  const api::Key& key = admitted.request.key;
  if (cluster.Find(key) != nullptr) return ErrorResponse(AlreadyExistsError(key));
  // The UID and creation time are assigned at storage, not at admission.
  const bool is_current =
      admitted.after != nullptr && admitted.after->created_ms == cluster.now_ms &&
      api::MetaOf(*admitted.after->message).uid() == NextUid(cluster, key, hooks_);
  const Handle object = is_current ? admitted.after : Created(cluster, admitted.request);
  const api::Version held =
      std::max(cluster.removed_version, hooks_.LargestHeldVersion(cluster, key));
  const Entry entry{object, held + 1};
  cluster.Put(entry);
  hooks_.Stored(cluster, nullptr, object);
  api::Response response;
  response.stored = Stored(entry);
  return response;
}

void ApiServer::Remove(Cluster& cluster, Handle object) const {
  cluster.removed_version = std::max(cluster.removed_version, cluster.Find(object->key)->version);
  cluster.Erase(object->key);
  hooks_.Stored(cluster, object, nullptr);
}

api::Response ApiServer::StoreChange(Cluster& cluster, const Admitted& admitted) const {
  Entry* entry = cluster.Find(admitted.request.key);
  const Handle before = admitted.before;
  const Handle after = admitted.after;
  api::Response response;
  if (after == before) {  // A no-op write creates no version or watch event.
    response.stored = Stored(*entry);
    return response;
  }
  if (after == nullptr) {
    response.stored = Stored(*entry);
    Remove(cluster, before);
    return response;
  }
  const Entry next{after, entry->version + 1};
  response.stored = Stored(next);
  *entry = next;
  if (IsReadyToGo(*after->message)) {
    Remove(cluster, after);
    return response;
  }
  if (admitted.request.subresource == api::Subresource::kMain) {
    hooks_.Written(cluster, before, after, admitted.request.sender);
  }
  hooks_.Stored(cluster, before, after);
  return response;
}

api::Response ApiServer::StoreAdmitted(Cluster& cluster, const Admitted& admitted) const {
  if (admitted.request.verb == api::Verb::kCreate) return StoreCreate(cluster, admitted);
  const Entry* entry = cluster.Find(admitted.request.key);
  const bool as_admitted = entry != nullptr && entry->object == admitted.before &&
                           CheckPreconditions(admitted.request, *entry).ok();
  if (as_admitted) return StoreChange(cluster, admitted);
  const bool reviewed = admitted.before == nullptr;
  absl::StatusOr<Admitted> again = AdmitChange(cluster, admitted.request, reviewed);
  if (!again.ok()) return ErrorResponse(again.status());
  return again->request.verb == api::Verb::kCreate ? StoreCreate(cluster, *again)
                                                   : StoreChange(cluster, *again);
}

api::Response ApiServer::Logged(const Cluster& cluster, const api::Request& request,
                                absl::FunctionRef<api::Response()> write) const {
  if (log_ == nullptr) return write();
  const Entry* entry = cluster.Find(request.key);
  const Handle before = entry == nullptr ? nullptr : entry->object;
  api::Response response = write();
  log_->push_back({request, before, response.status});
  return response;
}

api::Response ApiServer::Store(Cluster& cluster, const Admitted& admitted) const {
  return Logged(cluster, admitted.request, [&] { return StoreAdmitted(cluster, admitted); });
}

api::Response ApiServer::Write(Cluster& cluster, const api::Request& request) const {
  return Logged(cluster, request, [&] {
    const absl::StatusOr<Admitted> admitted = Admit(cluster, request);
    return admitted.ok() ? StoreAdmitted(cluster, *admitted) : ErrorResponse(admitted.status());
  });
}

}  // namespace sim
