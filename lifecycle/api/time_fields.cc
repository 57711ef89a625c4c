#include "lifecycle/api/time_fields.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <memory>
#include <optional>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/check.h"
#include "lifecycle/api/fields.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/rfc3339.h"

namespace lifecycle::api {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;

// A traversal plan for a message type, limited to fields that are or contain timestamps.
struct Plan {
  struct Step {
    const FieldDescriptor* field = nullptr;
    std::optional<TimeField> time;      // Set if the field is a timestamp.
    std::unique_ptr<const Plan> below;  // Set if the field contains timestamps.
  };
  std::vector<Step> steps;
};

std::unique_ptr<const Plan> MakePlan(const Descriptor* descriptor, const std::string& prefix,
                                     std::vector<TimeField>* all) {
  STOPGAP_CHECK(prefix.size() < 1000, "recursive message types are not supported");
  auto plan = std::make_unique<Plan>();
  for (const Field& field : FieldsOf(descriptor)) {
    const std::string path = absl::StrCat(prefix, field.descriptor->json_name());
    if (field.role != TIME_ROLE_UNSPECIFIED) {
      plan->steps.push_back(
          {field.descriptor, TimeField{path, field.role, field.since_cap_ms}, nullptr});
      all->push_back(*plan->steps.back().time);
    } else if (field.shape != Shape::kMap &&
               field.descriptor->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE) {
      std::unique_ptr<const Plan> below =
          MakePlan(field.descriptor->message_type(), absl::StrCat(path, "."), all);
      if (!below->steps.empty()) {
        plan->steps.push_back({field.descriptor, std::nullopt, std::move(below)});
      }
    }
  }
  return plan;
}

struct Times {
  std::unique_ptr<const Plan> plan;
  std::vector<TimeField> all;
};

// A timestamp of UnresolvedRun, as it appears in the JSON of the unresolved-run annotation.
struct CopiedField {
  const FieldDescriptor* of_record = nullptr;
  std::string json_prefix;  // The text that precedes its value.
  TimeField time;
};

const std::vector<CopiedField>& CopiedFields() {
  static const auto* const fields = [] {
    auto* made = new std::vector<CopiedField>();
    const std::string copy = absl::StrCat("metadata.annotations[", annotation::kUnresolvedRun, "]");
    for (const Field& field : FieldsOf(UnresolvedRun::descriptor())) {
      if (field.role == TIME_ROLE_UNSPECIFIED) continue;
      const std::string& name = field.descriptor->json_name();
      made->push_back({field.descriptor, absl::StrCat("\"", name, "\":\""),
                       TimeField{absl::StrCat(copy, ".", name), field.role, field.since_cap_ms}});
    }
    return made;
  }();
  return *fields;
}

const Times& TimesOf(const Descriptor* descriptor) {
  // As in FieldsOf, the cache is never iterated and cannot affect determinism.
  static thread_local auto* const cache =
      new absl::flat_hash_map<const Descriptor*, std::unique_ptr<const Times>>();
  std::unique_ptr<const Times>& times = (*cache)[descriptor];
  if (times == nullptr) {
    auto made = std::make_unique<Times>();
    made->plan = MakePlan(descriptor, "", &made->all);
    if (descriptor == PtahMigration::descriptor()) {
      for (const CopiedField& copied : CopiedFields()) made->all.push_back(copied.time);
    }
    times = std::move(made);
  }
  return *times;
}

using Visit = absl::FunctionRef<void(const TimeField&, int64_t)>;

void Walk(const Plan& plan, const Message& message, Visit visit) {
  const Reflection* reflection = message.GetReflection();
  for (const Plan::Step& step : plan.steps) {
    if (step.time.has_value()) {
      const int64_t value = reflection->GetInt64(message, step.field);
      if (value != 0) visit(*step.time, value);
    } else if (!step.field->is_repeated()) {
      if (reflection->HasField(message, step.field)) {
        Walk(*step.below, reflection->GetMessage(message, step.field), visit);
      }
    } else {
      const int size = reflection->FieldSize(message, step.field);
      for (int i = 0; i < size; ++i) {
        Walk(*step.below, reflection->GetRepeatedMessage(message, step.field, i), visit);
      }
    }
  }
}

// The location and value of a timestamp in the unresolved-run annotation.
struct CopiedTime {
  size_t begin = 0;  // The offset after the opening quote.
  size_t size = 0;
  int64_t value_ms = 0;
};

// Returns nullopt unless there is exactly one canonical timestamp. The text is then encoded as is,
// which may split equivalent states but never merges distinct ones.
std::optional<CopiedTime> FindCopiedTime(absl::string_view json, const CopiedField& field) {
  const std::string& prefix = field.json_prefix;
  const size_t at = json.find(prefix);
  if (at == absl::string_view::npos) return std::nullopt;
  const size_t begin = at + prefix.size();
  const size_t end = json.find('"', begin);
  if (end == absl::string_view::npos || json.find(prefix, end) != absl::string_view::npos) {
    return std::nullopt;
  }
  const absl::string_view text = json.substr(begin, end - begin);
  const std::optional<int64_t> value = ParseRfc3339(text);
  // Require the canonical spelling, so that the text can be recovered from the value.
  if (!value.has_value() || *value == 0 || FormatRfc3339(*value) != text) return std::nullopt;
  return CopiedTime{begin, end - begin, *value};
}

// Returns null unless `message` is a PtahMigration with an unresolved-run annotation.
const std::string* CopyOf(const Message& message) {
  if (message.GetDescriptor() != PtahMigration::descriptor()) return nullptr;
  const auto& annotations = static_cast<const PtahMigration&>(message).metadata().annotations();
  const auto found = annotations.find(annotation::kUnresolvedRun);
  return found == annotations.end() ? nullptr : &found->second;
}

}  // namespace

const std::vector<TimeField>& TimeFieldsOf(const Descriptor* descriptor) {
  return TimesOf(descriptor).all;
}

void ForEachTime(const Message& message, Visit visit) {
  Walk(*TimesOf(message.GetDescriptor()).plan, message, visit);
  const std::string* copy = CopyOf(message);
  if (copy == nullptr) return;
  for (const CopiedField& field : CopiedFields()) {
    if (const auto copied = FindCopiedTime(*copy, field)) visit(field.time, copied->value_ms);
  }
}

void EncodeWithoutTimes(const Message& message, Encoder& out) {
  if (CopyOf(message) == nullptr) {
    out.Bool(false).MessageWithoutTimes(message);
    return;
  }
  out.Bool(true);
  PtahMigration stripped = static_cast<const PtahMigration&>(message);
  std::string& copy =
      (*stripped.mutable_metadata()->mutable_annotations())[annotation::kUnresolvedRun];
  const UnresolvedRun& record = stripped.status().unresolved_run();
  for (const CopiedField& field : CopiedFields()) {
    const std::optional<CopiedTime> copied = FindCopiedTime(copy, field);
    out.Bool(copied.has_value());
    if (!copied) continue;
    out.Bool(record.GetReflection()->GetInt64(record, field.of_record) == copied->value_ms);
    copy.erase(copied->begin, copied->size);
  }
  out.MessageWithoutTimes(stripped);
}

bool HoldsTimesInText(const Message& object) { return CopyOf(object) != nullptr; }

bool CreationOrderMatters(Kind kind) { return TraitsOf(kind).creation_order_matters; }

}  // namespace lifecycle::api
