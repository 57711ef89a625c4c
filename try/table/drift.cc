#include "try/table/drift.h"

#include <algorithm>
#include <ranges>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "try/table/layout.h"

namespace try_ {
namespace {

using Lines = std::vector<std::string>;

constexpr char kByteOrderMark[] = "\xEF\xBB\xBF";

// Joins the lines of a paragraph or an item that a formatter has wrapped.
Lines LinesOfTable(const std::string& text) {
  Lines lines;
  bool may_continue = false;
  for (const absl::string_view raw :
       absl::StrSplit(absl::StripPrefix(text, kByteOrderMark), '\n')) {
    std::string line(raw);
    absl::RemoveExtraAsciiWhitespace(&line);
    const bool is_rule = !line.empty() && line.find_first_not_of("|-: ") == std::string::npos;
    const bool starts_block = line.starts_with('|') || line.starts_with('#');
    if (!line.empty() && may_continue && !starts_block && !line.starts_with("- ")) {
      absl::StrAppend(&lines.back(), " ", line);
    } else if (!line.empty() && !is_rule) {
      lines.push_back(line);
    }
    may_continue = !line.empty() && !starts_block && !is_rule;
  }
  return lines;
}

Lines WithSectionsOf(const Lines& other, const Lines& lines) {
  Lines kept;
  bool is_shared = true;
  for (const std::string& line : lines) {
    if (line.starts_with("## ")) is_shared = std::ranges::contains(other, line);
    if (is_shared) kept.push_back(line);
  }
  return kept;
}

}  // namespace

// The lines outside a longest common subsequence differ, so a row that has moved counts too.
Drift DriftBetween(const std::string& old, const std::string& now, bool omits_sections) {
  const Lines right = LinesOfTable(now);
  const Lines left = omits_sections ? WithSectionsOf(right, LinesOfTable(old)) : LinesOfTable(old);
  // By the two positions from which the suffixes start.
  std::vector common(left.size() + 1, std::vector<size_t>(right.size() + 1));
  for (size_t i = left.size(); i-- > 0;) {
    for (size_t j = right.size(); j-- > 0;) {
      common[i][j] = left[i] == right[j] ? common[i + 1][j + 1] + 1
                                         : std::max(common[i + 1][j], common[i][j + 1]);
    }
  }
  Drift drift;
  for (size_t i = 0, j = 0; i < left.size() || j < right.size();) {
    if (i < left.size() && j < right.size() && left[i] == right[j]) {
      ++i;
      ++j;
    } else if (j == right.size() || (i < left.size() && common[i + 1][j] >= common[i][j + 1])) {
      drift.push_back("was: " + left[i++]);
    } else {
      drift.push_back("now: " + right[j++]);
    }
  }
  return drift;
}

std::string DriftText(const Drift& drift) {
  constexpr size_t kListedMax = 12;
  std::string text;
  for (const std::string& line : drift | std::views::take(kListedMax))
    absl::StrAppend(&text, "  ", line, "\n");
  if (drift.size() > kListedMax)
    absl::StrAppend(&text, "  ... and ", drift.size() - kListedMax, " more lines\n");
  return text;
}

bool MayReplace(const std::string& content) {
  const Lines lines = LinesOfTable(content);
  return lines.empty() || lines[0] == absl::StrCat("# ", kTableTitle);
}

}  // namespace try_
