#include "try/state/times.h"

#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/time/time.h"

namespace try_ {

std::optional<int64_t> ParseUnixTime(absl::string_view text) {
  constexpr size_t kSecondDigits = 10, kNanosecondDigits = 19;
  const absl::string_view digits = text.substr(0, text.find('.'));
  const bool has_unit = digits.size() >= kSecondDigits && digits.size() <= kNanosecondDigits &&
                        (digits.size() - kSecondDigits) % 3 == 0;
  int64_t seconds = 0;
  if (!has_unit || !absl::c_all_of(digits, absl::ascii_isdigit) ||
      !absl::SimpleAtoi(digits.substr(0, kSecondDigits), &seconds))
    return std::nullopt;
  return seconds * 1000;
}

std::optional<int64_t> ParseTimestamp(absl::string_view text) {
  absl::Time time;
  if (absl::ParseTime(absl::RFC3339_full, text, &time, nullptr)) return absl::ToUnixMillis(time);
  if (!absl::StartsWith(text, "20") || absl::StartsWith(text, "20:")) return ParseUnixTime(text);
  std::string digits;
  absl::c_copy_if(text, std::back_inserter(digits), absl::ascii_isdigit);
  constexpr size_t kHourDigits = 10, kAllDigits = 14;
  if (digits.size() < kHourDigits) return std::nullopt;
  digits.resize(kAllDigits, '0');
  // %Y would take all digits.
  if (!absl::ParseTime("%E4Y%m%d%H%M%S", digits, &time, nullptr)) return ParseUnixTime(text);
  return absl::ToUnixMillis(time);
}

}  // namespace try_
