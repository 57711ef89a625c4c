#include "sim/users/field_mutations.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "lifecycle/api/fields.h"
#include "lifecycle/api/meta.pb.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/plan_content.h"
#include "lifecycle/api/schema.pb.h"
#include "sim/apiserver/message_walk.h"
#include "sim/apiserver/object_rules.h"
#include "sim/users/act_handler.h"
#include "sim/users/edits.h"
#include "sim/users/external_edits.h"

namespace sim {
namespace {

namespace api = lifecycle::api;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;
using To = FieldMutation::To;

ActKey PutBackActOf(int32_t mutation, const api::Key& key) {
  return {.act = Act::kPutBack, .target = key.name, .mutation = mutation};
}

bool IsFailedOrBlocked(const Entry& entry) {
  const std::string* phase = nullptr;
  if (entry.object->key.kind == api::Kind::kPtahSchema) {
    phase = &entry.object->As<api::PtahSchema>().status().phase();
  } else if (entry.object->key.kind == api::Kind::kPtahMigration) {
    phase = &entry.object->As<api::PtahMigration>().status().phase();
  }
  return phase != nullptr && (*phase == api::phase::kFailed || *phase == api::phase::kBlocked);
}

// Enum-like string fields, each with two valid values.
constexpr struct {
  const char* field;
  const char* one;
  const char* other;
} kEnumFields[] = {{"apply", api::apply_policy::kAlways, api::apply_policy::kNever},
                   {"sharing", api::sharing::kExclusive, api::sharing::kShared},
                   {"engine", "postgresql", "mysql"}};

// The ranges that the CRDs allow, in seconds (operator/crdgen/additions.yaml).
constexpr struct {
  const char* field;
  int64_t min;
  int64_t max;
} kRanges[] = {{"lifecycle.api.ExecutionSpec.active_deadline_seconds", 30, 86'400},
               {"lifecycle.api.PtahSchemaSpec.interval_seconds", 10, 86'400},
               {"lifecycle.api.PtahMigrationSpec.interval_seconds", 10, 86'400},
               {"lifecycle.api.MigrationPolicy.lock_timeout_seconds", 1, 3'600}};

// Returns the value nearest to `value` that an API server accepts for `field`.
int64_t WithinRange(const FieldDescriptor* field, int64_t value) {
  for (const auto& range : kRanges) {
    if (field->full_name() == range.field) return std::clamp(value, range.min, range.max);
  }
  return value;
}

// Returns a different string of the same format, so that digests and names stay valid.
std::string AnotherText(const std::string& field, const std::string& text) {
  for (const auto& values : kEnumFields) {
    if (field == values.field) return text == values.one ? values.other : values.one;
  }
  if (text.empty()) return "something";
  std::string another = text;
  char& last = another.back();
  if (last == '9' || last == 'f' || last == 'z' || last == 'Z') {
    last = last == '9' ? '0' : last == 'Z' ? 'A' : 'a';
  } else if (absl::ascii_isalnum(static_cast<unsigned char>(last))) {
    ++last;
  } else {
    another += 'x';
  }
  return another;
}

// Whether the field is server-owned metadata or part of the object's identity.
bool IsServerMetadata(const FieldDescriptor* field) {
  if (field->containing_type() != api::ObjectMeta::descriptor()) return false;
  const std::string& name = field->name();
  return name != "labels" && name != "annotations" && name != "finalizers" &&
         name != "owner_references";
}

int64_t IntegerOf(const Message& message, const FieldDescriptor* field) {
  const Reflection* reflection = message.GetReflection();
  return field->cpp_type() == FieldDescriptor::CPPTYPE_INT32 ? reflection->GetInt32(message, field)
                                                             : reflection->GetInt64(message, field);
}

void SetInteger(const FieldDescriptor* field, int64_t value, Message* message) {
  const Reflection* reflection = message->GetReflection();
  if (field->cpp_type() == FieldDescriptor::CPPTYPE_INT32) {
    return reflection->SetInt32(message, field, static_cast<int32_t>(value));
  }
  reflection->SetInt64(message, field, value);
}

bool IsInteger(const FieldDescriptor* field) {
  return field->cpp_type() == FieldDescriptor::CPPTYPE_INT32 ||
         field->cpp_type() == FieldDescriptor::CPPTYPE_INT64;
}

void ChangeScalar(const FieldDescriptor* field, To to, Message* message) {
  const Reflection* reflection = message->GetReflection();
  if (field->cpp_type() == FieldDescriptor::CPPTYPE_BOOL) {
    return reflection->SetBool(message, field, !reflection->GetBool(*message, field));
  }
  if (IsInteger(field)) {
    const int64_t value = IntegerOf(*message, field);
    const int64_t changed = to == To::kLess ? value / 2 : std::max<int64_t>(1, value * 2);
    return SetInteger(field, WithinRange(field, changed), message);
  }
  if (field->cpp_type() != FieldDescriptor::CPPTYPE_STRING) return;
  reflection->SetString(message, field,
                        AnotherText(field->name(), reflection->GetString(*message, field)));
}

void ChangeList(const FieldDescriptor* field, To to, Message* message) {
  const Reflection* reflection = message->GetReflection();
  if (to == To::kLess) return reflection->RemoveLast(message, field);
  if (field->cpp_type() == FieldDescriptor::CPPTYPE_STRING) {
    reflection->AddString(message, field, kNote);
  }
}

void ChangeField(const api::Field& field, const std::optional<std::string>& key, To to,
                 Message* message) {
  switch (field.shape) {
    case api::Shape::kScalar:
      return ChangeScalar(field.descriptor, to, message);
    case api::Shape::kRepeated:
      return ChangeList(field.descriptor, to, message);
    case api::Shape::kMap: {
      const std::string* value = api::FindEntry(*message, field, *key);
      const std::string next = AnotherText("", value == nullptr ? "" : *value);
      return api::SetEntry(message, field, *key, &next);
    }
    case api::Shape::kMessage:
      return;  // Its fields are changed one by one.
  }
}

// Collects the changes of one object.
class Lister {
 public:
  explicit Lister(api::Kind kind) : kind_(kind) {}

  void List(const Message& message) {
    for (const api::Field& field : api::FieldsOf(message.GetDescriptor())) {
      const bool is_status = path_.fields.empty() && field.descriptor->name() == "status";
      if ((is_status && api::HasStatusSubresource(kind_)) || IsServerMetadata(field.descriptor))
        continue;
      path_.fields.push_back(field.descriptor);
      ListField(message, field);
      path_.fields.pop_back();
    }
  }

  std::vector<FieldMutation> Take() { return std::move(mutations_); }

 private:
  void ListField(const Message& message, const api::Field& field) {
    const bool present = api::IsPresent(message, field);
    if (field.shape == api::Shape::kMap) return ListMap(message, field);
    if (present) Add(To::kGone);
    if (field.shape == api::Shape::kMessage) {
      if (present) List(message.GetReflection()->GetMessage(message, field.descriptor));
      return;
    }
    if (field.shape == api::Shape::kRepeated) {
      if (message.GetReflection()->FieldSize(message, field.descriptor) > 1) Add(To::kLess);
      if (field.descriptor->cpp_type() == FieldDescriptor::CPPTYPE_STRING) Add(To::kAnother);
      return;
    }
    Add(To::kAnother);
    if (IsInteger(field.descriptor) && IntegerOf(message, field.descriptor) > 1) Add(To::kLess);
  }

  void ListMap(const Message& message, const api::Field& field) {
    for (const api::MapEntry& entry : api::SortedEntries(message, field)) {
      path_.map_key = *entry.key;
      Add(To::kGone);
      Add(To::kAnother);
    }
    path_.map_key = kNote;
    if (api::FindEntry(message, field, kNote) == nullptr) Add(To::kAnother);
    path_.map_key.reset();
  }

  void Add(To to) { mutations_.push_back({.kind = kind_, .path = path_, .to = to}); }

  const api::Kind kind_;
  api::FieldPath path_;
  std::vector<FieldMutation> mutations_;
};

bool ParentsExist(const Message& object, const api::FieldPath& path) {
  const Message* at = &object;
  for (size_t i = 0; i + 1 < path.fields.size(); ++i) {
    if (!at->GetReflection()->HasField(*at, path.fields[i])) return false;
    at = &at->GetReflection()->GetMessage(*at, path.fields[i]);
  }
  return true;
}

const char* ChangeName(To to) {
  switch (to) {
    case To::kGone:
      return "gone";
    case To::kAnother:
      return "another";
    case To::kLess:
      return "less";
    case To::kEarlier:
      return "as earlier";
  }
  return "";
}

// Returns the target of a PtahSchema or PtahMigration, and an empty one for any other object.
const api::TargetSpec& TargetIn(const Message& object) {
  const std::optional<api::Kind> kind = api::KindOfMessage(object);
  if (kind == api::Kind::kPtahSchema)
    return static_cast<const api::PtahSchema&>(object).spec().target();
  if (kind == api::Kind::kPtahMigration)
    return static_cast<const api::PtahMigration&>(object).spec().target();
  return api::TargetSpec::default_instance();
}

// The CRDs reject such a resource (operator/crdgen/additions.yaml).
bool NamesTwoRealms(const Message& object) {
  const api::TargetSpec& target = TargetIn(object);
  return target.has_realm_ref() && !target.coordination_key().empty();
}

// Whether the edit lets a resource work under another Lease. An unsupported engine, or another name
// or engine of a PtahRealm, only blocks the resource.
bool EntersAnotherRealm(const StoredObject& before, const Message& after) {
  const api::TargetSpec& was = TargetIn(*before.message);
  const api::TargetSpec& is = TargetIn(after);
  if (!is.realm_ref().name().empty()) return false;
  if (was.coordination_key() != is.coordination_key()) return true;
  const std::string& space = before.key.namespace_;
  return !api::DialectOfEngine(is.engine()).empty() && RealmOf(space, is) != RealmOf(space, was);
}

// A mutation that changes an object.
struct Alteration {
  int32_t mutation = 0;  // Its index.
  bool enters_another_realm = false;
  std::string label;
};

std::shared_ptr<const std::vector<Alteration>> AlterationsOf(
    Handle object, const std::vector<FieldMutation>& mutations) {
  auto found = std::make_shared<std::vector<Alteration>>();
  for (size_t at = 0; at < mutations.size(); ++at) {
    if (mutations[at].kind != object->key.kind) continue;
    const std::shared_ptr<Message> altered = Altered(*object->message, mutations[at]);
    if (altered == nullptr) continue;
    found->push_back(
        {static_cast<int32_t>(at), EntersAnotherRealm(*object, *altered),
         absl::StrCat("alter ", api::ShortName(object->key), " ", Describe(mutations[at]))});
  }
  return found;
}

}  // namespace

void AddToKey(const FieldMutation& mutation, base::Hasher& key) {
  const auto& [kind, path, to, before] = mutation;
  AddToKey(kind, key);
  AddToKey(to, key);
  key.Int(path.fields.size());
  for (const FieldDescriptor* field : path.fields) AddToKey(field->number(), key);
  key.Bool(path.map_key.has_value());
  if (path.map_key) key.Text(*path.map_key);
  if (to == To::kEarlier) AbsorbPatch({path}, *before, key);
}

std::vector<FieldMutation> FieldMutationsOf(const api::Key& key, const Message& object) {
  Lister lister(key.kind);
  lister.List(object);
  return lister.Take();
}

std::shared_ptr<Message> Altered(const Message& object, const FieldMutation& mutation) {
  const api::FieldPath& path = mutation.path;
  if (!ParentsExist(object, path)) return nullptr;
  std::shared_ptr<Message> next(object.New());
  next->CopyFrom(object);
  if (mutation.to == To::kGone || mutation.to == To::kEarlier) {
    const std::unique_ptr<Message> nothing(object.New());
    api::ApplyPatch({path}, mutation.to == To::kGone ? *nothing : *mutation.before, next.get());
  } else {
    Message* at = next.get();
    for (size_t i = 0; i + 1 < path.fields.size(); ++i) {
      at = at->GetReflection()->MutableMessage(at, path.fields[i]);
    }
    const api::Field& field = api::FieldOf(path.fields.back());
    const bool shorter = mutation.to == To::kLess && field.shape == api::Shape::kRepeated;
    if (shorter && at->GetReflection()->FieldSize(*at, field.descriptor) == 0) return nullptr;
    ChangeField(field, path.map_key, mutation.to, at);
  }
  return api::Equal(object, *next) || NamesTwoRealms(*next) ? nullptr : next;
}

std::string Describe(const FieldMutation& mutation) {
  return absl::StrCat(mutation.path.ToString(), ": ", ChangeName(mutation.to));
}

bool Alter(const ApiServer& server, World& world, const api::Key& key,
           const FieldMutation& mutation) {
  const Entry entry = *world.Find(key);
  std::shared_ptr<Message> next = Altered(*entry.object->message, mutation);
  if (next == nullptr) return false;
  const World before = world;
  if (key.kind == api::Kind::kJob || key.kind == api::Kind::kPod)
    MarkOperationDisturbed(world, key);
  NoteEdit(world, entry, *next);
  if (Update(server, world, kPersonUser, std::move(next), api::Subresource::kMain).status.ok()) {
    const Entry* after = world.Find(key);
    if (after == nullptr || after->object != entry.object) return true;
  }
  world = before;
  return false;
}

// Only spec changes are reverted. The manager must recover from all others by itself.
void OfferPutBack(const World& world, const Entry& entry,
                  const std::vector<FieldMutation>& mutations, std::vector<WorldStep>& steps) {
  const api::Key& key = entry.object->key;
  if (!IsFailedOrBlocked(entry)) return;
  for (size_t at = 0; at < mutations.size(); ++at) {
    const auto index = static_cast<int32_t>(at);
    if (world.person.Left(PutBackActOf(index, key)) == 0) continue;
    OfferStep(steps, {.action = UserStep{.act = Act::kPutBack, .mutation = index}, .target = key},
              absl::StrCat("put back ", api::ShortName(key), " ", mutations[at].path.ToString()));
  }
}

void OfferFieldMutations(const std::vector<FieldMutation>& mutations, const World& world,
                         std::vector<WorldStep>& steps) {
  if (mutations.empty()) return;
  for (const Entry& entry : world.objects) {
    const api::Key& key = entry.object->key;
    OfferPutBack(world, entry, mutations, steps);
    if (world.person.Left(Act::kAlter, key) == 0) continue;
    const auto offers = entry.object->memo->Call<AlterationsOf>(entry.object, mutations);
    for (const Alteration& offer : *offers) {
      if (offer.enters_another_realm && !MayLeaveTheRealm(world, key)) continue;
      OfferStep(steps,
                {.action = UserStep{.act = Act::kAlter, .mutation = offer.mutation},
                 .target = key,
                 .cost = 1},
                offer.label);
    }
  }
}

bool TakeFieldMutation(const ActorContext& context, const std::vector<FieldMutation>& mutations,
                       World& world, const WorldStep& step) {
  const int32_t index = step.As<UserStep>().mutation;
  FieldMutation mutation = mutations[index];
  const ActKey put_back = PutBackActOf(index, step.target);
  if (step.Is(Act::kPutBack)) {
    mutation.to = To::kEarlier;
    world.person.Edit(put_back) = 0;
    Alter(context.server, world, step.target, mutation);
    return false;  // The budget is already updated.
  }
  if (!Alter(context.server, world, step.target, mutation)) return false;
  if (mutation.path.RootName() == "spec" && mutation.before != nullptr) {
    world.person.Edit(put_back) = 1;
  }
  return true;
}

}  // namespace sim
