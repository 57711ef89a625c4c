#include "reports/render/colour.h"

#include <unistd.h>

#include <cstdio>
#include <cstdlib>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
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
  for (const char c : text) {
    const bool is_control = absl::ascii_iscntrl(c) && c != '\n' && c != '\t';
    printable += is_control ? absl::CHexEscape(std::string(1, c)) : std::string(1, c);
  }
  return printable;
}

void Print(const std::string& text) {
  const std::string printable = Printable(text);
  std::fputs(WantsColour() ? Coloured(printable).c_str() : printable.c_str(), stdout);
}

}  // namespace reports
