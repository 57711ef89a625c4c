#include "lifecycle/api/quantity.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <optional>

#include "absl/numeric/int128.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"

namespace lifecycle::api {
namespace {

constexpr absl::string_view kBinarySuffixes[] = {"", "Ki", "Mi", "Gi", "Ti", "Pi", "Ei"};
constexpr absl::string_view kDecimalSuffixes[] = {"n", "u", "m", "", "k", "M", "G", "T", "P", "E"};
constexpr int kNanoExponent = -9;
// These two limits keep the value in thousandths within 128 bits.
constexpr int kQuantityExponentMax = 18;
constexpr size_t kQuantityDigitsMax = 16;

struct QuantitySuffix {
  int power_of_ten = 0;
  int power_of_two = 0;
  bool is_exponent = false;
};

std::optional<QuantitySuffix> ParseQuantitySuffix(absl::string_view text) {
  for (int i = 0; i < std::ssize(kDecimalSuffixes); ++i) {
    if (text == kDecimalSuffixes[i]) return QuantitySuffix{.power_of_ten = kNanoExponent + 3 * i};
  }
  for (int i = 0; i < std::ssize(kBinarySuffixes); ++i) {
    if (text == kBinarySuffixes[i]) return QuantitySuffix{.power_of_two = 10 * i};
  }
  int exponent = 0;
  if ((text[0] != 'e' && text[0] != 'E') || !absl::SimpleAtoi(text.substr(1), &exponent) ||
      exponent < -kQuantityExponentMax || exponent > kQuantityExponentMax) {
    return std::nullopt;
  }
  return QuantitySuffix{.power_of_ten = exponent, .is_exponent = true};
}

std::string FormatQuantity(absl::uint128 thousandths, const QuantitySuffix& original) {
  if (thousandths == 0) return "0";
  absl::uint128 value = thousandths;
  if (original.power_of_two > 0 && value % (1024 * 1000) == 0) {
    size_t suffix = 0;
    for (value /= 1000; value % 1024 == 0 && suffix + 1 < std::size(kBinarySuffixes); ++suffix) {
      value /= 1024;
    }
    return absl::StrFormat("%d%s", value, kBinarySuffixes[suffix]);
  }
  int exponent = -3;
  for (; value % 1000 == 0 && exponent < kQuantityExponentMax; exponent += 3) value /= 1000;
  if (original.is_exponent && exponent != 0) return absl::StrFormat("%de%d", value, exponent);
  return absl::StrFormat("%d%s", value, kDecimalSuffixes[(exponent - kNanoExponent) / 3]);
}

}  // namespace

std::string CanonicalQuantity(absl::string_view text) {
  const absl::string_view number = absl::StripPrefix(text, "+");
  std::string digits(number.substr(0, number.find_first_not_of("0123456789.")));
  const std::optional<QuantitySuffix> suffix = ParseQuantitySuffix(number.substr(digits.size()));
  const size_t point = std::min(digits.find('.'), digits.size());
  digits.erase(point, 1);
  uint64_t mantissa = 0;
  if (!suffix || digits.size() > kQuantityDigitsMax || !absl::SimpleAtoi(digits, &mantissa)) {
    return std::string(text);
  }
  absl::uint128 thousandths = absl::uint128(mantissa) << suffix->power_of_two;
  int exponent = suffix->power_of_ten + 3 - static_cast<int>(digits.size() - point);
  for (; exponent > 0; --exponent) thousandths *= 10;
  for (; exponent < 0; ++exponent) thousandths = (thousandths + 9) / 10;
  return FormatQuantity(thousandths, *suffix);
}

void CanonicalizeQuantities(ResourceList* resources) {
  for (auto& entry : *resources) entry.second = CanonicalQuantity(entry.second);
}

}  // namespace lifecycle::api
