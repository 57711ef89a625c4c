#include "lifecycle/api/patch.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/message.h>
#include <google/protobuf/wire_format_lite.h>

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "lifecycle/api/fields.h"

namespace lifecycle::api {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;
using google::protobuf::internal::WireFormatLite;
using google::protobuf::io::CodedInputStream;

// Returns whether `prefix` is `path` or an ancestor of it.
bool IsPrefix(absl::string_view prefix, absl::string_view path) {
  return absl::StartsWith(path, prefix) &&
         (path.size() == prefix.size() || path[prefix.size()] == '.' || path[prefix.size()] == '[');
}

// Serializes `message` deterministically. The bytes are stable only within one binary, which is
// enough for comparison. Anything persistent uses Encoder.
void WriteBytes(const Message& message, size_t size, std::string& bytes) {
  bytes.resize(size);
  google::protobuf::io::ArrayOutputStream array(bytes.data(), static_cast<int>(size));
  google::protobuf::io::CodedOutputStream out(&array);
  out.SetSerializationDeterministic(true);
  message.SerializeWithCachedSizes(&out);
}

// Compares serialized bytes, which is much faster than reflection.
bool SameMessage(const Message& a, const Message& b) {
  if (&a == &b) return true;
  const size_t size = a.ByteSizeLong();
  if (size != b.ByteSizeLong()) return false;
  // Reused between calls to avoid allocations.
  static thread_local std::string bytes_a, bytes_b;
  WriteBytes(a, size, bytes_a);
  WriteBytes(b, size, bytes_b);
  return bytes_a == bytes_b;
}

// Compares element `i` of both lists, or (i < 0) both single values.
bool SameElement(const Message& a, const Message& b, const Field& of, int i) {
  const FieldDescriptor* field = of.descriptor;
  const Reflection* reflection = a.GetReflection();
  std::string scratch_a, scratch_b;
#define STOPGAP_SAME(Type)                                                  \
  (i < 0                                                                    \
       ? reflection->Get##Type(a, field) == reflection->Get##Type(b, field) \
       : reflection->GetRepeated##Type(a, field, i) == reflection->GetRepeated##Type(b, field, i))
  switch (field->cpp_type()) {
    case FieldDescriptor::CPPTYPE_STRING:
      return i < 0 ? reflection->GetStringReference(a, field, &scratch_a) ==
                         reflection->GetStringReference(b, field, &scratch_b)
                   : reflection->GetRepeatedStringReference(a, field, i, &scratch_a) ==
                         reflection->GetRepeatedStringReference(b, field, i, &scratch_b);
    case FieldDescriptor::CPPTYPE_MESSAGE:
      return i < 0 ? SameMessage(reflection->GetMessage(a, field), reflection->GetMessage(b, field))
                   : SameMessage(reflection->GetRepeatedMessage(a, field, i),
                                 reflection->GetRepeatedMessage(b, field, i));
    case FieldDescriptor::CPPTYPE_INT32:
      return STOPGAP_SAME(Int32);
    case FieldDescriptor::CPPTYPE_INT64:
      return STOPGAP_SAME(Int64);
    case FieldDescriptor::CPPTYPE_UINT32:
      return STOPGAP_SAME(UInt32);
    case FieldDescriptor::CPPTYPE_UINT64:
      return STOPGAP_SAME(UInt64);
    case FieldDescriptor::CPPTYPE_BOOL:
      return STOPGAP_SAME(Bool);
    case FieldDescriptor::CPPTYPE_ENUM:
      return STOPGAP_SAME(EnumValue);
    default:
      STOPGAP_UNREACHABLE(field->full_name());
  }
#undef STOPGAP_SAME
}

bool SameMap(const Texts& a, const Texts& b) {
  if (a.size() != b.size()) return false;
  for (const auto& [key, value] : a) {
    const auto found = b.find(key);
    if (found == b.end() || found->second != value) return false;
  }
  return true;
}

bool SameList(const Message& a, const Message& b, const Field& field) {
  const int size = a.GetReflection()->FieldSize(a, field.descriptor);
  if (size != b.GetReflection()->FieldSize(b, field.descriptor)) return false;
  for (int i = 0; i < size; ++i) {
    if (!SameElement(a, b, field, i)) return false;
  }
  return true;
}

// Compares values only; the caller compares presence.
bool SameField(const Message& a, const Message& b, const Field& field) {
  switch (field.shape) {
    case Shape::kScalar:
    case Shape::kMessage:
      return SameElement(a, b, field, -1);
    case Shape::kRepeated:
      return SameList(a, b, field);
    case Shape::kMap:
      return SameMap(field.map(a), field.map(b));
  }
  STOPGAP_UNREACHABLE("no such shape");
}

// Splits a serialized message by field. Protobuf writes fields in number order, so the elements of
// a list or map are contiguous.
class FieldBytes {
 public:
  explicit FieldBytes(absl::string_view bytes) : bytes_(bytes), in_(StreamOf(bytes)) {
    tag_ = in_.ReadTag();
  }

  // Returns the bytes of field `number`, empty if absent. Call with increasing numbers.
  absl::string_view Take(int number) {
    const int from = at_;
    while (tag_ != 0 && WireFormatLite::GetTagFieldNumber(tag_) == number) {
      WireFormatLite::SkipField(&in_, tag_);
      at_ = in_.CurrentPosition();
      tag_ = in_.ReadTag();
    }
    return bytes_.substr(from, at_ - from);
  }

  // Strips the tag and length from a serialized message field.
  static absl::string_view Held(absl::string_view field) {
    CodedInputStream in = StreamOf(field);
    uint32_t size = 0;
    in.ReadTag();
    in.ReadVarint32(&size);
    return field.substr(in.CurrentPosition(), size);
  }

 private:
  static CodedInputStream StreamOf(absl::string_view bytes) {
    return CodedInputStream(reinterpret_cast<const uint8_t*>(bytes.data()),
                            static_cast<int>(bytes.size()));
  }

  const absl::string_view bytes_;
  CodedInputStream in_;
  uint32_t tag_ = 0;  // The next field's tag; 0 at the end.
  int at_ = 0;        // The next field's offset.
};

// Collects differing paths. Serializes each message once and recurses only where the bytes differ.
class Differ {
 public:
  void Compare(const Message& base, const Message& next) {
    for (const Field& field : FieldsOf(base.GetDescriptor())) {
      if (field.shape == Shape::kMessage) {
        CompareRoots(base, next, field);
      } else if (field.shape == Shape::kMap) {
        CompareMaps(base, next, field);
      } else if (IsPresent(base, field) != IsPresent(next, field) ||
                 !SameField(base, next, field)) {
        Add(field.descriptor, std::nullopt);
      }
    }
  }
  std::vector<FieldPath> Take() { return std::move(paths_); }

 private:
  // Expands an added top-level message into its fields; a removed one is a single path.
  void CompareRoots(const Message& base, const Message& next, const Field& field) {
    const bool after = IsPresent(next, field);
    if (!after && !IsPresent(base, field)) return;
    const size_t found = paths_.size();
    if (after) {
      const Reflection* reflection = base.GetReflection();
      const Message& of_base = reflection->GetMessage(base, field.descriptor);
      const Message& of_next = reflection->GetMessage(next, field.descriptor);
      if (&of_base == &of_next && IsPresent(base, field)) return;
      WriteBytes(of_base, of_base.ByteSizeLong(), base_bytes_);
      WriteBytes(of_next, of_next.ByteSizeLong(), next_bytes_);
      Descend(base, next, field, base_bytes_, next_bytes_);
    }
    // The message was removed, or added without fields.
    if (paths_.size() == found && after != IsPresent(base, field)) {
      Add(field.descriptor, std::nullopt);
    }
  }

  void Descend(const Message& base, const Message& next, const Field& field,
               absl::string_view base_bytes, absl::string_view next_bytes) {
    if (base_bytes == next_bytes) return;
    const Reflection* reflection = base.GetReflection();
    prefix_.push_back(field.descriptor);
    CompareFields(reflection->GetMessage(base, field.descriptor),
                  reflection->GetMessage(next, field.descriptor), *field.below, base_bytes,
                  next_bytes);
    prefix_.pop_back();
  }

  void CompareFields(const Message& base, const Message& next, const std::vector<Field>& fields,
                     absl::string_view base_bytes, absl::string_view next_bytes) {
    FieldBytes of_base(base_bytes), of_next(next_bytes);
    for (const Field& field : fields) {
      const absl::string_view before = of_base.Take(field.descriptor->number());
      const absl::string_view after = of_next.Take(field.descriptor->number());
      if (before == after) continue;
      if (field.shape == Shape::kMap) {
        CompareMaps(base, next, field);
      } else if (field.shape == Shape::kMessage && !before.empty() && !after.empty()) {
        Descend(base, next, field, FieldBytes::Held(before), FieldBytes::Held(after));
      } else {
        Add(field.descriptor, std::nullopt);
      }
    }
  }

  void CompareMaps(const Message& base, const Message& next, const Field& field) {
    if (SameMap(field.map(base), field.map(next))) return;
    const std::vector<MapEntry> of_base = SortedEntries(base, field);
    const std::vector<MapEntry> of_next = SortedEntries(next, field);
    auto b = of_base.begin();
    auto n = of_next.begin();
    while (b != of_base.end() || n != of_next.end()) {
      const int order = b == of_base.end() ? 1 : n == of_next.end() ? -1 : b->key->compare(*n->key);
      if (order != 0 || *b->value != *n->value) {
        Add(field.descriptor, order <= 0 ? *b->key : *n->key);
      }
      if (order <= 0) ++b;
      if (order >= 0) ++n;
    }
  }

  void Add(const FieldDescriptor* field, std::optional<std::string> map_key) {
    paths_.push_back(FieldPath{prefix_, std::move(map_key)});
    paths_.back().fields.push_back(field);
  }

  std::string base_bytes_, next_bytes_;         // The top-level messages being compared.
  std::vector<const FieldDescriptor*> prefix_;  // The path to the current nested message.
  std::vector<FieldPath> paths_;
};

void CopyScalar(const Message& from, const FieldDescriptor* field, Message* to) {
  const Reflection* reflection = from.GetReflection();
  std::string scratch;
  switch (field->cpp_type()) {
    case FieldDescriptor::CPPTYPE_STRING:
      return reflection->SetString(to, field,
                                   reflection->GetStringReference(from, field, &scratch));
    case FieldDescriptor::CPPTYPE_INT32:
      return reflection->SetInt32(to, field, reflection->GetInt32(from, field));
    case FieldDescriptor::CPPTYPE_INT64:
      return reflection->SetInt64(to, field, reflection->GetInt64(from, field));
    case FieldDescriptor::CPPTYPE_UINT32:
      return reflection->SetUInt32(to, field, reflection->GetUInt32(from, field));
    case FieldDescriptor::CPPTYPE_UINT64:
      return reflection->SetUInt64(to, field, reflection->GetUInt64(from, field));
    case FieldDescriptor::CPPTYPE_BOOL:
      return reflection->SetBool(to, field, reflection->GetBool(from, field));
    case FieldDescriptor::CPPTYPE_ENUM:
      return reflection->SetEnumValue(to, field, reflection->GetEnumValue(from, field));
    default:
      STOPGAP_UNREACHABLE(field->full_name());
  }
}

void CopyList(const Message& from, const FieldDescriptor* field, Message* to) {
  const Reflection* reflection = from.GetReflection();
  reflection->ClearField(to, field);
  const int size = reflection->FieldSize(from, field);
  for (int i = 0; i < size; ++i) {
    switch (field->cpp_type()) {
      case FieldDescriptor::CPPTYPE_STRING:
        reflection->AddString(to, field, reflection->GetRepeatedString(from, field, i));
        break;
      case FieldDescriptor::CPPTYPE_MESSAGE:
        reflection->AddMessage(to, field)->CopyFrom(reflection->GetRepeatedMessage(from, field, i));
        break;
      case FieldDescriptor::CPPTYPE_INT32:
        reflection->AddInt32(to, field, reflection->GetRepeatedInt32(from, field, i));
        break;
      case FieldDescriptor::CPPTYPE_INT64:
        reflection->AddInt64(to, field, reflection->GetRepeatedInt64(from, field, i));
        break;
      case FieldDescriptor::CPPTYPE_UINT32:
        reflection->AddUInt32(to, field, reflection->GetRepeatedUInt32(from, field, i));
        break;
      case FieldDescriptor::CPPTYPE_UINT64:
        reflection->AddUInt64(to, field, reflection->GetRepeatedUInt64(from, field, i));
        break;
      case FieldDescriptor::CPPTYPE_BOOL:
        reflection->AddBool(to, field, reflection->GetRepeatedBool(from, field, i));
        break;
      case FieldDescriptor::CPPTYPE_ENUM:
        reflection->AddEnumValue(to, field, reflection->GetRepeatedEnumValue(from, field, i));
        break;
      default:
        STOPGAP_UNREACHABLE(field->full_name());
    }
  }
}

// Merges all present fields of `from` into `to`, like a JSON merge patch.
void MergeAll(const Message& from, Message* to) {
  for (const Field& field : FieldsOf(from.GetDescriptor())) {
    if (IsPresent(from, field)) MergeField(from, field, to);
  }
}

// Applies one path. `values` becomes null if an ancestor is absent from the patch.
void ApplyPath(const FieldPath& path, const Message* values, Message* target) {
  for (size_t i = 0; i + 1 < path.fields.size(); ++i) {
    const FieldDescriptor* field = path.fields[i];
    const Reflection* reflection = target->GetReflection();
    if (values != nullptr && !reflection->HasField(*values, field)) values = nullptr;
    // A deletion must not create parent messages.
    if (values == nullptr && !reflection->HasField(*target, field)) return;
    if (values != nullptr) values = &reflection->GetMessage(*values, field);
    target = reflection->MutableMessage(target, field);
  }
  const Field& field = FieldOf(path.fields.back());
  if (path.map_key.has_value()) {
    SetEntry(target, field, *path.map_key,
             values == nullptr ? nullptr : FindEntry(*values, field, *path.map_key));
  } else if (values == nullptr || !IsPresent(*values, field)) {
    target->GetReflection()->ClearField(target, field.descriptor);
  } else {
    MergeField(*values, field, target);
  }
}

}  // namespace

std::string FieldPath::ToString() const {
  std::string text;
  for (const FieldDescriptor* field : fields) {
    absl::StrAppend(&text, text.empty() ? "" : ".", field->json_name());
  }
  if (map_key.has_value()) absl::StrAppend(&text, "[", *map_key, "]");
  return text;
}

const std::string& FieldPath::RootName() const { return fields.front()->json_name(); }

bool FieldPath::IsUnder(absl::string_view path) const { return IsPrefix(path, ToString()); }

bool FieldPath::Touches(absl::string_view path) const {
  const std::string text = ToString();
  return IsPrefix(path, text) || IsPrefix(text, path);
}

std::vector<FieldPath> Diff(const Message& base, const Message& next) {
  STOPGAP_CHECK(base.GetDescriptor() == next.GetDescriptor(), next.GetTypeName());
  Differ differ;
  differ.Compare(base, next);
  return differ.Take();
}

void MergeField(const Message& from, const Field& field, Message* to) {
  const Reflection* reflection = from.GetReflection();
  switch (field.shape) {
    case Shape::kScalar:
      return CopyScalar(from, field.descriptor, to);
    case Shape::kMessage:
      return MergeAll(reflection->GetMessage(from, field.descriptor),
                      reflection->MutableMessage(to, field.descriptor));
    case Shape::kRepeated:
      return CopyList(from, field.descriptor, to);
    case Shape::kMap:
      for (const MapEntry& entry : SortedEntries(from, field)) {
        SetEntry(to, field, *entry.key, entry.value);
      }
  }
}

void ApplyPatch(const std::vector<FieldPath>& paths, const Message& values, Message* target) {
  STOPGAP_CHECK(values.GetDescriptor() == target->GetDescriptor(), values.GetTypeName());
  for (const FieldPath& path : paths) ApplyPath(path, &values, target);
}

bool Equal(const Message& a, const Message& b) {
  if (&a == &b) return true;
  STOPGAP_CHECK(a.GetDescriptor() == b.GetDescriptor(), b.GetTypeName());
  return SameMessage(a, b);
}

bool EqualApartFrom(const Message& a, const Message& b, std::initializer_list<int> field_numbers) {
  if (&a == &b) return true;
  STOPGAP_CHECK(a.GetDescriptor() == b.GetDescriptor(), b.GetTypeName());
  for (const Field& field : FieldsOf(a.GetDescriptor())) {
    const int number = field.descriptor->number();
    if (std::find(field_numbers.begin(), field_numbers.end(), number) != field_numbers.end()) {
      continue;
    }
    const bool present = IsPresent(a, field);
    if (present != IsPresent(b, field) || (present && !SameField(a, b, field))) return false;
  }
  return true;
}

}  // namespace lifecycle::api
