#include "reports/tables/durable_writes.h"

#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "model/catalog/assumptions.h"
#include "reports/gate/summarize.h"
#include "reports/render/write_table.h"

namespace reports {
namespace {

constexpr char kUserColumn[] = "Helpful user actions";
constexpr char kPurpose[] =
    "The operator's process can stop at any moment of an Apply. Each row is the window between "
    "a write\nthat survives such a stop and the next write, and says how the next process recovers "
    "from a stop in that\nwindow. If the pass ends, the window lasts until a later pass writes.";

std::string TitleOfTable(const model::WriteTable& table) {
  return table.design() == kCurrentDesign
             ? "Durable writes"
             : absl::StrCat("Durable writes of the ", table.design(), " design");
}

std::string ExampleCommand(const model::WriteTable& table, absl::string_view row) {
  return absl::StrCat("stopgap table", table.design() == kCurrentDesign ? "" : " --design ",
                      table.design() == kCurrentDesign ? "" : table.design(), " --example ", row);
}

// Returns the third column.
std::string StopText(const model::WriteTable::Row& row, const char* line_end = "\n") {
  std::string text;
  for (const model::WriteTable::Sentence& sentence : row.if_stopped()) {
    if (!text.empty()) text += sentence.starts_line() ? line_end : " ";
    text += sentence.text();
  }
  return text;
}

// An exception to the usual recovery: its condition, and the recovery.
using Clause = std::pair<std::string, std::string>;

// An exception of so many rows is printed once.
constexpr size_t kSharingRowsMin = 3;

// Returns the exceptions that many rows have, each with the indexes of those rows.
std::map<Clause, std::vector<int>> SharedClauses(const model::WriteTable::Section& section) {
  std::map<Clause, std::vector<int>> rows;
  for (int at = 0; at < section.rows_size(); ++at) {
    for (const model::WriteTable::Sentence& sentence : section.rows(at).if_stopped()) {
      if (sentence.exception().otherwise()) continue;  // It depends on the sentences before it.
      for (const std::string& condition : sentence.exception().any_of())
        rows[{condition, sentence.exception().recovery()}].push_back(at);
    }
  }
  std::erase_if(rows, [](const auto& one) { return one.second.size() < kSharingRowsMin; });
  return rows;
}

// Names the rows with these ascending indexes by their titles.
std::string RowTitles(const model::WriteTable::Section& section, const std::vector<int>& rows) {
  std::vector<std::string> titles;
  for (const int at : rows) titles.push_back(absl::StrCat("\"", section.rows(at).write(), "\""));
  const bool are_adjacent = rows.back() - rows.front() + 1 == std::ssize(rows);
  return are_adjacent ? absl::StrCat("from ", titles.front(), " to ", titles.back())
                      : absl::StrJoin(titles, ", ");
}

// Returns the rows of `section` without the exceptions that many share, which become its first
// conditions.
model::WriteTable::Section WithSharedClausesBelow(const model::WriteTable::Section& section) {
  const auto shared = SharedClauses(section);
  model::WriteTable::Section shorter = section;
  for (model::WriteTable::Row& row : *shorter.mutable_rows()) {
    bool has_lost_a_clause = false, has_exception = false;
    const auto sentences = std::exchange(*row.mutable_if_stopped(), {});
    for (model::WriteTable::Sentence sentence : sentences) {
      const model::WriteTable::Exception& exception = sentence.exception();
      std::vector<std::string> own;
      for (const std::string& condition : exception.any_of()) {
        if (exception.otherwise() || !shared.contains({condition, exception.recovery()}))
          own.push_back(condition);
      }
      has_lost_a_clause |= std::ssize(own) < exception.any_of_size();
      if (sentence.has_exception() && own.empty()) continue;
      if (sentence.has_exception() && has_lost_a_clause) {
        sentence.set_text(
            absl::StrCat(exception.otherwise() && has_exception ? "Otherwise, if " : "If ",
                         absl::StrJoin(own, ", or if "), ", ", exception.recovery(), "."));
      }
      has_exception |= sentence.has_exception();
      *row.add_if_stopped() = std::move(sentence);
    }
  }
  shorter.clear_conditions();
  for (const auto& [clause, rows] : shared) {
    shorter.add_conditions(absl::StrCat("If ", clause.first, ", ", clause.second,
                                        ". This takes precedence in the rows ",
                                        RowTitles(section, rows), "."));
  }
  shorter.mutable_conditions()->MergeFrom(section.conditions());
  return shorter;
}

// Returns the small print below a row's title: its id, and the further events that it covers.
std::string RowNote(const model::WriteTable::Row& row) {
  return absl::StrCat("row `", row.id(), "`", row.covers().empty() ? "" : "; also covers ",
                      absl::StrJoin(row.covers(), ", "));
}

std::string MarkdownConditions(const model::WriteTable::Section& section) {
  std::string text;
  for (const std::string& condition : section.conditions())
    absl::StrAppend(&text, "- ", condition, "\n");
  return text;
}

std::string UserActionsText(const model::WriteTable::Row& row) {
  return absl::StrJoin(row.user_actions(), ", ");
}

std::string ViolatedText(const model::WriteTable& table) {
  return absl::StrCat("Explored runs violate `", absl::StrJoin(table.violated(), "`, `"),
                      "`. `stopgap gate` shows how.");
}

std::string UnreachedText(const model::WriteTable& table) {
  return absl::StrCat("No explored run makes these writes: `",
                      absl::StrJoin(table.unreached(), "`, `"), "`.");
}

std::string MarkdownRows(const model::WriteTable::Section& section) {
  std::vector<std::string> cells = {kWriteColumns[0], kWriteColumns[1], kWriteColumns[2],
                                    kUserColumn, "Stops"};
  std::string text =
      MarkdownLine(cells) + MarkdownLine(std::vector<std::string>(cells.size(), "---"));
  for (const model::WriteTable::Row& row : section.rows()) {
    cells = {absl::StrCat(row.write(), "<br><sub>", RowNote(row), "</sub>"), row.next(),
             StopText(row, "<br>"), UserActionsText(row), absl::StrCat(row.stops())};
    text += MarkdownLine(cells);
  }
  return text;
}

std::string MarkdownApplyRows(const model::WriteTable::Section& section) {
  WriteTable::Section texts;
  for (const model::WriteTable::Row& row : section.rows()) {
    WriteTable::Row& cells = *texts.add_rows();
    cells.set_write(row.write());
    cells.set_next(row.next());
    cells.set_if_stopped(StopText(row));
  }
  return MarkdownWriteRows(texts);
}

// Lists the further events that the rows cover.
std::string MarkdownRowNotes(const model::WriteTable::Section& section) {
  std::string text = "These rows also cover other events:\n\n";
  for (const model::WriteTable::Row& row : section.rows()) {
    if (row.covers().empty()) continue;
    absl::StrAppend(&text, "- ", row.write(), ": ", absl::StrJoin(row.covers(), ", "), "\n");
  }
  return text;
}

std::string RowIdsText(const model::WriteTable::Section& section) {
  return absl::StrJoin(section.rows(), ", ",
                       [](std::string* text, const model::WriteTable::Row& row) {
                         absl::StrAppend(text, "`", row.id(), "`");
                       });
}

bool IsHarmful(const model::WriteTable::Row& row) { return row.admitted() || row.hole(); }

// Returns the class of the window that follows a write of the row `id`.
const char* WindowClass(const model::WriteTable::Section& section, const std::string& id) {
  for (int at = 0; at < section.rows_size(); ++at) {
    if (section.rows(at).id() != id) continue;
    if (at + 1 < section.rows_size() && IsHarmful(section.rows(at + 1))) return "harmful";
    if (section.rows(at).may_be_unknown()) return "unknown";
  }
  return "known";
}

std::string HtmlDiagram(const model::WriteTable& table) {
  std::string html = "<figure><div class=\"lanes\">\n";
  for (const model::WriteTable::Sequence& sequence : table.sequences()) {
    absl::StrAppend(&html, "<div><h3>A ", Escaped(sequence.family()), "</h3><ol>\n");
    for (const model::WriteTable::Sequence::Write& write : sequence.writes()) {
      absl::StrAppend(&html, "<li class=\"", WindowClass(table.sections(0), write.row()),
                      "\"><a href=\"#", Escaped(write.row()), "\"><span>", HtmlText(write.title()),
                      "</span><small>", Escaped(write.row()), "</small></a></li>\n");
    }
    html += "</ol></div>\n";
  }
  return html +
         "</div><figcaption>The writes of an approved Apply without faults, from top to bottom. "
         "Each bar is a crash window, and each write links to its row. "
         "<b class=\"unknown\">Amber</b>: the row has a recovery that records an unknown outcome. "
         "<b class=\"harmful\">Red</b>: the design has a hole or admits a window "
         "there.</figcaption></figure>\n";
}

// `cell` is the third column. The examples are those of all of the row's sentences.
std::string HtmlRow(const model::WriteTable& table, const model::WriteTable::Row& row,
                    std::string cell, bool further) {
  if (further) {
    absl::StrAppend(&cell, "<small>",
                    row.user_actions().empty() ? "" : absl::StrCat(kUserColumn, ": "),
                    Escaped(UserActionsText(row)), row.user_actions().empty() ? "" : ". ",
                    "Stops: ", row.stops(), ".</small>");
  }
  std::string details =
      absl::StrCat("<p><code>", Escaped(ExampleCommand(table, row.id())), "</code></p>\n");
  for (const model::WriteTable::Sentence& sentence : row.if_stopped()) {
    if (!sentence.examples().empty())
      absl::StrAppend(&details, "<h4>", HtmlText(sentence.text()), "</h4>");
    for (const model::WriteTable::Example& example : sentence.examples())
      absl::StrAppend(&details, "<pre>", Escaped(example.timeline()), "</pre>\n");
  }
  return HtmlWriteRow(
      absl::StrCat(" id=\"", Escaped(row.id()), "\"", IsHarmful(row) ? " class=\"harmful\"" : ""),
      {absl::StrCat(HtmlText(row.write()), "<small>", HtmlText(RowNote(row)), "</small>"),
       HtmlText(row.next()), cell},
      details);
}

constexpr char kTableStyle[] = R"css(
:root { color-scheme: light dark; --line: #8885; --bar: #4a90c2; }
.unknown { --bar: #c98a00; } .harmful { --bar: #d1453b; } b { color: var(--bar); }
body { font: 16px/1.5 system-ui, sans-serif; max-width: 76rem; margin: 2rem auto; padding: 0 1rem; }
h1 { font-size: 1.6rem; } h2 { font-size: 1.25rem; margin-top: 2.5rem; }
h3, h4 { font-size: 1rem; margin: .5rem 0; } code { font-size: .85em; overflow-wrap: anywhere; }
small, figcaption { opacity: .75; font-size: .85rem; }
figure { margin: 0; } .lanes { display: flex; flex-wrap: wrap; gap: 0 4rem; }
ol { list-style: none; margin: 0 0 1rem; padding: 0 0 0 .5rem; }
ol a { display: flex; justify-content: space-between; gap: 2rem; position: relative;
  padding: 0 0 .35rem 1.25rem; color: inherit; text-decoration: none; }
ol a:hover span { text-decoration: underline; } ol small { padding-top: .1rem; }
ol a::before, ol a::after { content: ""; position: absolute; }
ol a::before { left: 3px; top: 1rem; bottom: -.5rem; width: 6px; background: var(--bar); }
ol a::after { left: 0; top: .4rem; width: 12px; height: 12px; border-radius: 50%;
  background: CanvasText; z-index: 1; }
details.harmful { border-left: 4px solid var(--bar); }
pre { font-size: .8rem; overflow-x: auto; padding: .6rem; background: #8881; }
)css";

constexpr char kOpenLinkedRow[] = R"js(
function openRow() {
  const row = document.getElementById(decodeURIComponent(location.hash.slice(1)));
  if (row) row.open = true;
}
addEventListener("hashchange", openRow);
openRow();
)js";

}  // namespace

std::string ApplyTableMarkdown(const model::WriteTable& table) {
  const model::WriteTable::Section section = WithSharedClausesBelow(table.sections(0));
  return absl::StrCat("# ", TitleOfTable(table), "\n\n", kPurpose, "\n\n",
                      table.violated().empty() ? "" : absl::StrCat(ViolatedText(table), "\n\n"),
                      MarkdownApplyRows(section), "\n", MarkdownConditions(section), "\n",
                      MarkdownRowNotes(section), "\n`", ExampleCommand(table, "ROW"),
                      "` replays the cases of a row. From top to bottom, ROW is ",
                      RowIdsText(section),
                      ".\n`--all` adds the other writes and the assumptions.\n");
}

std::string FurtherTablesMarkdown(const model::WriteTable& table) {
  std::string text = "# All durable writes\n";
  for (int at = 1; at < table.sections_size(); ++at) {
    const model::WriteTable::Section& section = table.sections(at);
    absl::StrAppend(&text, "\n## ", section.heading(), "\n\n", MarkdownConditions(section), "\n",
                    MarkdownRows(section));
  }
  if (!table.unreached().empty()) absl::StrAppend(&text, "\n", UnreachedText(table), "\n");
  text += "\n## Assumptions\n\n";
  for (const model::AssumptionInfo& info : model::Assumptions())
    absl::StrAppend(&text, "- `", info.name, "`: ", info.statement, "\n");
  return text;
}

std::string TableHtml(const model::WriteTable& table) {
  const std::string title = Escaped(TitleOfTable(table));
  std::string html = absl::StrCat(
      "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n"
      "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n<title>",
      title, "</title>\n<style>", kTableStyle, WriteRowStyle(), "</style>\n<h1>", title, "</h1>\n");
  if (!table.violated().empty())
    absl::StrAppend(&html, "<p class=\"harmful\"><b>", HtmlText(ViolatedText(table)), "</b></p>\n");
  html += HtmlDiagram(table);
  for (int at = 0; at < table.sections_size(); ++at) {
    const model::WriteTable::Section section =
        at == 0 ? WithSharedClausesBelow(table.sections(at)) : table.sections(at);
    absl::StrAppend(&html, "<h2>", Escaped(section.heading()), "</h2>\n<p>",
                    HtmlText(absl::StrJoin(section.conditions(), " ")),
                    " Select a row to see its examples.</p>\n", HtmlWriteHead());
    for (int row = 0; row < section.rows_size(); ++row) {
      html += HtmlRow(table, table.sections(at).rows(row), HtmlText(StopText(section.rows(row))),
                      at > 0);
    }
  }
  if (!table.unreached().empty())
    absl::StrAppend(&html, "<p>", HtmlText(UnreachedText(table)), "</p>\n");
  html += "<h2>Assumptions</h2>\n<ul>\n";
  for (const model::AssumptionInfo& info : model::Assumptions()) {
    absl::StrAppend(&html, "<li><code>", info.name, "</code>: ", HtmlText(info.statement),
                    "</li>\n");
  }
  return absl::StrCat(html, "</ul>\n<script>", kOpenLinkedRow, "</script>\n</html>\n");
}

std::vector<std::string> ChangedLines(absl::string_view old, absl::string_view now) {
  std::vector<std::string> changed;
  const auto add = [&](const char* prefix, absl::string_view text, absl::string_view other) {
    const std::set<absl::string_view> known = absl::StrSplit(other, '\n');
    for (const absl::string_view line : absl::StrSplit(text, '\n')) {
      if (!known.contains(line)) changed.push_back(absl::StrCat(prefix, line));
    }
  };
  add("now: ", now, old);
  if (changed.empty()) add("no longer: ", old, now);
  return changed;
}

}  // namespace reports
