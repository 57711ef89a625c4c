#include "try/oracles/state.h"

#include <openssl/evp.h>

#include <algorithm>
#include <cstdint>
#include <set>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "try/oracles/json.h"

namespace try_ {
namespace {

using enum Difference::Kind;

// Shorter values must match whole, or they would match by chance. A prefix of this length also
// matches a shortened digest.
constexpr size_t kEmbeddedBytes = 6;

// Returns `value` and the prefixes of its digests, in hexadecimal and in base64.
Texts FormsOf(const std::string& value) {
  Texts forms = {value};
  for (const std::string& input : {value, absl::Base64Escape(value)}) {
    for (const EVP_MD* algorithm : {EVP_md5(), EVP_sha1(), EVP_sha256(), EVP_sha512()}) {
      unsigned char bytes[EVP_MAX_MD_SIZE];
      // The system's cryptographic policy may disable an algorithm.
      if (EVP_Digest(input.data(), input.size(), bytes, nullptr, algorithm, nullptr) != 1) continue;
      const std::string digest(bytes, bytes + kEmbeddedBytes);
      forms.insert({absl::BytesToHexString(digest).substr(0, 8), absl::Base64Escape(digest)});
    }
  }
  return forms;
}

// Returns `values` and the decoding of each base64 token in them.
Texts DecodingsOf(const Texts& values) {
  Texts texts = values;
  for (const std::string& value : values) {
    if (value.starts_with("-----BEGIN ")) continue;  // Unrelated certificates share lines.
    for (const absl::string_view token : absl::StrSplit(value, absl::ByAnyChar(" \n\"':,;=.@"))) {
      if (std::string decoded; absl::Base64Unescape(token, &decoded)) texts.insert(decoded);
    }
  }
  return texts;
}

bool HasCopy(const Texts& forms, const Texts& texts) {
  return absl::c_any_of(forms, [&](const std::string& form) {
    return absl::c_any_of(texts, [&](const std::string& text) {
      return form.size() < kEmbeddedBytes ? text == form : absl::StrContains(text, form);
    });
  });
}

std::map<Slot, Texts> SlotsIn(const Snapshot& state, std::map<std::string, Texts> Content::* part) {
  std::map<Slot, Texts> slots;
  for (const auto& [title, object] : state.objects) {
    for (const auto& [path, values] : object->*part)
      slots[{object->family, path}].insert(values.begin(), values.end());
  }
  return slots;
}

void CompareCopies(const Snapshot& expected, const Snapshot& found, Differences& differences) {
  auto copies = CopiesIn(found);
  auto present = SlotsIn(found, &Content::symbols);
  present.merge(SlotsIn(found, &Content::versions));
  present[{}];
  std::set<std::pair<Slot, Slot>> reported;
  for (const auto& [slots, count] : CopiesIn(expected)) {
    const auto& [source, copy] = slots;
    if (copies[slots] >= count || !present.contains(source) || !present.contains(copy) ||
        reported.contains({copy, source}))
      continue;
    reported.insert(slots);
    differences.push_back({.kind = kCopy,
                           .object = source.first,
                           .field = source.second,
                           .expected = copy == Slot()
                                           ? "a current resourceVersion"
                                           : absl::StrCat(copy.first, " ", copy.second)});
  }
}

// Cuts a long text to the part where it first differs from `other`.
std::string Shortened(const std::string& text, const std::string& other) {
  constexpr size_t kBytesMax = 100, kContextBytes = 40;
  if (text.size() <= kBytesMax) return text;
  const auto common = static_cast<size_t>(absl::c_mismatch(text, other).first - text.begin());
  size_t begin = common < kBytesMax - kContextBytes ? 0 : common - kContextBytes;
  size_t end = std::min(text.size(), begin + kBytesMax);
  for (size_t* cut : {&begin, &end}) {
    while (*cut > 0 && (text[*cut] & 0xC0) == 0x80) --*cut;  // Keep UTF-8 sequences whole.
  }
  return absl::StrCat(begin > 0 ? "..." : "", text.substr(begin, end - begin),
                      end < text.size() ? "..." : "");
}

// Returns `path`, or that of the outermost list item on it that one of the objects lacks.
std::string ItemOrField(const std::string& path, const Object& one, const Object& other) {
  for (size_t end = 0; (end = path.find(']', end)) != path.npos;) {
    const std::string item = path.substr(0, ++end);
    if (ValueAt(one, item).empty() || ValueAt(other, item).empty()) return item;
  }
  return path;
}

void CompareFields(const std::string& title, const Object& expected, const Object& found,
                   Differences& differences) {
  Texts paths;
  for (const std::string& path : ChangedPaths(expected.fields, found.fields))
    paths.insert(ItemOrField(path, expected, found));
  for (const std::string& path : paths) {
    const std::string wanted = ValueAt(expected, path), value = ValueAt(found, path);
    differences.push_back({.kind = path.ends_with(kOrderField) ? Difference::Kind::kOrder : kField,
                           .object = title,
                           .field = path,
                           .expected = Shortened(wanted, value),
                           .found = Shortened(value, wanted)});
    if (MatchesGlob("*.conditions[*]", path) &&
        expected.Text(path + ".status") + found.Text(path + ".status") == "False")
      differences.back().when.insert("false-condition");
  }
}

}  // namespace

std::string ValueAt(const Object& object, const std::string& path) {
  std::vector<std::string> parts;
  for (auto at = object.fields.lower_bound(path);
       at != object.fields.end() && at->first.starts_with(path); ++at) {
    const auto& [text, type] = at->second;
    const std::string value = type == protocol::Facts::Field::LIST
                                  ? "[" + absl::StrReplaceAll(text, {{"\n", ", "}}) + "]"
                              : type == protocol::Facts::Field::STRING ? PrintJson(text)
                                                                       : text;
    if (at->first == path) return value;
    if (IsWithin(at->first, path))
      parts.push_back(
          absl::StrCat(absl::StripPrefix(at->first.substr(path.size()), "."), ": ", value));
  }
  return parts.empty() ? "" : "{" + absl::StrJoin(parts, ", ") + "}";
}

std::map<std::pair<Slot, Slot>, size_t> CopiesIn(const Snapshot& state) {
  std::map<std::pair<Slot, Slot>, size_t> copies;
  const std::map<Slot, Texts> slots = SlotsIn(state, &Content::symbols);
  std::map<Slot, Texts> decoded;
  for (const auto& [slot, values] : slots) decoded[slot] = DecodingsOf(values);
  for (const auto& [source, values] : slots) {
    for (const std::string& value : values) {
      const Texts forms = FormsOf(value);
      for (const auto& [copy, texts] : decoded) {
        if (source != copy && HasCopy(forms, texts)) ++copies[{source, copy}];
      }
    }
  }
  for (const auto& [slot, texts] : SlotsIn(state, &Content::versions)) {
    for (const uint64_t version : state.versions) {
      if (HasCopy(FormsOf(absl::StrCat(version)), texts)) ++copies[{slot, {}}];
    }
  }
  return copies;
}

Differences CompareStates(const Snapshot& expected, const Snapshot& found) {
  Differences differences;
  for (const auto& [title, object] : expected.objects) {
    if (found.Find(title) == nullptr) differences.push_back({.kind = kMissing, .object = title});
  }
  for (const auto& [title, object] : found.objects) {
    const Object* wanted = expected.Find(title);
    if (object->is_deleting && (wanted == nullptr || !wanted->is_deleting)) {
      const std::string finalizers = ValueAt(*object, "metadata.finalizers");
      differences.push_back({.kind = kTerminating,
                             .object = title,
                             .found = finalizers.empty() ? "" : "finalizers " + finalizers});
    } else if (wanted == nullptr) {
      differences.push_back({.kind = kExtra, .object = title});
    } else {
      CompareFields(title, *wanted, *object, differences);
    }
  }
  CompareCopies(expected, found, differences);
  return differences;
}

}  // namespace try_
