#include "try/table/recovery.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "try/state/text.h"
#include "try/state/write_name.h"

namespace try_ {
namespace {

using Clauses = std::vector<std::string>;
using DeedCounts = std::map<std::string, size_t>;

// The bounds lie between the usual timeouts, so that a jitter does not cross one.
const char* RoundedWait(int64_t ms) {
  constexpr int64_t kMinute = 60'000, kHour = 60 * kMinute;
  if (ms < 160'000) return "about a minute";
  if (ms < 40 * kMinute) return "several minutes";
  return ms < 5 * kHour / 2 ? "about an hour" : "hours";
}

int64_t LongestPauseMs(const Course& course) {
  int64_t longest_ms = 0, last_ms = course.start_ms;
  for (const DurableWrite& write : course.writes)
    longest_ms = std::max(longest_ms, write.ms - std::exchange(last_ms, write.ms));
  return longest_ms;
}

// The first write may be one that the usual course also makes only late.
int64_t ExtraWaitMs(const Course& usual, const Course& found) {
  if (found.writes.empty()) return 0;
  const DurableWrite& first = found.writes[0];
  const auto same = std::ranges::find(usual.writes, first.name, &DurableWrite::name);
  const int64_t usual_ms = same == usual.writes.end() ? 0 : same->ms - usual.start_ms;
  return std::max(first.ms - found.start_ms - usual_ms,
                  LongestPauseMs(found) - LongestPauseMs(usual));
}

DeedCounts CountDeeds(const std::vector<DurableWrite>& writes) {
  DeedCounts counts;
  for (const DurableWrite& write : writes) {
    for (const Deed& deed : write.deeds) ++counts[deed.text];
  }
  return counts;
}

// Returns the named deeds of `writes` beyond those of `other`, each once and in their order.
std::vector<Deed> SurplusOf(const std::vector<DurableWrite>& writes, DeedCounts other) {
  std::vector<Deed> surplus;
  for (const DurableWrite& write : writes) {
    for (const Deed& deed : write.deeds) {
      size_t& left = other[deed.text];
      if (left > 0) {
        --left;
      } else if (deed.is_named && !std::ranges::contains(surplus, deed.text, &Deed::text)) {
        surplus.push_back(deed);
      }
    }
  }
  return surplus;
}

// Keeps the first `most` clauses, and counts the rest.
void Shorten(size_t most, const char* verb, Clauses& clauses) {
  const size_t count = clauses.size();
  if (count <= most + 1) return;
  clauses.resize(most);
  clauses.push_back(absl::StrCat(verb, " ", count - most, " other changes"));
}

// Joins neighbours that differ only in their call or statement: "sends `A` and `B` to Pod `a`".
Clauses WithJoinedCalls(const Clauses& clauses) {
  const auto parts_of = [](const std::string& clause) -> std::vector<std::string> {
    return absl::StrSplit(clause, absl::MaxSplits('`', 2));
  };
  const auto are_alike = [&](const std::string& one, const std::string& other) {
    const std::vector<std::string> a = parts_of(one), b = parts_of(other);
    return a.size() == 3 && b.size() == 3 && a[0] == b[0] && a[2] == b[2] &&
           IsOneOf(a[0], {"sends ", "has the database commit "});
  };
  Clauses joined;
  for (const auto& group : clauses | std::views::chunk_by(are_alike)) {
    std::string& text = joined.emplace_back(group.front());
    if (group.size() == 1) continue;
    const std::vector<std::string> frame = parts_of(text);
    text = frame[0];
    for (const auto& [at, clause] : std::views::enumerate(group)) {
      const char* separator = at == 0 ? "" : at + 1 == std::ssize(group) ? " and " : ", ";
      absl::StrAppend(&text, separator, "`", parts_of(clause)[1], "`");
    }
    text += frame[2];
  }
  return joined;
}

// What the run without faults never does comes first, and then each repeated creation or call.
Clauses Additions(const Course& usual, const Course& found, const DeedCounts& earlier) {
  constexpr size_t kListedMax = 3;
  const DeedCounts expected = CountDeeds(usual.writes);
  const auto is_repeated = [&](const Deed& deed) {
    return earlier.contains(deed.text) || expected.contains(deed.text);
  };
  std::vector<Deed> deeds = SurplusOf(found.writes, expected);
  std::ranges::stable_sort(
      deeds, {}, [&](const Deed& one) { return std::pair(is_repeated(one), !one.counts); });
  Clauses clauses;
  for (const Deed& deed : deeds) clauses.push_back(deed.text + (is_repeated(deed) ? " again" : ""));
  Shorten(kListedMax, "makes", clauses);
  return WithJoinedCalls(clauses);
}

// A field that is set less often, but still set, says nothing about the outcome.
Clauses Omissions(const Course& usual, const Course& found) {
  constexpr size_t kListedMax = 2;
  const DeedCounts actual = CountDeeds(found.writes);
  std::vector<Deed> deeds = SurplusOf(usual.writes, actual);
  std::erase_if(deeds, [&](const Deed& one) { return !one.counts && actual.contains(one.text); });
  std::ranges::stable_partition(deeds, &Deed::counts);
  // The first is the cause of the others, and a change outside the cluster is the gravest of those.
  std::ranges::stable_partition(deeds | std::views::drop(1), &Deed::is_external);
  Clauses clauses;
  for (const Deed& deed : deeds)
    clauses.push_back(actual.contains(deed.text) ? deed.text + " less often"
                                                 : "never " + deed.text);
  Shorten(kListedMax, "omits", clauses);
  return clauses;
}

}  // namespace

std::string RecoveryText(Course usual, Course found, const std::vector<DurableWrite>& earlier,
                         const std::string& ending) {
  for (Course* course : {&usual, &found})
    std::erase_if(course->writes, [](const DurableWrite& one) { return one.deeds.empty(); });
  Clauses done;
  if (const int64_t wait_ms = ExtraWaitMs(usual, found); wait_ms >= kNotableWaitMs)
    done.push_back(absl::StrCat("waits ", RoundedWait(wait_ms)));
  done.append_range(Additions(usual, found, CountDeeds(earlier)));
  std::string text;
  for (const Clauses& clauses : {done, Omissions(usual, found), Clauses(!ending.empty(), ending)}) {
    if (!clauses.empty())
      absl::StrAppend(&text, text.empty() ? "" : " It ", EnumeratedClauses(clauses), ".");
  }
  return text;
}

}  // namespace try_
