#include "base/command.h"

#include <cstdio>
#include <cstdlib>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace base {

void Warn(absl::string_view message) {
  std::string line;
  for (const char c : message) {
    const bool control = static_cast<unsigned char>(c) < 0x20 || c == 0x7f;
    line += control ? absl::CHexEscape(std::string(1, c)) : std::string(1, c);
  }
  absl::StrReplaceAll({{"##[", "\\x23#["}}, &line);  // GitHub's runner would take it for a command.
  std::fprintf(stderr, "stopgap: %s\n", line.c_str());
}

std::string GetEnv(const char* name, const std::string& fallback) {
  const char* value = std::getenv(name);
  return value == nullptr || value[0] == '\0' ? fallback : value;
}

std::string ShellCommand(const std::vector<std::string>& words) {
  constexpr char kPlain[] =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-+=:,@%";
  std::string line;
  for (const std::string& word : words) {
    const bool is_plain = !word.empty() && word.find_first_not_of(kPlain) == std::string::npos;
    absl::StrAppend(
        &line, line.empty() ? "" : " ",
        is_plain ? word : absl::StrCat("'", absl::StrReplaceAll(word, {{"'", "'\\''"}}), "'"));
  }
  return line;
}

std::string ReplayCommand(const std::string& file) {
  return file.empty() ? "" : absl::StrCat(Program(), " replay ", ShellCommand({file}));
}

}  // namespace base
