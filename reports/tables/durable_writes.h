// The page about durable writes: for each write what a stop on either side of it leaves, and what
// the next pass makes of that.
//
// Sentences are written by hand in docs/gate/durable-writes.textproto. What they say of the next
// pass is held to the exploration: to stops where nothing else went wrong, or as little as
// possible, and to passes over the very resource that was being worked on.

#ifndef REPORTS_TABLES_DURABLE_WRITES_H_
#define REPORTS_TABLES_DURABLE_WRITES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "reports/tables/published.pb.h"
#include "reports/report.pb.h"

namespace reports {

// Reads docs/gate/durable-writes.textproto. Errors: InvalidArgument, one line with the file's line.
absl::StatusOr<WritesPage> WritesPageOf(absl::string_view text);

// A line for each sentence that does not hold, or leaves out what was seen; with the row and the
// words. Writes that have no row, and rows of no write, are named too.
std::vector<std::string> WordsThatDoNotHold(const WritesPage& page, const GateReport& report);

// Returns the page as it is published: without braces, with how often each window was looked at.
WritesPage Published(const WritesPage& page, const GateReport& report, const std::string& revision);

std::string MarkdownOf(const WritesPage& published);
// A page of its own, without scripts, and with a link to each write.
std::string HtmlOf(const WritesPage& published);

// Returns a page in Markdown without its figures and its revision, which every run may change.
std::string WithoutFigures(const std::string& markdown);

}  // namespace reports

#endif  // REPORTS_TABLES_DURABLE_WRITES_H_
