// Arranges the writes and recoveries of workloads in rows and sentences.

#ifndef TRY_TABLE_LAYOUT_H_
#define TRY_TABLE_LAYOUT_H_

#include <string>
#include <utility>
#include <vector>

#include "reports/result.pb.h"

namespace try_ {

inline constexpr char kTableTitle[] = "Durable writes";

using NamedDraft = std::pair<std::string, reports::TableDraft>;  // By the name of its workload.

// Returns a table with one section for each draft. Adjacent writes with equal recoveries share a
// row, and so do the repetitions of a row within one step of the workload.
reports::WriteTable TableOf(const std::vector<NamedDraft>& drafts);

// Returns the rows of single writes, which are numbered from 1, without folding any.
reports::WriteTable::Section RowsOfWrites(const reports::TableDraft& draft,
                                          const std::vector<uint32_t>& numbers);

// Returns whether each run was made, or was found to be impossible.
bool IsComplete(const reports::TableDraft& draft);

}  // namespace try_

#endif  // TRY_TABLE_LAYOUT_H_
