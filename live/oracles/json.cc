#include "live/json.h"

#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace live {
namespace {

// Deeper than any object of a cluster, and shallow enough for the stack.
constexpr int kDepthMax = 200;

void AppendUtf8(uint32_t point, std::string& out) {
  const auto tail = [&](int shift) { out += static_cast<char>(0x80 | (point >> shift & 0x3f)); };
  if (point < 0x80) {
    out += static_cast<char>(point);
  } else if (point < 0x800) {
    out += static_cast<char>(0xc0 | point >> 6);
    tail(0);
  } else if (point < 0x10000) {
    out += static_cast<char>(0xe0 | point >> 12);
    tail(6);
    tail(0);
  } else {
    out += static_cast<char>(0xf0 | point >> 18);
    tail(12);
    tail(6);
    tail(0);
  }
}

class Parser {
 public:
  explicit Parser(absl::string_view text) : rest_(text) {}

  std::optional<Json> Whole() {
    Json value;
    if (!Value(value, 0)) return std::nullopt;
    Space();
    if (!rest_.empty()) return std::nullopt;
    return value;
  }

 private:
  void Space() { rest_ = absl::StripLeadingAsciiWhitespace(rest_); }
  bool Take(absl::string_view what) {
    Space();
    return absl::ConsumePrefix(&rest_, what);
  }

  bool Value(Json& value, int depth) {
    if (depth > kDepthMax) return false;
    if (Take("{")) return Fields(value, depth);
    if (Take("[")) return Items(value, depth);
    if (Take("\"")) {
      value.kind = Json::Kind::kText;
      return Text(value.text);
    }
    if (Take("null")) return true;
    for (const absl::string_view word : {"true", "false"}) {
      if (!Take(word)) continue;
      value = Json(word == "true");
      return true;
    }
    return Number(value);
  }

  bool Fields(Json& value, int depth) {
    value.kind = Json::Kind::kObject;
    if (Take("}")) return true;
    do {
      std::string name;
      if (!Take("\"") || !Text(name) || !Take(":")) return false;
      if (!Value(value.fields[name], depth + 1)) return false;
    } while (Take(","));
    return Take("}");
  }

  bool Items(Json& value, int depth) {
    value.kind = Json::Kind::kList;
    if (Take("]")) return true;
    do {
      if (!Value(value.items.emplace_back(), depth + 1)) return false;
    } while (Take(","));
    return Take("]");
  }

  bool Number(Json& value) {
    const size_t end = std::min(rest_.find_first_not_of("+-.0123456789eE"), rest_.size());
    if (end == 0) return false;
    value.kind = Json::Kind::kNumber;
    value.text = std::string(rest_.substr(0, end));
    rest_.remove_prefix(end);
    return true;
  }

  // After the opening quotation mark.
  bool Text(std::string& out) {
    for (;;) {
      const size_t plain = rest_.find_first_of("\"\\");
      if (plain == absl::string_view::npos) return false;
      out.append(rest_.data(), plain);
      const bool ends = rest_[plain] == '"';
      rest_.remove_prefix(plain + 1);
      if (ends) return true;
      if (!Escaped(out)) return false;
    }
  }

  bool Escaped(std::string& out) {
    if (rest_.empty()) return false;
    const char mark = rest_.front();
    rest_.remove_prefix(1);
    constexpr absl::string_view kMarks = "\"\\/bfnrt";
    constexpr absl::string_view kMeant = "\"\\/\b\f\n\r\t";
    const size_t at = kMarks.find(mark);
    if (at != absl::string_view::npos) {
      out += kMeant[at];
      return true;
    }
    uint32_t point = 0;
    if (mark != 'u' || !Unit(point)) return false;
    uint32_t low = 0;
    if (point >= 0xd800 && point < 0xdc00 && absl::ConsumePrefix(&rest_, "\\u") && Unit(low)) {
      point = 0x10000 + ((point - 0xd800) << 10) + (low - 0xdc00);
    }
    AppendUtf8(point, out);
    return true;
  }

  bool Unit(uint32_t& unit) {
    const absl::string_view digits = rest_.substr(0, 4);
    rest_.remove_prefix(digits.size());
    return digits.size() == 4 && absl::SimpleHexAtoi(digits, &unit);
  }

  absl::string_view rest_;
};

void AppendQuoted(absl::string_view text, std::string& out) {
  out += '"';
  for (const char c : text) {
    if (c == '"' || c == '\\') {
      out += '\\';
      out += c;
    } else if (c == '\n') {
      out += "\\n";
    } else if (static_cast<unsigned char>(c) < 0x20) {
      absl::StrAppend(&out, "\\u", absl::Hex(static_cast<unsigned char>(c), absl::kZeroPad4));
    } else {
      out += c;
    }
  }
  out += '"';
}

// `indent` is the number of spaces before the value's own lines; below 0, all is on one line.
void Append(const Json& value, int indent, std::string& out) {
  const int below = indent < 0 ? -1 : indent + 2;
  const auto line = [&](int spaces) {
    if (indent >= 0) out.append("\n").append(static_cast<size_t>(spaces), ' ');
  };
  switch (value.kind) {
    case Json::Kind::kNull:
      out += "null";
      return;
    case Json::Kind::kBool:
    case Json::Kind::kNumber:
      out += value.text;
      return;
    case Json::Kind::kText:
      AppendQuoted(value.text, out);
      return;
    case Json::Kind::kList: {
      const char* separator = "";
      out += '[';
      for (const Json& item : value.items) {
        out += separator;
        separator = ",";
        line(below);
        Append(item, below, out);
      }
      if (!value.items.empty()) line(indent);
      out += ']';
      return;
    }
    case Json::Kind::kObject: {
      const char* separator = "";
      out += '{';
      for (const auto& [name, field] : value.fields) {
        out += separator;
        separator = ",";
        line(below);
        AppendQuoted(name, out);
        out += indent < 0 ? ":" : ": ";
        Append(field, below, out);
      }
      if (!value.fields.empty()) line(indent);
      out += '}';
      return;
    }
  }
}

}  // namespace

const Json* Json::Find(absl::string_view name) const {
  const auto found = fields.find(std::string(name));
  return found == fields.end() ? nullptr : &found->second;
}

std::string Json::TextOf(absl::string_view name) const {
  const Json* value = Find(name);
  return value == nullptr || !value->IsText() ? "" : value->text;
}

int64_t Json::NumberOf(absl::string_view name) const {
  const Json* value = Find(name);
  int64_t number = 0;
  if (value == nullptr || value->kind != Kind::kNumber) return 0;
  return absl::SimpleAtoi(value->text, &number) ? number : 0;
}

bool Json::IsTrue(absl::string_view name) const {
  const Json* value = Find(name);
  return value != nullptr && value->kind == Kind::kBool && value->text == "true";
}

std::optional<Json> ParseJson(absl::string_view text) { return Parser(text).Whole(); }

std::string PrintJson(const Json& value) {
  std::string out;
  Append(value, -1, out);
  return out;
}

std::string PrintJsonIndented(const Json& value) {
  std::string out;
  Append(value, 0, out);
  return out + "\n";
}

}  // namespace live
