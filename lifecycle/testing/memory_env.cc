#include "lifecycle/testing/memory_env.h"

#include <google/protobuf/message.h>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "lifecycle/api/meta.pb.h"
#include "lifecycle/api/patch.h"

namespace lifecycle::testing {
namespace {

using google::protobuf::Message;

absl::Status NotFound(const api::Key& key) {
  return api::ToStatus({404, api::kNotFound, absl::StrCat(api::ShortName(key), " not found")});
}
absl::Status Conflict(const api::Key& key) {
  return api::ToStatus({409, api::kConflict, absl::StrCat(api::ShortName(key), " has changed")});
}

std::string WriteLabel(const api::Request& request) {
  const bool status = request.subresource == api::Subresource::kStatus;
  return absl::StrCat(api::VerbName(request.verb), " ", api::ShortName(request.key),
                      status ? " status" : "");
}

std::shared_ptr<Message> Copy(const Message& message) {
  std::shared_ptr<Message> copy(message.New());
  copy->CopyFrom(message);
  return copy;
}

}  // namespace

api::Response MemoryEnv::Execute(const api::Call& call) {
  api::Response response;
  if (const auto* read = std::get_if<api::ReadCall>(&call.body)) return HandleRead(*read);
  if (const auto* request = std::get_if<api::Request>(&call.body)) return Write(*request);
  if (const auto* log = std::get_if<api::LogCall>(&call.body)) return HandleLog(*log);
  if (const auto* list = std::get_if<api::ListCall>(&call.body)) {
    response.list = List(list->kind, list->namespace_);
  } else if (std::holds_alternative<api::WallClockCall>(call.body)) {
    response.time_ms = wall_ms;
  } else if (std::holds_alternative<api::MonotonicClockCall>(call.body)) {
    response.time_ms = monotonic_ms;
  } else if (std::holds_alternative<api::RandomCall>(call.body)) {
    response.bytes = std::string(16, '\0');
    response.bytes.back() = static_cast<char>(++last_random_);
  } else if (const auto* rule = std::get_if<api::JournalCall>(&call.body)) {
    journal_.emplace_back(rule->rule);
  } else if (const auto* event = std::get_if<api::EventCall>(&call.body)) {
    events_.push_back(event->reason);
  }
  return response;
}

api::AnyStored MemoryEnv::Read(const api::Key& key) const {
  const auto found = objects_.find(key);
  return found == objects_.end() ? api::AnyStored{} : found->second;
}

std::vector<api::AnyStored> MemoryEnv::List(api::Kind kind, const std::string& namespace_) const {
  std::vector<api::AnyStored> listed;
  for (const auto& [key, stored] : objects_) {
    const bool here = namespace_.empty() || key.namespace_ == namespace_;
    if (key.kind == kind && here) listed.push_back(stored);
  }
  return listed;
}

const Message& MemoryEnv::Find(const api::Key& key) const {
  const auto found = objects_.find(key);
  STOPGAP_CHECK(found != objects_.end(), "the requested object does not exist");
  return *found->second.object;
}

void MemoryEnv::Store(std::shared_ptr<Message> object) {
  api::ObjectMeta* meta = api::MutableMetaOf(object.get());
  if (meta->uid().empty()) meta->set_uid(absl::StrCat("uid-", ++last_uid_));
  const api::Key key = api::KeyOf(*object);
  objects_[key] = api::AnyStored{std::move(object), ++last_version_};
}

api::Response MemoryEnv::HandleRead(const api::ReadCall& call) const {
  api::Response response;
  if (const auto hook = refuse_read) response.status = hook(call.key);
  if (!response.status.ok()) return response;
  const auto found = objects_.find(call.key);
  if (found == objects_.end()) {
    response.status = NotFound(call.key);
  } else {
    response.stored = found->second;
  }
  return response;
}

api::Response MemoryEnv::HandleLog(const api::LogCall& call) const {
  api::Response response;
  const auto found = logs.find(call.pod);
  if (log_error) {
    response.status = *log_error;
  } else if (found == logs.end()) {
    response.status = api::ToStatus({404, api::kNotFound, "no log"});
  } else {
    response.bytes = found->second;
  }
  return response;
}

api::Response MemoryEnv::Write(const api::Request& request) {
  api::Response response;
  if (const auto hook = refuse) response.status = hook(request);
  if (response.status.ok()) response.status = Apply(request);
  if (!response.status.ok()) return response;
  writes_.push_back(WriteLabel(request));
  if (request.verb != api::Verb::kDelete) response.stored = objects_.at(request.key);
  if (const auto hook = after_write) hook(request);
  return response;
}

absl::Status MemoryEnv::Apply(const api::Request& request) {
  const auto found = objects_.find(request.key);
  if (request.verb == api::Verb::kCreate) {
    if (found != objects_.end()) {
      return api::ToStatus({409, api::kAlreadyExists, "the name is taken"});
    }
    std::shared_ptr<Message> created = Copy(*request.body);
    api::ObjectMeta* meta = api::MutableMetaOf(created.get());
    if (meta->uid().empty()) meta->set_uid(absl::StrCat("uid-", ++last_uid_));
    meta->set_creation_timestamp_ms(wall_ms);
    Store(std::move(created));
    return absl::OkStatus();
  }
  if (found == objects_.end()) return NotFound(request.key);
  if (request.version != 0 && request.version != found->second.version) {
    return Conflict(request.key);
  }
  if (request.verb == api::Verb::kDelete) {
    objects_.erase(found);
    return absl::OkStatus();
  }
  std::shared_ptr<Message> next;
  if (request.verb == api::Verb::kUpdate) {
    next = Copy(*request.body);
  } else {
    next = Copy(*found->second.object);
    api::ApplyPatch(request.changed, *request.body, next.get());
  }
  Store(std::move(next));
  return absl::OkStatus();
}

}  // namespace lifecycle::testing
