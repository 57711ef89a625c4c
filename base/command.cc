#include "base/command.h"

#include <cstdio>
#include <cstdlib>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"

namespace base {

absl::StatusOr<ShardNumber> ParseShard(const std::string& text) {
  constexpr uint32_t kShardsMax = 1000;
  const std::vector<std::string> parts = absl::StrSplit(text, '/');
  uint32_t number = 0, count = 0;
  if (parts.size() != 2 || !absl::SimpleAtoi(parts[0], &number) ||
      !absl::SimpleAtoi(parts[1], &count) || number < 1 || number > count || count > kShardsMax) {
    return UsageError("--shard: expected K/N with 1 <= K <= N <= ", kShardsMax, ", got ", text);
  }
  return ShardNumber{number, count};
}

void Warn(absl::string_view message) {
  std::string line;
  for (const char c : message) {
    const bool control = static_cast<unsigned char>(c) < 0x20 || c == 0x7f;
    line += control ? absl::CHexEscape(std::string(1, c)) : std::string(1, c);
  }
  std::fprintf(stderr, "stopgap: %s\n", line.c_str());
}

std::string GetEnv(const char* name, const std::string& fallback) {
  const char* value = std::getenv(name);
  return value == nullptr || value[0] == '\0' ? fallback : value;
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

}  // namespace base
