#include "lifecycle/api/rfc3339.h"

#include "absl/strings/ascii.h"
#include "absl/time/time.h"

namespace lifecycle::api {
namespace {

constexpr char kSecondsFormat[] = "%E4Y-%m-%dT%H:%M:%SZ";
constexpr char kMillisFormat[] = "%E4Y-%m-%dT%H:%M:%E3SZ";
constexpr char kMicrosFormat[] = "%E4Y-%m-%dT%H:%M:%E6SZ";

std::string FormatUtc(absl::string_view format, absl::Time time) {
  return absl::FormatTime(format, time, absl::UTCTimeZone());
}

// Abseil accepts several spellings of one time, so callers format the result and compare.
std::optional<absl::Time> ParseUtc(absl::string_view text) {
  // Abseil also accepts negative years, "infinite-past" and "infinite-future".
  if (text.empty() || !absl::ascii_isdigit(text.front())) return std::nullopt;
  absl::Time time;
  if (!absl::ParseTime("%E4Y-%m-%dT%H:%M:%E*SZ", text, &time, nullptr)) return std::nullopt;
  return time;
}

}  // namespace

std::string FormatRfc3339(int64_t ms) {
  return FormatUtc(ms % 1000 == 0 ? kSecondsFormat : kMillisFormat, absl::FromUnixMillis(ms));
}

std::optional<int64_t> ParseRfc3339(absl::string_view text) {
  const std::optional<absl::Time> time = ParseUtc(text);
  if (!time || FormatRfc3339(absl::ToUnixMillis(*time)) != text) return std::nullopt;
  return absl::ToUnixMillis(*time);
}

std::string FormatMicroTime(int64_t ms) {
  return FormatUtc(kMicrosFormat, absl::FromUnixMillis(ms));
}

std::optional<int64_t> ParseMicroTime(absl::string_view text) {
  const std::optional<absl::Time> time = ParseUtc(text);
  if (!time || FormatUtc(kMicrosFormat, *time) != text) return std::nullopt;
  return absl::ToUnixMillis(*time);
}

}  // namespace lifecycle::api
