#include "model/growth.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "model/timeline.h"
#include "sim/state/parts.h"

namespace model {
namespace {

// Number of recent states to report on.
constexpr uint64_t kLastStates = 1000;
// One in this many new values is saved as an example.
constexpr uint64_t kSampleInterval = 64;
constexpr size_t kLinesShown = 4;

}  // namespace

void Growth::See(const sim::World& state) {
  ++states_;
  for (const auto& [name, digest] : sim::PartDigests(state, digest_)) {
    Part& part = parts_[name];
    if (!part.seen.insert(digest.lo).second) continue;
    part.new_at.push_back(states_);
    if (part.new_at.size() > kLastStates) part.new_at.erase(part.new_at.begin());
    if (part.seen.size() % kSampleInterval != 0) continue;
    part.before_last = std::exchange(part.last, state);
  }
}

std::string Growth::Describe() const {
  struct Line {
    uint64_t times;
    std::string name;
  };
  std::vector<Line> lines;
  const uint64_t from = states_ > kLastStates ? states_ - kLastStates : 0;
  for (const auto& [name, part] : parts_) {
    const auto first = std::upper_bound(part.new_at.begin(), part.new_at.end(), from);
    const auto times = static_cast<uint64_t>(part.new_at.end() - first);
    if (times > 0) lines.push_back({times, name});
  }
  std::stable_sort(lines.begin(), lines.end(),
                   [](const Line& a, const Line& b) { return a.times > b.times; });
  std::vector<std::string> parts;
  for (const Line& line : lines) {
    parts.push_back(absl::StrCat(line.name, " (new in ", line.times, ")"));
  }
  std::string text =
      absl::StrCat("of the last ", states_ - from, " states: ", absl::StrJoin(parts, ", "));
  if (lines.empty()) return text;
  const Part& foremost = parts_.at(lines.front().name);
  std::vector<std::string> shown = NewIn(foremost.last, foremost.before_last);
  if (shown.size() > kLinesShown) shown.resize(kLinesShown);
  if (!shown.empty()) absl::StrAppend(&text, "; such as ", absl::StrJoin(shown, "; "));
  return text;
}

}  // namespace model
