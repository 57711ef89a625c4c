#include "try/search/environment.h"

#include <algorithm>
#include <cstdlib>
#include <ranges>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "nlohmann/json.hpp"
#include "try/search/schedule.h"
#include "try/state/text.h"

namespace try_ {
namespace {

enum class Charset { kUtf8, kAscii };

// Returns `value` as the content of a JSON string. Python's encoder writes only ASCII by default.
std::string JsonEscaped(const std::string& value, Charset charset = Charset::kUtf8) {
  const std::string quoted =
      nlohmann::json(value).dump(/*indent=*/-1, ' ', /*ensure_ascii=*/charset == Charset::kAscii,
                                 nlohmann::json::error_handler_t::replace);
  return quoted.substr(1, quoted.size() - 2);
}

// Returns the forms in which `value` may appear in a log or an object.
std::vector<std::string> FormsOf(const std::string& value) {
  if (value.size() < kRedactedBytesMin) return {};
  std::vector<std::string> forms = absl::StrSplit(value, '\n');
  for (std::string& line : forms) absl::StripAsciiWhitespace(&line);
  forms.push_back(value);
  forms.push_back(JsonEscaped(value, Charset::kAscii));
  forms.push_back(JsonEscaped(value));
  // Go's JSON encoder also escapes HTML.
  forms.push_back(
      absl::StrReplaceAll(forms.back(), {{"&", "\\u0026"}, {"<", "\\u003c"}, {">", "\\u003e"}}));
  // A row of a table is JSON inside a JSON dump, and shows binary data in hexadecimal.
  forms.push_back(JsonEscaped(JsonEscaped(value)));
  forms.push_back(absl::BytesToHexString(value));
  forms.push_back(absl::AsciiStrToUpper(forms.back()));
  forms.push_back(absl::WebSafeBase64Escape(value));
  // The name of an entry escapes brackets; see EntriesIn.
  for (const std::string& item : {value, JsonEscaped(value)})
    forms.push_back(absl::StrReplaceAll(item, {{"[", "%5B"}, {"]", "%5D"}}));
  forms.push_back(absl::Base64Escape(value));
  std::erase_if(forms, [](const std::string& form) { return form.size() < kRedactedBytesMin; });
  return forms;
}

// Returns the base64 of the whole groups of three bytes within `value`. Inside a longer text, those
// depend on the value's offset.
std::vector<std::string> Base64PartsOf(const std::string& value) {
  std::vector<std::string> parts;
  for (size_t skip = 0; skip < 3 && value.size() >= kRedactedBytesMin; ++skip) {
    const std::string groups = value.substr(skip, (value.size() - skip) / 3 * 3);
    parts.push_back(absl::Base64Escape(groups));
    parts.push_back(absl::WebSafeBase64Escape(groups));
  }
  return parts;
}

bool IsBase64Digit(char c) { return absl::ascii_isalnum(c) || absl::StrContains("+/-_", c); }

// Returns the length of the digits and the padding at the start of `text`.
size_t Base64Length(absl::string_view text) {
  const size_t digits = std::ranges::find_if_not(text, IsBase64Digit) - text.begin();
  return std::min(text.find_first_not_of('=', digits), text.size());
}

// Returns the length of `value` at the start of `text`, whole or cut off, if any of its bytes may
// be percent-encoded there. Each encoder of URLs escapes other characters. Returns 0 otherwise.
size_t EncodedLength(absl::string_view text, absl::string_view value) {
  size_t at = 0;
  for (const auto& [matched, byte] : std::views::enumerate(value)) {
    const absl::string_view rest = text.substr(at);
    if (absl::StartsWithIgnoreCase(rest, absl::StrFormat("%%%02X", static_cast<uint8_t>(byte)))) {
      at += 3;
    } else if (!rest.empty() && (rest[0] == byte || (rest[0] == '+' && byte == ' '))) {
      ++at;
    } else {
      const bool is_cut_off = absl::StrContains(rest.substr(0, 4), "..");
      return is_cut_off && std::cmp_greater_equal(matched, kRedactedBytesMin) ? at : 0;
    }
  }
  return at;
}

// Returns the length of `form` at the start of `text`, whole or cut off, or 0 if it is not there.
size_t MatchLength(absl::string_view text, absl::string_view form) {
  size_t length = 0;
  while (length < std::min(text.size(), form.size()) && text[length] == form[length]) ++length;
  if (length < kRedactedBytesMin) return 0;
  // The first of the three dots may have matched.
  return length == form.size() || text.substr(length, 2) == ".." ? length : 0;
}

// Returns the length of the longest start of `text` that is any part of `form`, or 0 if it is
// short.
size_t PartLength(absl::string_view text, absl::string_view form) {
  size_t length = kRedactedBytesMin;
  while (length <= text.size() && absl::StrContains(form, text.substr(0, length))) ++length;
  if (--length < kRedactedBytesMin) return 0;
  while (length < text.size() && (text[length] & 0xC0) == 0x80) ++length;  // Whole UTF-8 sequences.
  return length;
}

// The sandbox puts these digests into a dump. They have no salt, so they reveal a weak password.
// See: try/sandbox/internal/node/postgres/passwords.go
void RedactPasswordDigests(std::string& text) {
  constexpr std::string_view kPrefix = "password-digest:";
  for (size_t at = 0; (at = text.find(kPrefix, at)) != text.npos;) {
    at += kPrefix.size();
    const size_t end = std::min(text.find_first_not_of("0123456789abcdef", at), text.size());
    if (end > at) text.replace(at, end - at, kRedactedSecret);
  }
}

}  // namespace

Environment::Environment(const std::vector<std::string>& entries) {
  for (const std::string& entry : entries) {
    if (const size_t equals = entry.find('='); equals != std::string::npos) {
      variables_[entry.substr(0, equals)] = entry.substr(equals + 1);
    } else if (const char* value = std::getenv(entry.c_str())) {
      variables_[entry] = inherited_["${" + entry + "}"] = value;
      Hide(value, "${" + entry + "}");
    }
  }
}

void Environment::Hide(const std::string& value, const std::string& placeholder) {
  for (const std::string& form : FormsOf(value)) placeholders_.emplace(form, placeholder);
  for (const std::string& part : Base64PartsOf(value)) {
    placeholders_.emplace(part, placeholder);
    base64_parts_.insert(part);
  }
  if (value.size() >= kRedactedBytesMin && !std::ranges::all_of(value, absl::ascii_isalnum))
    encodable_.emplace(value, placeholder);
  const std::string word(absl::StripAsciiWhitespace(value));
  if (!word.empty() && word.size() < kRedactedBytesMin) short_values_.emplace(word, placeholder);
}

void Environment::HideShortValuesIn(const std::string& quotation) {
  const std::string text = Redact(quotation);
  const auto is_in_word = [&](size_t at) {
    return at < text.size() && absl::ascii_isalnum(text[at]);
  };
  std::string hidden;
  for (size_t at = 0; at < text.size();) {
    // The longest value that fits comes first in this order.
    const auto found = std::find_if(short_values_.rbegin(), short_values_.rend(), [&](auto& one) {
      return text.compare(at, one.first.size(), one.first) == 0 &&
             (at == 0 || !is_in_word(at - 1)) && !is_in_word(at + one.first.size());
    });
    const bool is_value = found != short_values_.rend();
    hidden += is_value ? found->second : text.substr(at, 1);
    at += is_value ? found->first.size() : 1;
  }
  if (hidden != text && quotation.size() >= kRedactedBytesMin)
    placeholders_.emplace(quotation, hidden);
}

void Environment::HideLogged(const std::string& line) {
  const std::string stripped(absl::StripAsciiWhitespace(line));
  const std::string joined = absl::StrReplaceAll(stripped, {{"\n", " "}, {"\t", " "}});
  for (const std::string& form : {line, stripped, joined, JsonEscaped(stripped)}) {
    if (form.size() >= kRedactedBytesMin) placeholders_[form] = kLoggedText;
  }
}

std::string Environment::Redact(std::string text) const {
  RedactPasswordDigests(text);
  if (placeholders_.empty()) return text;
  const bool may_be_encoded = text.find_first_of("%+") != std::string::npos;
  std::string redacted;
  for (absl::string_view rest = text; !rest.empty();) {
    std::pair<size_t, absl::string_view> longest;  // One value may start with another.
    const std::string_view start(rest.data(), std::min(rest.size(), kRedactedBytesMin));
    for (auto form = placeholders_.lower_bound(start);
         form != placeholders_.end() && form->first.starts_with(start); ++form) {
      const size_t length = MatchLength(rest, form->first);
      if (length > longest.first) longest = {length, form->second};
    }
    if (longest.first > 0 && base64_parts_.contains(std::string(rest.substr(0, longest.first)))) {
      // The neighbouring digits have the value's first and last bytes.
      while (!redacted.empty() && IsBase64Digit(redacted.back())) redacted.pop_back();
      longest.first = Base64Length(rest);
    }
    for (const auto& [value, placeholder] : encodable_) {
      if (!may_be_encoded) break;
      if (rest[0] != value[0] && rest[0] != '%' && rest[0] != '+') continue;
      const size_t length = EncodedLength(rest, value);
      if (length > longest.first) longest = {length, placeholder};
    }
    if (redacted.ends_with("...")) {  // The start of a value may have been cut off.
      for (const auto& [form, placeholder] : placeholders_) {
        const size_t length = PartLength(rest, form);
        if (length > longest.first) longest = {length, placeholder};
      }
    }
    absl::StrAppend(&redacted, longest.first > 0 ? longest.second : rest.substr(0, 1));
    rest.remove_prefix(std::max<size_t>(1, longest.first));
  }
  return redacted;
}

void Environment::RedactFields(google::protobuf::Message& message) const {
  using Field = google::protobuf::FieldDescriptor;
  const auto& access = *message.GetReflection();
  std::vector<const Field*> fields;
  access.ListFields(message, &fields);
  for (const Field* field : fields) {
    const std::string& name = field->name();
    const bool is_word =
        IsOneOf(name, {"verdict", "group", "actor", "change", "fault", "property", "id"});
    if (is_word || name == "schedule" || name == "files" || name.ends_with("_file")) continue;
    const bool is_text = field->cpp_type() == Field::CPPTYPE_STRING;
    const bool is_message = field->cpp_type() == Field::CPPTYPE_MESSAGE;
    if (!field->is_repeated()) {
      if (is_text) access.SetString(&message, field, Redact(access.GetString(message, field)));
      if (is_message) RedactFields(*access.MutableMessage(&message, field));
      continue;
    }
    for (int at = 0; at < access.FieldSize(message, field); ++at) {
      if (is_message) RedactFields(*access.MutableRepeatedMessage(&message, field, at));
      if (!is_text) continue;
      access.SetRepeatedString(&message, field, at,
                               Redact(access.GetRepeatedString(message, field, at)));
    }
  }
}

std::string Environment::Expand(const std::string& text) const {
  return absl::StrReplaceAll(text, inherited_);
}

std::string Environment::ExpandJson(const std::string& json) const {
  std::map<std::string, std::string> escaped = inherited_;
  for (auto& [placeholder, value] : escaped) value = JsonEscaped(value);
  return absl::StrReplaceAll(json, escaped);
}

}  // namespace try_
