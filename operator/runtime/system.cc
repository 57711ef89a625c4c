#include "operator/runtime/system.h"

#include <unistd.h>

#include <chrono>
#include <cstdio>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"
#include "lifecycle/api/rfc3339.h"

namespace ptah::runtime {
namespace {

void LogLine(absl::string_view level, absl::string_view message) {
  const std::string text =
      absl::StrReplaceAll(absl::Utf8SafeCEscape(message), {{"\\\"", "\""}, {"\\'", "'"}});
  const std::string time = lifecycle::api::FormatRfc3339(WallMs());
  std::fputs(absl::StrCat(time, " ", level, " ", text, "\n").c_str(), stderr);
}

}  // namespace

int64_t WallMs() {
  return std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
}

int64_t MonotonicMs() {
  static const auto start = std::chrono::steady_clock::now();
  return (std::chrono::steady_clock::now() - start) / std::chrono::milliseconds(1);
}

std::string Random16() {
  std::string bytes(16, '\0');
  const int result = getentropy(bytes.data(), bytes.size());
  STOPGAP_CHECK(result == 0, "getentropy failed");
  return bytes;
}

void LogInfo(absl::string_view message) { LogLine("INFO", message); }
void LogWarning(absl::string_view message) { LogLine("WARNING", message); }
void LogError(absl::string_view message) { LogLine("ERROR", message); }

}  // namespace ptah::runtime
