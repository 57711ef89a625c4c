#include "try/init/changes.h"

#include <algorithm>
#include <ranges>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace try_::config {
namespace {

using Keys = std::vector<std::string>;

// The group keeps a custom kind apart from a built-in one of the same name.
std::string ReferenceTo(const Yaml& object) {
  const std::string group = ApiGroupOf(object),
                    name_space = TextAt(object, {"metadata", "namespace"});
  return absl::StrCat(TextAt(object, {"kind"}), group.empty() ? "" : ".", group, "/", name_space,
                      name_space.empty() ? "" : "/", TextAt(object, {"metadata", "name"}));
}

// `value` is in YAML.
std::string PatchStep(const Sample& sample, const Keys& keys, std::string value) {
  for (const std::string& key : keys | std::views::reverse)
    value = absl::StrCat("{", YamlScalar(key), ": ", value, "}");
  return absl::StrCat("- patch: {object: ", YamlScalar(ReferenceTo(sample.object)),
                      ", merge: ", value, "}");
}

// A patch of one field.
struct FieldEdit {
  Keys keys;
  const Yaml *before, *after;
};

FieldEdit FieldEditOf(const Yaml& patch, const Yaml& object) {
  FieldEdit edit = {.keys = {}, .before = &object, .after = &patch};
  while (edit.after->is_object() && edit.after->size() == 1) {
    const std::string& key = edit.keys.emplace_back(edit.after->begin().key());
    edit.before = &At(*edit.before, {key.c_str()});
    edit.after = &edit.after->front();
  }
  return edit;
}

// Returns the field of the scale subresource, unless the sample lacks the part that it scales.
Keys ScaledField(const Yaml& object, const Yaml& version) {
  const Keys keys = absl::StrSplit(TextAt(version, {"subresources", "scale", "specReplicasPath"}),
                                   '.', absl::SkipEmpty());
  const Yaml* part = &object;
  for (size_t depth = 0; depth < keys.size(); ++depth) {
    if (depth > 1 && part->is_null()) return {};
    part = &At(*part, {keys[depth].c_str()});
  }
  return keys;
}

// Returns the counts that scale down and up again, after scaling up first if the sample has one
// replica or the least that its schema allows.
std::vector<int64_t> CountsFor(const Keys& keys, const Yaml& object, const Yaml& version) {
  const Yaml *value = &object, *schema = &SchemaOf(version);
  for (const std::string& key : keys) {
    value = &At(*value, {key.c_str()});
    const Yaml& property = At(*schema, {"properties", key.c_str()});
    schema = property.is_null() ? &At(*schema, {"additionalProperties"}) : &property;
  }
  if (value->is_null()) value = &At(*schema, {"default"});
  const int64_t count = value->is_number_integer() ? value->get<int32_t>() : 1;
  if (count > 1 && At(*schema, {"minimum"}) != count) return {count - 1, count};
  // A schema may allow only 0 and 1.
  if (At(*schema, {"maximum"}) == count) return {0, count};
  return {count + 1, count, count + 1};
}

Change ScalingOf(const Sample& sample, const Survey& survey, const std::vector<FieldEdit>& edits) {
  Change scaling = {.kind = Change::Kind::kScaling};
  const Yaml* version = VersionOf(sample.object, survey.definitions);
  if (version == nullptr) return scaling;
  Keys keys = ScaledField(sample.object, *version);
  const auto count = std::ranges::find_if(edits, [](const FieldEdit& edit) {
    const bool has_default = edit.keys == Keys{"spec", "replicas"};
    return (has_default || edit.before->is_number_integer()) && edit.after->is_number_integer();
  });
  if (keys.empty() && count != edits.end()) keys = count->keys;
  if (keys.empty()) return scaling;
  for (const int64_t replicas : CountsFor(keys, sample.object, *version))
    scaling.steps.push_back(PatchStep(sample, keys, absl::StrCat(replicas)));
  return scaling;
}

Change RolloutOf(const Sample& sample, const std::vector<FieldEdit>& edits) {
  const auto image = std::ranges::find_if(edits, [](const FieldEdit& edit) {
    const std::string before = TextAt(*edit.before, {});
    return !before.empty() && Mentions(edit.keys.back(), {"image", "Image"}) &&
           TextAt(*edit.after, {}).starts_with(before);
  });
  Change rollout = {.kind = Change::Kind::kRollout};
  if (image != edits.end())
    rollout.steps = {PatchStep(sample, image->keys, YamlScalar(TextAt(*image->after, {})))};
  return rollout;
}

// Returns the comments that stand for the changes which the user has to supply.
std::vector<std::string> SuggestionsFor(const Sample& sample, const std::vector<Change>& changes) {
  std::vector<std::string> lines;
  if (!std::ranges::contains(changes, Change::Kind::kScaling, &Change::kind)) {
    for (const char* size : {"SMALLER", "LARGER"})
      lines.push_back(PatchStep(sample, {"spec", "SIZE_FIELD"}, size));
  }
  if (!std::ranges::contains(changes, Change::Kind::kRollout, &Change::kind))
    lines.push_back(PatchStep(sample, {"spec", "VERSION_FIELD"}, "NEWER"));
  if (lines.empty() || !sample.object.contains("spec")) return {};
  lines.insert(lines.begin(),
               "Changes find more bugs than creation does. Fill in those that your users make:");
  return lines;
}

}  // namespace

std::vector<Change> ChangesFor(const Sample& sample, const Survey& survey,
                               const std::vector<Yaml>& edits) {
  std::vector<FieldEdit> fields;
  fields.reserve(edits.size());
  for (const Yaml& patch : edits) fields.push_back(FieldEditOf(patch, sample.object));
  std::vector<Change> changes = {
      ScalingOf(sample, survey, fields),
      RolloutOf(sample, fields),
      {.kind = Change::Kind::kDeletion,
       .steps = {"- delete: " + YamlScalar(ReferenceTo(sample.object))}},
      {.kind = Change::Kind::kRecreation, .steps = {"- apply: " + YamlScalar(sample.file)}}};
  std::erase_if(changes, [](const Change& one) { return one.steps.empty(); });
  return changes;
}

std::string WorkloadText(const Sample& sample, const std::vector<Change>& changes) {
  std::string text = absl::StrCat("  ", sample.workload_name(), ":\n    apply: [");
  for (const std::string& other : sample.needs) absl::StrAppend(&text, YamlScalar(other), ", ");
  const auto is_kept = [](const Change& one) { return one.why_omitted.empty(); };
  absl::StrAppend(&text, YamlScalar(sample.file), "]\n    ",
                  std::ranges::any_of(changes, is_kept) ? "" : "# ", "steps:\n");
  const auto add = [&](const std::string& line) { absl::StrAppend(&text, "      ", line, "\n"); };
  for (const Change& change : changes) {
    if (change.kind == Change::Kind::kDeletion) {
      for (const std::string& line : SuggestionsFor(sample, changes)) add("# " + line);
    }
    if (!is_kept(change)) add("# " + change.why_omitted);
    for (const std::string& step : change.steps) add(is_kept(change) ? step : "# " + step);
  }
  return text;
}

}  // namespace try_::config
