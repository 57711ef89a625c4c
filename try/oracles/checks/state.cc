#include "try/oracles/checks/state.h"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <ranges>
#include <set>
#include <string_view>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_set.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "try/oracles/json.h"
#include "try/state/entries.h"
#include "try/state/text.h"

namespace try_ {
namespace {

using enum CheckKind;

// Shorter values must match whole, or they would match by chance. A prefix of this length also
// matches a shortened digest.
constexpr size_t kEmbeddedBytes = 6;

// Returns `value` and the prefixes of its digests, in hexadecimal and in base64.
Texts FormsOf(const std::string& value) {
  // Looking an algorithm up costs more than hashing a short text, so it is done once.
  static const std::array<const EVP_MD*, 4> algorithms = {
      EVP_MD_fetch(nullptr, "MD5", nullptr), EVP_MD_fetch(nullptr, "SHA1", nullptr),
      EVP_MD_fetch(nullptr, "SHA256", nullptr), EVP_MD_fetch(nullptr, "SHA512", nullptr)};
  Texts forms = {value};
  for (const std::string& input : {value, absl::Base64Escape(value)}) {
    for (const EVP_MD* algorithm : algorithms) {
      unsigned char bytes[EVP_MAX_MD_SIZE];
      if (algorithm == nullptr) continue;  // The system's cryptographic policy has disabled it.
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

using ValuesByPlace = std::map<Place, Texts>;

// `part` is Content::symbols or Content::versions.
ValuesByPlace ValuesIn(const Snapshot& state, std::map<std::string, Texts> Content::* part) {
  ValuesByPlace places;
  for (const auto& [subject, object] : state.objects) {
    for (const auto& [path, values] : object->*part)
      places[{object->family, path}].insert(values.begin(), values.end());
  }
  return places;
}

// Returns the word of a masked text that has its fresh value, such as the password of a URL.
std::string WordWithFreshValue(const std::string& text) {
  const size_t at = text.find(kRandom);
  if (at == text.npos) return "";
  const size_t begin = text.find_last_of(" \n\"';&:=", at) + 1;
  return text.substr(begin, text.find_first_of(" \n\"';&@", at) - begin);
}

// Returns the forms of a fresh value at `place`, and of each text in which it is the only one, and
// of its word there. A digest also covers the constant part of a password, such as the padding of
// base64.
Texts FormsAt(const Place& place, const std::string& value, const Snapshot& state) {
  Texts forms = FormsOf(value);
  for (const auto& [subject, object] : state.objects) {
    if (object->family != place.subject) continue;
    const auto symbols = object->symbols.find(place.path);
    if (symbols == object->symbols.end() || symbols->second != Texts{value}) continue;
    const std::string masked = object->Text(place.path);
    const std::string whole = absl::StrReplaceAll(masked, {{kRandom, value}});
    const std::string word = absl::StrReplaceAll(WordWithFreshValue(masked), {{kRandom, value}});
    for (const std::string& text : Texts{whole, word, PercentDecoded(word)}) {
      if (!text.empty() && text != value) forms.merge(FormsOf(text));
    }
  }
  return forms;
}

// Checks that no field has taken the fresh value of another, as a Secret with the credentials of
// another account has. Each pair of fields is reported once.
void AddSharedValues(const Snapshot& expected, const std::map<Copy, size_t>& usual_copies,
                     const std::map<Copy, size_t>& copies, Differences& differences) {
  const ValuesByPlace usual = ValuesIn(expected, &Content::symbols);
  std::set<Copy> reported;
  for (const auto& [copy, count] : copies) {
    const auto& [source, holder] = copy;
    if (!holder || !usual.contains(source) || !usual.contains(*holder)) continue;
    const Copy reverse = {*holder, source};
    if (usual_copies.contains(copy) || usual_copies.contains(reverse) || reported.contains(reverse))
      continue;
    reported.insert(copy);
    differences.push_back({.kind = kShared,
                           .object = holder->subject,
                           .field = holder->path,
                           .expected = TitleOf(source.subject) + " " + source.path});
  }
}

// Checks that each fresh value still equals its copies. A field that is absent is another check's
// difference, and two fields that should hold each other's value are reported once.
void CompareCopies(const Snapshot& expected, const Snapshot& found, Differences& differences) {
  const std::map<Copy, size_t> usual_counts = CopiesIn(expected);
  std::map<Copy, size_t> counts = CopiesIn(found);
  AddSharedValues(expected, usual_counts, counts, differences);
  ValuesByPlace present = ValuesIn(found, &Content::symbols);
  present.merge(ValuesIn(found, &Content::versions));
  std::set<Copy> reported;
  for (const auto& [copy, count] : usual_counts) {
    const auto& [source, holder] = copy;
    const bool are_present = present.contains(source) && (!holder || present.contains(*holder));
    const bool is_reported = holder && reported.contains({*holder, source});
    if (counts[copy] >= count || !are_present || is_reported) continue;
    reported.insert(copy);
    differences.push_back({.kind = kCopy,
                           .object = source.subject,
                           .field = source.path,
                           .expected = holder ? TitleOf(holder->subject) + " " + holder->path
                                              : "a current resourceVersion"});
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

// Returns whether `path` is a condition that is false in one object and absent from the other.
bool IsFalseOrAbsent(const std::string& path, const Object& one, const Object& other) {
  const Texts statuses = {one.Text(path + ".status"), other.Text(path + ".status")};
  return MatchesGlob("*.conditions[*]", path) && statuses == Texts{"", "False"};
}

std::string ValueInStoredOrder(const Object& object, const std::string& path) {
  Object part;
  for (auto at = object.fields.lower_bound(path);
       at != object.fields.end() && at->first.starts_with(path); ++at) {
    Value& value = part.fields[at->first] = at->second;
    if (!value.unsorted.empty()) value.text = value.unsorted;
  }
  return ValueAt(part, path);
}

void CompareFields(const Subject& subject, const Object& expected, const Object& found,
                   Differences& differences) {
  Texts paths;
  for (const std::string& path : ChangedPaths(expected.fields, found.fields))
    paths.insert(ItemOrField(path, expected, found));
  for (const std::string& path : paths) {
    const std::string wanted = ValueAt(expected, path), value = ValueAt(found, path);
    differences.push_back({.kind = path.ends_with(kOrderField) ? CheckKind::kOrder : kField,
                           .object = subject,
                           .field = path,
                           .expected = Shortened(wanted, value),
                           .found = Shortened(value, wanted)});
    if (const std::string in_order = ValueInStoredOrder(expected, path),
        found_in_order = ValueInStoredOrder(found, path);
        in_order != wanted || found_in_order != value) {
      differences.back().as_stored = {
          {differences.back().expected, Shortened(in_order, found_in_order)},
          {differences.back().found, Shortened(found_in_order, in_order)}};
    }
    if (MatchesGlob("*.conditions[*]", path))
      differences.back().condition_status = found.Text(path + ".status");
    if (IsFalseOrAbsent(path, expected, found))
      differences.back().when.insert(Qualifier::kFalseCondition);
  }
}

// A dump that appears or vanishes as a whole differs in its entries, too.
Differences CompareExternalStates(const Snapshot& expected, const Snapshot& found) {
  Differences entries, fields;
  for (const std::string& path : RecordsAmong(EntriesOnlyIn(expected, found)))
    entries.push_back({.kind = kMissing, .object = ExternalState(), .field = path});
  for (const std::string& path : RecordsAmong(EntriesOnlyIn(found, expected)))
    entries.push_back({.kind = kExtra, .object = ExternalState(), .field = path});
  const Object *wanted = expected.Find(ExternalState()), *state = found.Find(ExternalState());
  if (wanted != nullptr && state != nullptr)
    CompareFields(ExternalState(), *wanted, *state, fields);
  std::erase_if(fields, [&](const Difference& one) {
    return absl::c_any_of(entries, [&](const Difference& entry) {
      return IsWithin(one.field, entry.field) || IsWithin(entry.field, one.field);
    });
  });
  Append(fields, entries);
  return entries;
}

std::string PrintedValue(const Value& value) {
  if (value.type == protocol::Facts::Field::LIST)
    return "[" + absl::StrReplaceAll(value.text, {{"\n", ", "}}) + "]";
  return value.type == protocol::Facts::Field::STRING ? PrintJson(value.text) : value.text;
}

}  // namespace

std::string ValueAt(const Object& object, const std::string& path) {
  std::vector<std::string> parts;
  for (auto at = object.fields.lower_bound(path);
       at != object.fields.end() && at->first.starts_with(path); ++at) {
    const std::string value = PrintedValue(at->second);
    if (at->first == path) return value;
    if (IsWithin(at->first, path))
      parts.push_back(
          absl::StrCat(absl::StripPrefix(at->first.substr(path.size()), "."), ": ", value));
  }
  return parts.empty() ? "" : "{" + absl::StrJoin(parts, ", ") + "}";
}

std::string ItemOrField(const std::string& path, const Object& one, const Object& other) {
  for (size_t end = 0; (end = path.find(']', end)) != path.npos;) {
    const std::string item = path.substr(0, ++end);
    if (ValueAt(one, item).empty() || ValueAt(other, item).empty()) return item;
  }
  return path;
}

std::map<Copy, size_t> CopiesIn(const Snapshot& state) {
  std::map<Copy, size_t> copies;
  const ValuesByPlace fresh = ValuesIn(state, &Content::symbols);
  ValuesByPlace decoded;
  for (const auto& [place, values] : fresh) decoded[place] = DecodingsOf(values);
  // Few forms occur anywhere, and their first bytes tell so without a search.
  absl::flat_hash_set<std::string_view> beginnings;
  for (const std::string& text : decoded | std::views::values | std::views::join) {
    for (size_t at = 0; at < text.size(); ++at)
      beginnings.insert(std::string_view(text).substr(at, kEmbeddedBytes));
  }
  for (const auto& [source, values] : fresh) {
    for (const std::string& value : values) {
      Texts forms = FormsAt(source, value, state);
      std::erase_if(forms, [&](std::string_view form) {
        return !form.empty() && !beginnings.contains(form.substr(0, kEmbeddedBytes));
      });
      for (const auto& [holder, texts] : decoded) {
        if (source != holder && HasCopy(forms, texts)) ++copies[{source, holder}];
      }
    }
  }
  const ValuesByPlace versions = ValuesIn(state, &Content::versions);
  if (versions.empty()) return copies;
  for (const uint64_t version : state.versions) {
    const Texts forms = FormsOf(absl::StrCat(version));
    for (const auto& [place, texts] : versions) {
      if (HasCopy(forms, texts)) ++copies[{place, std::nullopt}];
    }
  }
  return copies;
}

Differences CompareStates(const Snapshot& expected, const Snapshot& found) {
  Differences differences;
  for (const auto& [subject, object] : expected.objects) {
    if (found.Find(subject) == nullptr && subject != ExternalState())
      differences.push_back({.kind = kMissing, .object = subject});
  }
  for (const auto& [subject, object] : found.objects) {
    if (subject == ExternalState()) continue;
    const Object* wanted = expected.Find(subject);
    const bool may_be_deleting = wanted != nullptr && wanted->is_deleting;
    if (object->is_deleting && !may_be_deleting) {
      const std::string finalizers = ValueAt(*object, "metadata.finalizers");
      differences.push_back({.kind = kTerminating,
                             .object = subject,
                             .found = finalizers.empty() ? "" : "finalizers " + finalizers});
    } else if (wanted == nullptr) {
      differences.push_back({.kind = kExtra, .object = subject});
    } else {
      CompareFields(subject, *wanted, *object, differences);
    }
  }
  Append(CompareExternalStates(expected, found), differences);
  CompareCopies(expected, found, differences);
  return differences;
}

}  // namespace try_
