#include "base/nearest.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace base {
namespace {

// Returns the length of the longest common substring.
size_t InCommon(absl::string_view one, absl::string_view other) {
  size_t most = 0;
  for (size_t from = 0; from < one.size(); ++from) {
    while (from + most < one.size() && absl::StrContains(other, one.substr(from, most + 1))) ++most;
  }
  return most;
}

}  // namespace

std::vector<std::string> NearestTo(const std::string& name, const std::vector<std::string>& all) {
  constexpr size_t kNearestMax = 3;
  std::vector<std::string> nearest;
  for (const std::string& one : all) {
    if (2 * InCommon(name, one) > name.size()) nearest.push_back(one);
  }
  std::stable_sort(nearest.begin(), nearest.end(), [&](const auto& one, const auto& other) {
    return InCommon(name, one) > InCommon(name, other);
  });
  if (nearest.size() > kNearestMax) nearest.resize(kNearestMax);
  return nearest;
}

std::string DidYouMean(const std::string& name, const std::vector<std::string>& all) {
  const std::vector<std::string> nearest = NearestTo(name, all);
  return nearest.empty() ? "; see --help" : absl::StrCat("; did you mean ", nearest[0], "?");
}

}  // namespace base
