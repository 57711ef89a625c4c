#include "try/table/layout.h"

#include <algorithm>
#include <functional>
#include <map>
#include <ranges>
#include <tuple>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "try/state/targets.h"
#include "try/state/write_name.h"

namespace try_ {
namespace {

using reports::TableDraft;
using reports::WriteTable;

constexpr char kTablePurpose[] =
    "The controller's process can stop at any moment. Each row is the window between a write that "
    "survives such a stop and the next write. It says what happened in one run with a fault in "
    "that "
    "window, as the difference from a run without faults. `stopgap try` generates this table.";

// A write, and what follows a stop after it.
struct Window {
  TableDraft::Write write;
  size_t number = 0;
  std::string if_stopped = {};
  size_t occurrence = 0;  // Among the writes of its step that have its name.
};
using Windows = std::vector<Window>;

struct FoldedRow {
  Windows windows;
  std::string next;
};

std::string Capitalized(std::string text) {
  if (!text.empty()) text[0] = absl::ascii_toupper(text[0]);
  return text;
}

std::string OutcomeOf(const TableDraft::Recovery& recovery) {
  return absl::StrCat(recovery.text(), recovery.finding().empty() ? "" : " ", recovery.finding());
}

std::string NotTried(const char* fault, const TableDraft::Recovery& recovery) {
  return absl::StrCat(fault, " was not tried", recovery.obstacle().empty() ? "." : ": ",
                      recovery.obstacle());
}

std::string IfStopped(const TableDraft::Recovery& crash, const TableDraft::Recovery* lost) {
  const std::string text =
      crash.text().empty() ? NotTried("A stop", crash) : "The next process " + OutcomeOf(crash);
  if (lost == nullptr) return text;
  if (lost->text().empty()) return absl::StrCat(text, "\n", NotTried("A lost response", *lost));
  if (OutcomeOf(*lost) == OutcomeOf(crash)) return text;
  return absl::StrCat(text, "\nIf the response is lost instead, the controller ", OutcomeOf(*lost));
}

// Appends its qualifier to each name that has several.
void Qualify(Windows& windows) {
  std::map<std::string, Texts> qualifiers;
  for (const Window& one : windows) qualifiers[one.write.name()].insert(one.write.qualifier());
  for (Window& one : windows) {
    if (qualifiers[one.write.name()].size() > 1 && !one.write.qualifier().empty())
      absl::StrAppend(one.write.mutable_name(), " (", one.write.qualifier(), ")");
  }
}

Windows WindowsOf(const TableDraft& draft) {
  std::map<size_t, TableDraft::Recovery> crashes, lost;
  for (const TableDraft::Recovery& one : draft.recoveries())
    (one.loses_response() ? lost : crashes)[one.write()] = one;
  Windows windows;
  for (const TableDraft::Write& write : draft.writes()) {
    const size_t at = windows.size();
    windows.push_back(
        {write, at + 1, IfStopped(crashes[at], lost.contains(at) ? &lost[at] : nullptr)});
  }
  Qualify(windows);
  return windows;
}

// A loop may take its items from a map, in any order.
void SortLoops(Windows& windows) {
  const auto are_alike = [](const Window& one, const Window& next) {
    return next.write.continues_loop() && one.if_stopped == next.if_stopped &&
           one.write.is_in_focus() == next.write.is_in_focus();
  };
  for (const auto loop :
       windows | std::views::chunk_by(are_alike) | std::ranges::to<std::vector>()) {
    std::vector<std::string> names;
    for (const Window& one : loop) names.push_back(one.write.name());
    std::ranges::sort(names);
    for (const auto& [one, name] : std::views::zip(loop, names)) one.write.set_name(name);
  }
}

// Returns the sentence about the write that follows the one with this number.
std::string NextAfter(size_t number, const Windows& all) {
  if (number == all.size()) return "Nothing more is written.";
  const TableDraft::Write& next = all[number].write;
  if (next.step() != all[number - 1].write.step()) return "Nothing is written until a later step.";
  return next.follows_wait() ? absl::StrCat("After a wait, ", next.name(), ".")
                             : Capitalized(next.name()) + ".";
}

std::vector<std::string> DistinctNamesIn(const Windows& windows) {
  std::vector<std::string> names;
  for (const Window& one : windows) {
    if (!std::ranges::contains(names, one.write.name())) names.push_back(one.write.name());
  }
  return names;
}

// `step` has the windows of one step of the workload.
std::vector<FoldedRow> Fold(const Windows& step, const Windows& all) {
  const auto are_alike = [](const Window& one, const Window& next) {
    return one.if_stopped == next.if_stopped && one.write.is_in_focus() == next.write.is_in_focus();
  };
  const auto key_of = [](const FoldedRow& row) {
    return std::tuple(DistinctNamesIn(row.windows), row.next, row.windows[0].if_stopped);
  };
  std::vector<FoldedRow> rows;
  for (const auto& alike : step | std::views::chunk_by(are_alike)) {
    if (!alike.front().write.is_in_focus()) continue;
    const FoldedRow row = {std::ranges::to<Windows>(alike), NextAfter(alike.back().number, all)};
    const auto same = std::ranges::find(rows, key_of(row), key_of);
    if (same == rows.end()) {
      rows.push_back(row);
    } else {
      same->windows.append_range(row.windows);
    }
  }
  return rows;
}

// Says which of the `count` writes with one name a row has.
std::string TimesText(const std::vector<size_t>& occurrences, size_t count) {
  constexpr size_t kListedMax = 3;
  if (occurrences.size() == count) return count == 1 ? "" : absl::StrCat(", ", count, " times");
  if (occurrences.size() > kListedMax)
    return absl::StrCat(", ", occurrences.size(), " of ", count, " times");
  std::vector<std::string> ordinals;
  for (const size_t one : occurrences) ordinals.push_back(Ordinal(one));
  return absl::StrCat(", the ", Enumerated(ordinals), " time");
}

// `counts` has the number of writes with each name. `step` introduces the first write, if it is
// set.
WriteTable::Row RowOf(const FoldedRow& folded, const std::map<std::string, size_t>& counts,
                      const std::string& step, const TableDraft& draft) {
  std::vector<std::string> lines;
  if (!step.empty()) lines.push_back(absl::StrCat("After ", step, ":"));
  const std::vector<std::string> names = DistinctNamesIn(folded.windows);
  for (const std::string& name : names) {
    std::vector<size_t> occurrences;
    for (const Window& one : folded.windows) {
      if (one.write.name() == name) occurrences.push_back(one.occurrence);
    }
    lines.push_back(Capitalized(name) + TimesText(occurrences, counts.at(name)));
  }
  WriteTable::Row row;
  row.set_write(absl::StrJoin(lines, "\n"));
  row.set_next(names.size() == 1 ? folded.next : "These follow each other. " + folded.next);
  row.set_if_stopped(folded.windows[0].if_stopped);
  std::vector<size_t> numbers;
  for (const std::string& name : names) {
    const auto has_name = [&](const Window& one) { return one.write.name() == name; };
    numbers.push_back(std::ranges::find_if(folded.windows, has_name)->number);
  }
  row.set_replay(absl::StrCat(draft.command_start(), " --write=", absl::StrJoin(numbers, ","),
                              draft.command_end()));
  return row;
}

void AddNotes(const TableDraft& draft, WriteTable::Section& section) {
  section.add_notes(draft.loses_responses()
                        ? "Each write was tried with a crash after it, and with a lost response. "
                          "A lost response has a sentence only where its recovery differs."
                        : "Each write was tried with a crash after it, and with no other fault.");
  Texts kinds;
  for (const TableDraft::Write& write : draft.writes()) {
    if (!write.is_in_focus()) kinds.insert(write.kind());
  }
  if (!kinds.empty()) {
    section.add_notes(
        absl::StrCat("Writes outside `focus` were not tried, and have no row. They go to ",
                     Enumerated({kinds.begin(), kinds.end()}), "."));
  }
  section.add_notes(
      "A write has no row if it recurs periodically, or changes only a time or a message.");
}

WriteTable::Section SectionOf(const NamedDraft& named) {
  const auto& [workload, draft] = named;
  Windows all = WindowsOf(draft);
  SortLoops(all);
  WriteTable::Section section;
  section.set_heading("Workload " + Backquoted(workload));
  const auto share_step = [](const Window& a, const Window& b) {
    return a.write.step() == b.write.step();
  };
  for (const auto& windows : all | std::views::chunk_by(share_step)) {
    auto step = std::ranges::to<Windows>(windows);
    std::map<std::string, size_t> counts;
    for (Window& one : step)
      one.occurrence = one.write.is_in_focus() ? ++counts[one.write.name()] : 0;
    std::string heading = step[0].write.step();
    for (const FoldedRow& row : Fold(step, all))
      *section.add_rows() = RowOf(row, counts, std::exchange(heading, ""), draft);
  }
  AddNotes(draft, section);
  return section;
}

}  // namespace

WriteTable TableOf(const std::vector<NamedDraft>& drafts) {
  WriteTable table;
  table.set_title(kTableTitle);
  table.set_purpose(kTablePurpose);
  for (const NamedDraft& draft : drafts) *table.add_sections() = SectionOf(draft);
  return table;
}

WriteTable::Section RowsOfWrites(const TableDraft& draft, const std::vector<uint32_t>& numbers) {
  const Windows all = WindowsOf(draft);
  WriteTable::Section section;
  for (const uint32_t number : numbers) {
    const Window& window = all.at(number - 1);
    *section.add_rows() =
        RowOf({{window}, NextAfter(number, all)}, {{window.write.name(), 1}}, "", draft);
  }
  return section;
}

bool IsComplete(const TableDraft& draft) {
  const auto is_known = [](const TableDraft::Recovery& one) {
    return !one.text().empty() || !one.obstacle().empty();
  };
  const auto crashes =
      std::ranges::count_if(draft.recoveries(), std::not_fn(&TableDraft::Recovery::loses_response));
  return std::ranges::all_of(draft.recoveries(), is_known) &&
         crashes == std::ranges::count_if(draft.writes(), &TableDraft::Write::is_in_focus);
}

}  // namespace try_
