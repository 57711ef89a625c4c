#include "reports/render/write_table.h"

#include <string_view>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "reports/render/colour.h"

namespace reports {
namespace {

constexpr char kWriteRowStyle[] = R"css(
.head, summary { display: grid; grid-template-columns: 3fr 3fr 7fr; gap: 0 1.5rem; padding: .6rem; }
.head { font-weight: 600; } .head, details { border-bottom: 1px solid var(--line); }
summary { cursor: pointer; } summary:hover, details[open] > summary { background: #8881; }
summary > :first-child::before { content: "\25B8\A0"; }
details[open] > summary > :first-child::before { content: "\25BE\A0"; }
summary small { display: block; } details > div { padding: 0 .6rem .6rem 1.6rem; }
@media (max-width: 50rem) {
  .head { display: none; } summary { display: block; } summary > span { display: block; }
  summary > :first-child { font-weight: 600; }
}
)css";

// A bar ends a cell even within code.
std::string MarkdownText(const std::string& text) {
  std::string markdown;
  bool is_code = false;
  for (const absl::string_view part : absl::StrSplit(Printable(text), '`')) {
    if (is_code) {
      absl::StrAppend(&markdown, "`", absl::StrReplaceAll(part, {{"|", "\\|"}, {"\n", " "}}), "`");
    } else {
      for (const char c : part) {
        if (std::string_view("\\|*_<>[]&~$").contains(c)) markdown += '\\';
        markdown += c == '\n' ? "<br>" : std::string(1, c);
      }
    }
    is_code = !is_code;
  }
  return markdown;
}

}  // namespace

std::string MarkdownLine(const std::vector<std::string>& cells) {
  return absl::StrCat("| ", absl::StrJoin(cells, " | "), " |\n");
}

std::string MarkdownWriteRows(const WriteTable::Section& section) {
  std::string text = MarkdownLine({kWriteColumns.begin(), kWriteColumns.end()}) +
                     MarkdownLine({"---", "---", "---"});
  for (const WriteTable::Row& row : section.rows()) {
    text += MarkdownLine(
        {MarkdownText(row.write()), MarkdownText(row.next()), MarkdownText(row.if_stopped())});
  }
  return text;
}

std::string MarkdownWriteTable(const WriteTable& table) {
  std::string text = absl::StrCat("# ", table.title(), "\n\n", MarkdownText(table.purpose()), "\n");
  for (const WriteTable::Section& section : table.sections()) {
    absl::StrAppend(&text, "\n## ", MarkdownText(section.heading()), "\n\n",
                    MarkdownWriteRows(section), "\n");
    for (const std::string& note : section.notes())
      absl::StrAppend(&text, "- ", MarkdownText(note), "\n");
  }
  return text;
}

std::string Escaped(absl::string_view text) {
  return absl::StrReplaceAll(text,
                             {{"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}, {"\"", "&quot;"}});
}

std::string HtmlText(absl::string_view text) {
  std::string html;
  bool is_code = false;
  for (const absl::string_view part : absl::StrSplit(text, '`')) {
    absl::StrAppend(&html, is_code ? "<code>" : "", Escaped(part), is_code ? "</code>" : "");
    is_code = !is_code;
  }
  return absl::StrReplaceAll(html, {{"\n", "<br>"}});
}

std::string HtmlWriteHead() {
  return absl::StrCat("<div class=\"head\"><span>", absl::StrJoin(kWriteColumns, "</span><span>"),
                      "</span></div>\n");
}

std::string HtmlWriteRow(const std::string& attributes, const std::array<std::string, 3>& cells,
                         const std::string& details) {
  return absl::StrCat("<details", attributes, "><summary><span>",
                      absl::StrJoin(cells, "</span><span>"), "</span></summary>\n<div>", details,
                      "</div></details>\n");
}

absl::string_view WriteRowStyle() { return kWriteRowStyle; }

std::string HtmlWriteTable(const WriteTable& table) {
  std::string html =
      absl::StrCat("<style>#table {", kWriteRowStyle, "}</style>\n<h2>", Escaped(table.title()),
                   "</h2>\n<p class=\"soft\">", HtmlText(table.purpose()),
                   " Select a row for the command that replays it.</p>\n");
  for (const WriteTable::Section& section : table.sections()) {
    absl::StrAppend(&html, "<h2>", HtmlText(section.heading()), "</h2>\n", HtmlWriteHead());
    for (const WriteTable::Row& row : section.rows()) {
      html += HtmlWriteRow(
          "", {HtmlText(row.write()), HtmlText(row.next()), HtmlText(row.if_stopped())},
          absl::StrCat("<code>", Escaped(row.replay()), "</code>"));
    }
    for (const std::string& note : section.notes())
      absl::StrAppend(&html, "<p class=\"soft\">", HtmlText(note), "</p>\n");
  }
  return html;
}

}  // namespace reports
