// Highlights verdicts and tags such as VIOLATION in terminal output.

#ifndef REPORTS_RENDER_COLOUR_H_
#define REPORTS_RENDER_COLOUR_H_

#include <string>

namespace reports {

// Returns `text` with "\x1b" and the like for control characters other than newlines and tabs. A
// controller's output could otherwise rewrite the terminal.
std::string Printable(const std::string& text);

// Prints Printable(text) to standard output, in colour if that is a terminal and NO_COLOR is not
// set.
void Print(const std::string& text);

// Returns `text` with ANSI colour codes around the verdicts and tags.
std::string Coloured(const std::string& text);

}  // namespace reports

#endif  // REPORTS_RENDER_COLOUR_H_
