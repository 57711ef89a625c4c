#include "try/commands/question.h"

#include <unistd.h>

#include <cstdio>

#include "absl/strings/ascii.h"
#include "try/state/text.h"

namespace try_ {

bool CanAsk() { return isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) == 1; }

std::string AskForLine(const std::string& prompt) {
  if (!CanAsk()) return "";
  std::fprintf(stderr, "%s ", prompt.c_str());
  char answer[4096] = "";  // A terminal's longest line.
  if (std::fgets(answer, sizeof(answer), stdin) == nullptr) return "";
  return std::string(absl::StripAsciiWhitespace(answer));
}

bool Ask(const char* question) {
  return IsOneOf(absl::AsciiStrToLower(AskForLine(std::string(question) + " [y/N]")), {"y", "yes"});
}

}  // namespace try_
