#include "try/oracles/reference/problem.h"

#include <algorithm>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"

namespace try_ {

void Append(const Problems& more, Problems& problems) {
  problems.insert(problems.end(), more.begin(), more.end());
}

Problems Sorted(Problems problems) {
  const auto key = [](const Problem& problem) {
    return std::tie(problem.text, problem.object, problem.request, problem.line);
  };
  absl::c_stable_sort(problems,
                      [&](const Problem& a, const Problem& b) { return key(a) < key(b); });
  const auto is_same = [&](const Problem& a, const Problem& b) { return key(a) == key(b); };
  problems.erase(std::unique(problems.begin(), problems.end(), is_same), problems.end());
  return problems;
}

std::string OneLine(absl::string_view text, size_t bytes_max) {
  std::string line = absl::StrReplaceAll(text, {{"\n", " "}, {"\t", " "}});
  if (line.size() <= bytes_max) return line;
  const auto continues_character = [](char byte) { return (byte & 0xC0) == 0x80; };
  size_t end = bytes_max;
  while (end > 0 && continues_character(line[end])) --end;
  return line.substr(0, end) + "...";
}

std::string JoinPath(std::initializer_list<absl::string_view> parts) {
  const std::string joined = absl::StrJoin(parts, "/");
  return absl::StrJoin(absl::StrSplit(joined, '/', absl::SkipEmpty()), "/");
}

}  // namespace try_
