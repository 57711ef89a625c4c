#include "model/search/stored_facts.h"

#include <google/protobuf/text_format.h>

#include <map>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/fields.h"
#include "lifecycle/api/names.h"
#include "model/scenarios/setup.h"

namespace model {
namespace {

namespace api = lifecycle::api;

// Whether `text` starts like `pattern`, in which '0' stands for a digit and 'x' for a hexadecimal
// one.
bool StartsLike(absl::string_view text, absl::string_view pattern) {
  const auto fits = [](char wanted, char found) {
    if (wanted == '0') return absl::ascii_isdigit(found);
    return wanted == 'x' ? absl::ascii_isxdigit(found) : wanted == found;
  };
  return text.size() >= pattern.size() &&
         std::equal(pattern.begin(), pattern.end(), text.begin(), fits);
}

// Returns the length of the generated name at the start of `text`, or 0. It is a hash, with any
// further groups of a UID or of a Pod's name.
size_t LengthOfGeneratedName(absl::string_view text) {
  if (!StartsLike(text, "xxxxxxxx")) return 0;
  size_t length = 0;
  while (StartsLike(text.substr(length), "x") || StartsLike(text.substr(length), "-xxxx")) ++length;
  return length;
}

// Returns the length of the time at the start of `text`, or 0. It is in the format of RFC 3339, or
// in seconds of the simulated clock, which starts at a million.
size_t LengthOfTime(absl::string_view text) {
  if (absl::StartsWith(text, "10") && StartsLike(text, "0000000")) return 7;
  if (!StartsLike(text, "0000-00-00T00:00:00")) return 0;
  return std::min(text.find_first_not_of("0123456789-T:.Z+"), text.size());
}

// Whether `word`, which may be a generated name, is rather a version or a count. A number with 10
// or 13 digits is a Unix time, and one with 16 or more is a hash.
bool IsPlainNumber(absl::string_view word) {
  const bool is_time_or_hash = word.size() == 10 || word.size() == 13 || word.size() >= 16;
  return !word.empty() && absl::c_all_of(word, absl::ascii_isdigit) && !is_time_or_hash;
}

// Replaces each time and generated name with "*", and appends the names to `names`, if given.
std::string Masked(absl::string_view text, std::vector<std::string>* names = nullptr) {
  std::string masked;
  while (!text.empty()) {
    const absl::string_view name = text.substr(0, LengthOfGeneratedName(text));
    if (IsPlainNumber(name)) {
      absl::StrAppend(&masked, name);
      text.remove_prefix(name.size());
      continue;
    }
    const size_t hidden = name.empty() ? LengthOfTime(text) : name.size();
    // Equal times are a coincidence.
    if (names != nullptr && !absl::c_all_of(name, absl::ascii_isdigit)) names->emplace_back(name);
    masked += hidden > 0 ? '*' : text.front();
    text.remove_prefix(std::max<size_t>(hidden, 1));
  }
  return masked;
}

// Whether it is the condition that says that a failure is over. Only a run with a failure has it.
bool IsTraceOfAFailure(const google::protobuf::Message& element) {
  if (element.GetDescriptor() != api::Condition::descriptor()) return false;
  const auto& condition = static_cast<const api::Condition&>(element);
  return condition.type() == api::condition::kReconciliationFailed &&
         condition.status() == api::condition_status::kFalse;
}

class FactCollector {
 public:
  void AddObject(const sim::StoredObject& object) {
    object_ = MaskedName(object.key);
    facts_.insert({.place = {object_, ""}});
    ++counts_[{object_, ""}];
    AddFields(*object.message, "");
  }

  std::set<StoredFact> Take() && {
    for (const auto& [place, count] : counts_) {
      facts_.insert(
          {.kind = StoredFact::Kind::kHasCount, .place = place, .value = absl::StrCat(count)});
    }
    for (const auto& [name, places] : places_of_name_) {
      for (auto one = places.begin(); one != places.end(); ++one) {
        for (auto other = std::next(one); other != places.end(); ++other)
          facts_.insert({.kind = StoredFact::Kind::kSharesName, .place = *one, .other = *other});
      }
    }
    return std::move(facts_);
  }

 private:
  using Message = google::protobuf::Message;

  void AddFields(const Message& message, const std::string& prefix) {
    const bool is_condition = message.GetDescriptor() == api::Condition::descriptor();
    for (const api::Field& field : api::FieldsOf(message.GetDescriptor())) {
      const bool explains = field.json_name == "reason" || field.json_name == "message";
      if (api::IsPresent(message, field) && !(is_condition && explains))
        AddField(message, field, absl::StrCat(prefix, field.json_name));
    }
  }

  void AddField(const Message& message, const api::Field& field, const std::string& path) {
    const auto& reflection = *message.GetReflection();
    if (field.role != api::TIME_ROLE_UNSPECIFIED || field.is_shown_count) {
      facts_.insert({.place = {object_, path}});
    } else if (field.shape == api::Shape::kMap) {
      for (const api::MapEntry& entry : api::SortedEntries(message, field)) {
        const std::string masked = absl::StrCat(path, "[", Masked(*entry.key), "]");
        AddValue(masked, *entry.value);
        ++counts_[{object_, masked}];
      }
    } else if (field.shape == api::Shape::kMessage) {
      facts_.insert({.place = {object_, path}});
      AddFields(reflection.GetMessage(message, field.descriptor), path + ".");
    } else if (field.shape == api::Shape::kScalar) {
      AddValue(path, TextOf(message, field, -1));
    } else {
      AddList(message, field, path);
    }
  }

  // The order of the elements does not count, but their number does.
  void AddList(const Message& message, const api::Field& field, const std::string& path) {
    const auto& reflection = *message.GetReflection();
    const int size = reflection.FieldSize(message, field.descriptor);
    for (int at = 0; at < size; ++at) {
      if (field.below == nullptr) {
        AddValue(path + "[]", TextOf(message, field, at));
        continue;
      }
      const Message& element = reflection.GetRepeatedMessage(message, field.descriptor, at);
      if (IsTraceOfAFailure(element)) {
        --counts_[{object_, path}];
        continue;
      }
      const std::string selected = absl::StrCat(path, "[", Masked(KeyOfElement(element)), "]");
      facts_.insert({.place = {object_, selected}});
      AddFields(element, selected + ".");
    }
    counts_[{object_, path}] += size;
  }

  void AddValue(const std::string& path, const std::string& value) {
    const FactPlace place = {object_, path};
    std::vector<std::string> names;
    facts_.insert({.place = place});
    facts_.insert(
        {.kind = StoredFact::Kind::kHasValue, .place = place, .value = Masked(value, &names)});
    for (const std::string& name : names) places_of_name_[name].insert(place);
  }

  // `index` is -1 for a singular field.
  static std::string TextOf(const Message& message, const api::Field& field, int index) {
    const auto& reflection = *message.GetReflection();
    if (field.descriptor->cpp_type() == google::protobuf::FieldDescriptor::CPPTYPE_STRING) {
      return index < 0 ? reflection.GetString(message, field.descriptor)
                       : reflection.GetRepeatedString(message, field.descriptor, index);
    }
    std::string text;
    google::protobuf::TextFormat::PrintFieldValueToString(message, field.descriptor, index, &text);
    return text;
  }

  static std::string KeyOfElement(const Message& element) {
    for (const char* name : {"type", "name"}) {
      if (const auto* key = element.GetDescriptor()->FindFieldByName(name))
        return TextOf(element, api::FieldOf(key), -1);
    }
    return "";
  }

  std::string object_;
  std::set<StoredFact> facts_;
  std::map<FactPlace, int> counts_;  // Masking may give several objects or keys one name.
  std::map<std::string, std::set<FactPlace>> places_of_name_;
};

// Whether Kubernetes will delete the object by itself.
bool Expires(const sim::World& world, const sim::StoredObject& object) {
  if (object.key.kind == api::Kind::kJob)
    return object.As<api::Job>().spec().has_ttl_seconds_after_finished();
  return object.key.kind == api::Kind::kPod &&
         absl::c_any_of(api::MetaOf(*object.message).owner_references(), [&](const auto& owner) {
           const sim::Entry* job =
               world.Find({api::Kind::kJob, object.key.namespace_, owner.name()});
           return job != nullptr && Expires(world, *job->object);
         });
}

}  // namespace

std::string MaskedText(const std::string& text) { return Masked(text); }

std::string MaskedName(const api::Key& key) {
  const bool is_elsewhere = !key.namespace_.empty() && key.namespace_ != kScenarioNamespace &&
                            key.kind != api::Kind::kLease;
  return Masked(api::ShortName(key)) + (is_elsewhere ? " in " + key.namespace_ : "");
}

std::set<StoredFact> FactsOfStore(const sim::World& world) {
  FactCollector collector;
  for (const sim::Entry& entry : world.objects) {
    if (!Expires(world, *entry.object)) collector.AddObject(*entry.object);
  }
  return std::move(collector).Take();
}

}  // namespace model
