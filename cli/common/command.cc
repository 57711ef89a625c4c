#include "cli/common/command.h"

#include <cstdio>
#include <cstdlib>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace cli {

int Refuse(const std::string& message) {
  // One line, whatever was quoted in it.
  std::string line;
  for (const char c : message) {
    const bool control = static_cast<unsigned char>(c) < 0x20 || c == 0x7f;
    line += control ? absl::CHexEscape(std::string(1, c)) : std::string(1, c);
  }
  std::fprintf(stderr, "stopgap: %s\n", line.c_str());
  return kWrongInput;
}

std::string Root() {
  const char* root = std::getenv("STOPGAP_ROOT");
  return root == nullptr || root[0] == '\0' ? "." : root;
}

std::string Program() {
  const char* called = std::getenv("STOPGAP_CALLED");
  return called == nullptr || called[0] == '\0' ? "./stopgap" : called;
}

std::string ReplayCommand(const std::string& file) {
  if (file.empty()) return "";
  constexpr char kPlain[] =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-+=:,@%";
  const bool plain = file.find_first_not_of(kPlain) == std::string::npos;
  const std::string quoted =
      plain ? file : absl::StrCat("'", absl::StrReplaceAll(file, {{"'", "'\\''"}}), "'");
  return absl::StrCat(Program(), " replay ", quoted);
}

std::string Revision() {
  const char* revision = std::getenv("STOPGAP_REVISION");
  return revision == nullptr || revision[0] == '\0' ? "unknown" : revision;
}

}  // namespace cli
