#include "try/question.h"

#include <unistd.h>

#include <cstdio>

#include "absl/strings/ascii.h"
#include "try/state/text.h"

namespace try_ {

bool CanAsk() { return isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) == 1; }

bool Ask(const char* question) {
  if (!CanAsk()) return false;
  std::fprintf(stderr, "%s [y/N] ", question);
  char answer[16] = "";
  if (std::fgets(answer, sizeof(answer), stdin) == nullptr) return false;
  return IsOneOf(absl::AsciiStrToLower(absl::StripAsciiWhitespace(answer)), {"y", "yes"});
}

}  // namespace try_
