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

using Kind = Difference::Kind;

// Turns "Job default/a-*3" into "Job default/a-*".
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
  return difference.kind == Kind::kField && absl::StartsWith(difference.field, "status");
}

// Returns a sort key that puts the traces that are easiest to follow first.
auto Complexity(const std::vector<RunResult>& results, size_t number) {
  const RunResult& result = results[number];
  size_t steps = 0;
  size_t faults = 0;
  const TraceStep* first = nullptr;
  for (const TraceStep* trace = result.trace.get(); trace != nullptr; trace = trace->before.get()) {
    ++steps;
    if (trace->fault.kind != Fault::Kind::kNone) ++faults;
    first = trace;
  }
  return std::tuple(faults, steps, first == nullptr ? 0 : first->position, number);
}

bool IsFaultFree(const TraceStep& last) {
  for (const TraceStep* trace = &last; trace != nullptr; trace = trace->before.get()) {
    if (trace->fault.kind != Fault::Kind::kNone || trace->entry.crash_point.ordinal != 0)
      return false;
  }
  return true;
}

}  // namespace

Differences Roots(const Differences& differences) {
  std::set<std::pair<Kind, std::string>> objects;
  for (const Difference& difference : differences) {
    objects.emplace(difference.kind, difference.object);
  }
  std::set<Difference> roots;
  std::set<Difference> statuses;
  for (const Difference& difference : differences) {
    if (objects.count({difference.kind, difference.owner}) > 0) continue;
    Difference root = {.kind = difference.kind,
                       .object = WithoutNumbers(difference.object),
                       .field = difference.field};
    (IsAboutStatus(difference) ? statuses : roots).insert(std::move(root));
  }
  const std::set<Difference>& listed = roots.empty() ? statuses : roots;
  return {listed.begin(), listed.end()};
}

std::vector<Cause> GroupByCause(const std::vector<RunResult>& results) {
  std::map<Differences, std::vector<size_t>> alike;
  for (size_t i = 0; i < results.size(); ++i) {
    if (!results[i].differences.empty()) alike[Roots(results[i].differences)].push_back(i);
  }
  // A result whose roots include those of a known cause is attributed to that cause, so process the
  // smallest sets first.
  std::vector<std::pair<Differences, std::vector<size_t>>> groups(alike.begin(), alike.end());
  std::stable_sort(groups.begin(), groups.end(), [](const auto& a, const auto& b) {
    return std::tuple(a.first.size(), a.second) < std::tuple(b.first.size(), b.second);
  });
  std::vector<Cause> causes;
  for (const auto& [roots, numbers] : groups) {
    bool known = false;
    for (Cause& cause : causes) {
      if (!std::includes(roots.begin(), roots.end(), cause.differences.begin(),
                         cause.differences.end())) {
        continue;
      }
      cause.results.insert(cause.results.end(), numbers.begin(), numbers.end());
      known = true;
    }
    if (!known) causes.push_back({.differences = roots, .results = numbers});
  }
  const auto simpler = [&](size_t a, size_t b) {
    return Complexity(results, a) < Complexity(results, b);
  };
  for (Cause& cause : causes) {
    std::sort(cause.results.begin(), cause.results.end(), simpler);
    const auto reference = [&](size_t index) { return IsFaultFree(*results[index].trace); };
    if (std::any_of(cause.results.begin(), cause.results.end(), reference)) {
      cause.reproduced = Cause::Reproduced::kWithoutFaults;
    }
  }
  std::sort(causes.begin(), causes.end(), [&](const Cause& a, const Cause& b) {
    return simpler(a.results.front(), b.results.front());
  });
  return causes;
}

}  // namespace live
