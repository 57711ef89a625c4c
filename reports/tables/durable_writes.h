// Renders the durable-write table (model/table/) as Markdown or HTML. The only statements added
// here are headings and the assumptions.

#ifndef REPORTS_TABLES_DURABLE_WRITES_H_
#define REPORTS_TABLES_DURABLE_WRITES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "model/table/table.pb.h"

namespace reports {

// Returns the first section: the three columns for an Apply, and below them their scope and any
// exception that many rows share.
std::string ApplyTableMarkdown(const model::WriteTable& table);

// Returns the sections that `table --all` adds.
std::string FurtherTablesMarkdown(const model::WriteTable& table);

// Returns a self-contained page with the order of the writes and every section. A row opens the
// timelines of its examples.
std::string TableHtml(const model::WriteTable& table);

// Returns the lines of `now` that `old` lacks, or else those of `old` that `now` lacks, prefixed
// with "now: " or "no longer: ".
std::vector<std::string> ChangedLines(absl::string_view old, absl::string_view now);

}  // namespace reports

#endif  // REPORTS_TABLES_DURABLE_WRITES_H_
