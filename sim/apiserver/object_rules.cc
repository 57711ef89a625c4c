#include "sim/apiserver/object_rules.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/fields.h"
#include "lifecycle/api/meta.pb.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/patch.h"
#include "sim/apiserver/defaults.h"
#include "sim/apiserver/interner.h"
#include "sim/apiserver/path_copy.h"

namespace sim {
namespace {

namespace api = lifecycle::api;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;

std::unique_ptr<Message> Copy(const Message& message) {
  std::unique_ptr<Message> copy(message.New());
  copy->CopyFrom(message);
  return copy;
}

const FieldDescriptor* StatusField(const Message& message) {
  return message.GetDescriptor()->FindFieldByName("status");
}

// Copies the status of `from`, or its absence, to `to`.
void TakeStatus(const Message& from, Message* to) {
  const FieldDescriptor* status = StatusField(from);
  if (status == nullptr) return;
  to->GetReflection()->ClearField(to, status);
  if (!from.GetReflection()->HasField(from, status)) return;
  to->GetReflection()
      ->MutableMessage(to, status)
      ->CopyFrom(from.GetReflection()->GetMessage(from, status));
}

// Whether clients cannot change this metadata field after creation.
bool IsServerField(absl::string_view name) {
  return name == "name" || name == "namespace" || name == "uid" || name == "resource_version" ||
         name == "generation" || name == "creation_timestamp_ms" ||
         name == "deletion_timestamp_ms" || name == "deletion_grace_period_seconds";
}

void TakeServerMetadata(const api::ObjectMeta& from, api::ObjectMeta* to) {
  to->set_name(from.name());
  to->set_namespace_(from.namespace_());
  to->set_uid(from.uid());
  to->clear_resource_version();
  to->set_generation(from.generation());
  to->set_creation_timestamp_ms(from.creation_timestamp_ms());
  to->set_deletion_timestamp_ms(from.deletion_timestamp_ms());
  to->clear_deletion_grace_period_seconds();
  if (from.has_deletion_grace_period_seconds()) {
    to->set_deletion_grace_period_seconds(from.deletion_grace_period_seconds());
  }
}

bool ClientMayPatch(const api::FieldPath& path, bool to_status, bool has_status) {
  const std::string& root = path.fields.front()->name();
  if (to_status) return root == "status";
  if (root == "status") return !has_status;
  if (root != "metadata") return true;
  return path.fields.size() > 1 && !IsServerField(path.fields[1]->name());
}

// Applies the defaults, and increments the generation if the spec changed.
void PrepareUpdate(const Message& base, Message* next) {
  const api::Kind kind = *api::KindOfMessage(base);
  SetDefaults(kind, next);
  if (!HasGeneration(kind) || SameSpec(base, *next)) return;
  api::MutableMetaOf(next)->set_generation(api::MetaOf(base).generation() + 1);
}

void SetLabelIfAbsent(const std::string& key, const std::string& value,
                      google::protobuf::Map<std::string, std::string>* labels) {
  labels->insert({key, value});
}

// Generates the Job's selector and the matching Pod template labels.
void GenerateSelector(const std::string& uid, api::Job* job) {
  if (job->spec().manual_selector()) return;
  auto* labels = job->mutable_spec()->mutable_template_()->mutable_metadata()->mutable_labels();
  SetLabelIfAbsent(api::label::kLegacyJobName, job->metadata().name(), labels);
  SetLabelIfAbsent(api::label::kJobName, job->metadata().name(), labels);
  SetLabelIfAbsent(api::label::kLegacyControllerUid, uid, labels);
  SetLabelIfAbsent(api::label::kControllerUid, uid, labels);
  SetLabelIfAbsent(api::label::kControllerUid, uid,
                   job->mutable_spec()->mutable_selector()->mutable_match_labels());
}

}  // namespace

api::MessagePtr CreatedObject(api::Kind kind, const Message& body, const std::string& uid,
                              int64_t now_ms) {
  std::unique_ptr<Message> object = Copy(body);
  if (api::HasStatusSubresource(kind)) {
    object->GetReflection()->ClearField(object.get(), StatusField(*object));
  }
  api::ObjectMeta* meta = api::MutableMetaOf(object.get());
  api::ObjectMeta server;
  server.set_name(meta->name());
  server.set_namespace_(meta->namespace_());
  server.set_uid(uid);
  server.set_generation(HasGeneration(kind) ? 1 : 0);
  server.set_creation_timestamp_ms(now_ms);
  TakeServerMetadata(server, meta);
  if (kind == api::Kind::kJob) GenerateSelector(uid, static_cast<api::Job*>(object.get()));
  if (kind == api::Kind::kPod) {
    static_cast<api::Pod&>(*object).mutable_status()->set_phase(api::pod_phase::kPending);
  }
  SetDefaults(kind, object.get());
  return object;
}

api::MessagePtr UpdatedObject(const api::MessagePtr& base, const Message& body,
                              api::Subresource subresource) {
  if (subresource == api::Subresource::kStatus) {
    const std::shared_ptr<Message> next = PathCopy(base, {{{StatusField(*base)}, {}}});
    TakeStatus(body, next.get());
    return next;
  }
  std::unique_ptr<Message> next = Copy(body);
  if (api::HasStatusSubresource(*api::KindOfMessage(*base))) TakeStatus(*base, next.get());
  TakeServerMetadata(api::MetaOf(*base), api::MutableMetaOf(next.get()));
  PrepareUpdate(*base, next.get());
  return next;
}

api::MessagePtr PatchedObject(const api::MessagePtr& base, const api::Request& request) {
  const bool to_status = request.subresource == api::Subresource::kStatus;
  const bool has_status = api::HasStatusSubresource(*api::KindOfMessage(*base));
  std::vector<api::FieldPath> paths;
  for (const api::FieldPath& path : request.changed) {
    if (ClientMayPatch(path, to_status, has_status)) paths.push_back(path);
  }
  // The defaults may change any part.
  const std::shared_ptr<Message> next = to_status ? PathCopy(base, paths) : Copy(*base);
  api::ApplyPatch(paths, *request.body, next.get());
  if (!to_status) PrepareUpdate(*base, next.get());
  return next;
}

api::MessagePtr MarkedForDeletion(const Message& base, int64_t now_ms, int64_t grace_seconds) {
  std::unique_ptr<Message> next = Copy(base);
  api::ObjectMeta* meta = api::MutableMetaOf(next.get());
  const bool is_new = meta->deletion_timestamp_ms() == 0;
  meta->set_deletion_timestamp_ms(now_ms + grace_seconds * 1000);
  meta->set_deletion_grace_period_seconds(grace_seconds);
  if (is_new && meta->generation() > 0) meta->set_generation(meta->generation() + 1);
  return next;
}

bool SameSpec(const Message& a, const Message& b) {
  const Reflection* reflection = a.GetReflection();
  for (const api::Field& field : api::FieldsOf(a.GetDescriptor())) {
    const std::string& name = field.descriptor->name();
    if (name == "metadata" || name == "status") continue;
    const bool present = api::IsPresent(a, field);
    if (present != api::IsPresent(b, field)) return false;
    if (!present) continue;
    if (field.shape != api::Shape::kMessage) {
      // A built-in kind without a spec, such as a ConfigMap: compared whole.
      api::FieldPath path;
      path.fields = {field.descriptor};
      std::unique_ptr<Message> only_a(a.New()), only_b(b.New());
      api::ApplyPatch({path}, a, only_a.get());
      api::ApplyPatch({path}, b, only_b.get());
      if (!api::Equal(*only_a, *only_b)) return false;
    } else if (!api::Equal(reflection->GetMessage(a, field.descriptor),
                           reflection->GetMessage(b, field.descriptor))) {
      return false;
    }
  }
  return true;
}

bool HasFinished(const api::Job& job) {
  return std::any_of(job.status().conditions().begin(), job.status().conditions().end(),
                     [](const api::JobCondition& condition) {
                       return condition.status() == api::condition_status::kTrue &&
                              (condition.type() == api::condition::kJobComplete ||
                               condition.type() == api::condition::kJobFailed);
                     });
}

bool IsReadyToGo(const Message& object) {
  const api::ObjectMeta& meta = api::MetaOf(object);
  return meta.deletion_timestamp_ms() != 0 && meta.finalizers().empty() &&
         meta.deletion_grace_period_seconds() == 0;
}

}  // namespace sim
