#include "live/oracles/canonicalize.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace live {
namespace {

constexpr char kRandom[] = "<random>";

// Matches a prefix of `text`. In `form`, 'd' is a decimal and 'h' a hexadecimal digit.
bool Fits(absl::string_view text, absl::string_view form) {
  if (text.size() < form.size()) return false;
  for (size_t i = 0; i < form.size(); ++i) {
    const char c = text[i];
    const bool fits = form[i] == 'd'   ? absl::ascii_isdigit(c)
                      : form[i] == 'h' ? absl::ascii_isxdigit(c)
                                       : form[i] == c;
    if (!fits) return false;
  }
  return true;
}

size_t Digits(absl::string_view text) {
  return std::min(text.find_first_not_of("0123456789"), text.size());
}

// Returns the length of a leading timestamp such as 2026-12-18T17:40:30.123+01:00, or 0.
size_t DateLength(absl::string_view text) {
  if (!Fits(text, "dddd-dd-ddTdd:dd:dd")) return 0;
  size_t length = 19;
  if (Fits(text.substr(length), ".d")) length += 1 + Digits(text.substr(length + 1));
  const absl::string_view zone = text.substr(length);
  if (Fits(zone, "Z")) return length + 1;
  if (Fits(zone, "+dd:dd") || Fits(zone, "-dd:dd")) return length + 6;
  return length;
}

// Returns the length of a leading Unix time between 2020 and 2033 in s, ms, us or ns, or 0.
size_t SecondsLength(absl::string_view text) {
  const size_t digits = Digits(text);
  const bool is_time = (digits == 10 || digits == 13 || digits == 16 || digits == 19) &&
                       Fits(text, "1d") && text[1] >= '6';
  return is_time ? digits : 0;
}

bool IsServerAssigned(absl::string_view kind, absl::string_view path) {
  constexpr absl::string_view kAnywhere[] = {
      "metadata.managedFields", "metadata.resourceVersion", "metadata.creationTimestamp",
      "metadata.generation",    "metadata.selfLink",        "metadata.uid"};
  constexpr absl::string_view kOfServices[] = {"spec.clusterIP", "spec.clusterIPs",
                                               "spec.healthCheckNodePort", "spec.ports[].nodePort"};
  const auto is = [path](absl::string_view name) { return path == name; };
  return std::any_of(std::begin(kAnywhere), std::end(kAnywhere), is) ||
         (kind == "Service" && std::any_of(std::begin(kOfServices), std::end(kOfServices), is));
}

// Keys, certificates and container IDs differ in every run.
bool IsRandom(absl::string_view field, absl::string_view text) {
  constexpr absl::string_view kPem = "-----BEGIN ";
  constexpr absl::string_view kPemInBase64 = "LS0tLS1CRUdJTi";
  // Template hashes may depend on timestamps. The template itself is still compared.
  return field == "containerID" || field == "pod-template-hash" ||
         field == "controller-revision-hash" || absl::StrContains(text, kPem) ||
         absl::StrContains(text, kPemInBase64);
}

class Canonicalizer {
 public:
  explicit Canonicalizer(const Json& object) : kind_(StringField(object, "kind")) {
    const Json* generation = FindField(object, "metadata", "generation");
    if (generation != nullptr) generation_ = ScalarText(*generation);
  }

  // The path has "[]" for every item of a list.
  void Visit(Json& value, const std::string& path) {
    if (value.is_object()) return VisitFields(value, path);
    if (value.is_array()) return VisitItems(value, path);
    const std::string text = ScalarText(value);
    if (std::string replaced = WithoutTimes(text); replaced != text) value = std::move(replaced);
  }

 private:
  void VisitFields(Json& value, const std::string& path) {
    for (auto field = value.begin(); field != value.end();) {
      const std::string& name = field.key();
      Json& below = *field;
      const std::string at = path.empty() ? name : absl::StrCat(path, ".", name);
      if (IsServerAssigned(kind_, at) || name == "resourceVersion") {
        field = value.erase(field);
        continue;
      }
      // Only whether the status is up to date matters.
      if (name == "observedGeneration") {
        below = ScalarText(below) == generation_ ? "current" : "outdated";
      } else if (below.is_string() && IsRandom(name, ScalarText(below))) {
        below = Json(kRandom);
      }
      Visit(below, at);
      ++field;
    }
  }

  void VisitItems(Json& value, const std::string& path) {
    std::vector<std::pair<std::string, Json>> sorted;
    bool is_set = true;
    for (Json& item : value) {
      const std::string name = NameOfItem(item);
      is_set = is_set && !name.empty();
      Visit(item, absl::StrCat(path, "[]"));
      const std::string text = WithUids(PrintJson(item), [](const std::string&) { return ""; });
      sorted.emplace_back(absl::StrCat(name, " ", text), std::move(item));
    }
    // Order is significant in other lists, such as arguments.
    if (is_set || absl::EndsWith(path, "finalizers")) {
      std::stable_sort(sorted.begin(), sorted.end(),
                       [](const auto& a, const auto& b) { return a.first < b.first; });
    }
    for (size_t i = 0; i < sorted.size(); ++i) value[i] = std::move(sorted[i].second);
  }

  const std::string kind_;
  std::string generation_;
};

}  // namespace

std::string WithoutTimes(absl::string_view text) {
  std::string out;
  // Ten digits in the middle of a word are part of an id.
  const auto is_letter = [](char c) { return absl::ascii_isalpha(c); };
  while (!text.empty()) {
    const size_t at = std::min(text.find_first_of("0123456789"), text.size());
    out.append(text.data(), at);
    text.remove_prefix(at);
    size_t length = DateLength(text);
    if (length == 0 && (out.empty() || !is_letter(out.back()))) length = SecondsLength(text);
    if (length < text.size() && is_letter(text[length]) && length == Digits(text)) length = 0;
    if (length > 0) {
      out += "<time>";
    } else {
      length = Digits(text);
      out.append(text.data(), length);
    }
    text.remove_prefix(length);
  }
  return out;
}

std::string WithUids(absl::string_view text,
                     absl::FunctionRef<std::string(const std::string& uid)> replacement) {
  constexpr absl::string_view kForm = "hhhhhhhh-hhhh-hhhh-hhhh-hhhhhhhhhhhh";
  constexpr size_t kFirstDash = 8;
  std::string out;
  size_t copied = 0;
  for (size_t dash = text.find('-'); dash != absl::string_view::npos; dash = text.find('-', dash)) {
    const size_t begin = dash - kFirstDash;
    if (dash < copied + kFirstDash || !Fits(text.substr(begin), kForm)) {
      ++dash;
      continue;
    }
    out.append(text.data() + copied, begin - copied);
    out += replacement(std::string(text.substr(begin, kForm.size())));
    copied = begin + kForm.size();
    dash = copied;
  }
  return out.append(text.data() + copied, text.size() - copied);
}

std::string NameOfItem(const Json& item) {
  if (!item.is_object()) return "";
  for (const char* field : {"name", "type", "key", "containerPort", "port", "mountPath"}) {
    const Json* name = FindField(item, field);
    if (name == nullptr) continue;
    if (std::string text = ScalarText(*name); !text.empty()) return text;
  }
  return "";
}

namespace {

void MaskFieldsBelow(const std::string& path, const std::set<std::string>& fields, Json& value) {
  if (fields.count(path) > 0) {
    value = Json(kRandom);
    return;
  }
  if (value.is_object()) {
    for (auto& [name, below] : value.get_ref<Json::object_t&>()) {
      MaskFieldsBelow(path.empty() ? name : absl::StrCat(path, ".", name), fields, below);
    }
  }
  if (!value.is_array()) return;
  for (Json& item : value) {
    MaskFieldsBelow(absl::StrCat(path, "[", NameOfItem(item), "]"), fields, item);
  }
}

}  // namespace

void Canonicalize(Json& object) { Canonicalizer(object).Visit(object, ""); }

void MaskFields(const std::set<std::string>& fields, Json& object) {
  MaskFieldsBelow("", fields, object);
}

}  // namespace live
