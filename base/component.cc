#include "base/component.h"

#include <unistd.h>

#include <array>
#include <cstdio>
#include <filesystem>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "base/command.h"

namespace base {

absl::StatusOr<std::string> Component(const std::string& name, const std::string& archived) {
  const std::string variable =
      "STOPGAP_" + absl::StrReplaceAll(absl::AsciiStrToUpper(name), {{"-", "_"}});
  std::string path = GetEnv(variable.c_str());
  if (!path.empty()) return path;

  const std::string root = GetEnv("STOPGAP_ROOT");
  if (root.empty() || access((root + "/tools/setup/component").c_str(), X_OK) != 0) {
    if (archived.empty()) return UsageError(name, " is available only in a source checkout");
    if (!archived.starts_with("./")) return archived;
    std::error_code error;
    return std::filesystem::read_symlink("/proc/self/exe", error).parent_path() /
           archived.substr(2);
  }
  // The script keeps the terminal, for its progress messages and for sudo.
  std::FILE* output = popen(("\"$STOPGAP_ROOT/tools/setup/component\" " + name).c_str(), "re");
  if (output == nullptr) return UsageError("cannot start tools/setup/component");
  std::array<char, 4096> buffer;
  path.assign(buffer.data(), std::fread(buffer.data(), 1, buffer.size(), output));
  if (pclose(output) != 0) return UsageError("`tools/setup/component ", name, "` failed");
  return path;
}

}  // namespace base
