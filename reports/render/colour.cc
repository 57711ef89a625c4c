#include "reports/render/colour.h"

#include <unistd.h>

#include <cstdio>
#include <cstdlib>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_format.h"
#include "absl/strings/string_view.h"

namespace reports {
namespace {

bool WantsColour() {
  const char* no = std::getenv("NO_COLOR");
  const char* terminal = std::getenv("TERM");
  return isatty(STDOUT_FILENO) == 1 && (no == nullptr || no[0] == '\0') &&
         (terminal == nullptr || absl::string_view(terminal) != "dumb");
}

// Keywords and their colours. The first match wins.
struct Mark {
  const char* word;
  const char* colour;
};
constexpr Mark kMarks[] = {
    {"BUG ", "\033[1;31m"},         {"WARNING ", "\033[1;33m"},     {"VIOLATED", "\033[1;31m"},
    {"VIOLATION", "\033[1;31m"},    {"FAULT", "\033[1;33m"},        {"UNREACHED", "\033[1;31m"},
    {"CHANGED", "\033[1;33m"},      {"STALE", "\033[1;33m"},        {", readable", "\033[32m"},
    {"  unreadable", "\033[1;31m"}, {": unreadable", "\033[1;31m"}, {"passed: ", "\033[1;32m"},
    {"  readable", "\033[32m"},     {"HOLE", "\033[1;31m"},         {": holes", "\033[1;31m"},
    {"FIRST SIGN", "\033[1;31m"},
};
constexpr char kPlain[] = "\033[0m";

}  // namespace

std::string Coloured(const std::string& text) {
  std::string coloured;
  size_t at = 0;
  while (at < text.size()) {
    const Mark* found = nullptr;
    for (const Mark& mark : kMarks) {
      if (text.compare(at, absl::string_view(mark.word).size(), mark.word) == 0) {
        found = &mark;
        break;
      }
    }
    if (found == nullptr) {
      coloured += text[at++];
      continue;
    }
    coloured += found->colour;
    coloured += found->word;
    coloured += kPlain;
    at += absl::string_view(found->word).size();
  }
  return coloured;
}

std::string Printable(const std::string& text) {
  std::string printable;
  bool starts_line = true;  // Apart from white space, which GitHub's runner ignores too.
  for (absl::string_view rest = text; !rest.empty();) {
    const char c = rest[0];
    const bool is_c0 = absl::ascii_iscntrl(c) && c != '\n' && c != '\t';
    const bool is_c1 = c == '\xC2' && rest.size() > 1 && (rest[1] & 0xE0) == 0x80;
    const bool is_command =
        (starts_line && absl::StartsWith(rest, "::")) || absl::StartsWith(rest, "##[");
    const size_t size = is_c1 ? 2 : 1;
    if (is_command) {
      absl::StrAppendFormat(&printable, "\\x%02x", c);
    } else if (is_c0 || is_c1) {
      printable += absl::CHexEscape(rest.substr(0, size));
    } else {
      printable += c;
    }
    starts_line = c == '\n' || (starts_line && !absl::ascii_isgraph(c));
    rest.remove_prefix(size);
  }
  return printable;
}

void Print(const std::string& text) {
  const std::string printable = Printable(text);
  std::fputs(WantsColour() ? Coloured(printable).c_str() : printable.c_str(), stdout);
}

}  // namespace reports
