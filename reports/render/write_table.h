// Renders the rows of a durable-write table, of the gate or of `try`. In a text, backquotes enclose
// code, and nothing else is markup.

#ifndef REPORTS_RENDER_WRITE_TABLE_H_
#define REPORTS_RENDER_WRITE_TABLE_H_

#include <array>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "reports/result.pb.h"

namespace reports {

inline constexpr std::array kWriteColumns = {"Durable write", "What may happen next",
                                             "If the process stops in between"};

// Returns a line of a Markdown table whose cells are Markdown already.
std::string MarkdownLine(const std::vector<std::string>& cells);

// Returns the three columns. They have no markup of their own, so that they can be pasted into
// another page.
std::string MarkdownWriteRows(const WriteTable::Section& section);

// Returns a whole page, without the commands that replay its rows.
std::string MarkdownWriteTable(const WriteTable& table);

// Escapes text for HTML. HtmlText also converts its code and its line ends.
std::string Escaped(absl::string_view text);
std::string HtmlText(absl::string_view text);

// Returns the heads of the columns.
std::string HtmlWriteHead();

// Returns a row that opens to show `details`. All arguments are HTML.
std::string HtmlWriteRow(const std::string& attributes, const std::array<std::string, 3>& cells,
                         const std::string& details);

// Returns the CSS of those two, which needs the variable --line.
absl::string_view WriteRowStyle();

// Returns the content of an element with the id "table", including its style.
std::string HtmlWriteTable(const WriteTable& table);

}  // namespace reports

#endif  // REPORTS_RENDER_WRITE_TABLE_H_
