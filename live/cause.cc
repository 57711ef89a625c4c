#include "live/cause.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"

namespace live {
namespace {

using What = Difference::What;

// "Job default/a-*3" is one of "Job default/a-*".
std::string WithoutNumbers(const std::string& title) {
  std::string text;
  bool after_star = false;
  for (const char c : title) {
    if (after_star && absl::ascii_isdigit(c)) continue;
    after_star = c == '*';
    text += c;
  }
  return text;
}

bool IsAboutStatus(const Difference& difference) {
  return difference.what == What::kField && absl::StartsWith(difference.field, "status");
}

// How plain a way is to somebody who wants to see for himself.
auto Plainness(const std::vector<Ending>& endings, size_t number) {
  const Ending& ending = endings[number];
  size_t steps = 0;
  size_t harms = 0;
  const Past* first = nullptr;
  for (const Past* past = ending.past.get(); past != nullptr; past = past->before.get()) {
    ++steps;
    if (past->harm.what != Harm::Kind::kNone) ++harms;
    first = past;
  }
  return std::tuple(harms, steps, first == nullptr ? 0 : first->place, number);
}

// Whether nothing went wrong on the way.
bool IsUndisturbed(const Past& last) {
  for (const Past* past = &last; past != nullptr; past = past->before.get()) {
    if (past->harm.what != Harm::Kind::kNone || past->entry.crash_point.ordinal != 0) return false;
  }
  return true;
}

}  // namespace

Differences Roots(const Differences& differences) {
  std::set<std::pair<What, std::string>> objects;
  for (const Difference& difference : differences) {
    objects.emplace(difference.what, difference.object);
  }
  std::set<Difference> roots;
  std::set<Difference> statuses;
  for (const Difference& difference : differences) {
    if (objects.count({difference.what, difference.owner}) > 0) continue;
    Difference root = {.what = difference.what,
                       .object = WithoutNumbers(difference.object),
                       .field = difference.field};
    (IsAboutStatus(difference) ? statuses : roots).insert(std::move(root));
  }
  const std::set<Difference>& told = roots.empty() ? statuses : roots;
  return {told.begin(), told.end()};
}

std::vector<Cause> GroupByCause(const std::vector<Ending>& endings) {
  std::map<Differences, std::vector<size_t>> alike;
  for (size_t i = 0; i < endings.size(); ++i) {
    if (!endings[i].differences.empty()) alike[Roots(endings[i].differences)].push_back(i);
  }
  // An end that shows more than a known cause is that cause, and something that follows from it. So
  // those that show least come first.
  std::vector<std::pair<Differences, std::vector<size_t>>> groups(alike.begin(), alike.end());
  std::stable_sort(groups.begin(), groups.end(), [](const auto& a, const auto& b) {
    return std::tuple(a.first.size(), a.second) < std::tuple(b.first.size(), b.second);
  });
  std::vector<Cause> causes;
  for (const auto& [roots, numbers] : groups) {
    bool known = false;
    for (Cause& cause : causes) {
      if (!std::includes(roots.begin(), roots.end(), cause.shows.begin(), cause.shows.end())) {
        continue;
      }
      cause.ways.insert(cause.ways.end(), numbers.begin(), numbers.end());
      known = true;
    }
    if (!known) causes.push_back({.shows = roots, .ways = numbers});
  }
  const auto plainer = [&](size_t a, size_t b) {
    return Plainness(endings, a) < Plainness(endings, b);
  };
  for (Cause& cause : causes) {
    std::sort(cause.ways.begin(), cause.ways.end(), plainer);
    const auto undisturbed = [&](size_t way) { return IsUndisturbed(*endings[way].past); };
    if (std::any_of(cause.ways.begin(), cause.ways.end(), undisturbed)) {
      cause.again = Cause::Again::kAlways;
    }
  }
  std::sort(causes.begin(), causes.end(), [&](const Cause& a, const Cause& b) {
    return plainer(a.ways.front(), b.ways.front());
  });
  return causes;
}

}  // namespace live
