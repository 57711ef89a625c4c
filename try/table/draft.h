// The runs that the table of one workload needs, and what they add to it.
// See: docs/internals/try.md#the-table

#ifndef TRY_TABLE_DRAFT_H_
#define TRY_TABLE_DRAFT_H_

#include <cstddef>
#include <vector>

#include "reports/result.pb.h"
#include "try/search/exploration.h"
#include "try/table/durable_write.h"

namespace try_ {

class TableRuns {
 public:
  struct Run {
    size_t write;  // An index in `writes()`.
    RunRequest request;
  };

  // `reference` must have succeeded. The arguments must outlive this object.
  TableRuns(const Reference& reference, Session& session, bool loses_responses);

  [[nodiscard]] const std::vector<DurableWrite>& writes() const { return writes_; }

  // A crash after each write in focus, and the loss of each response to the controller.
  [[nodiscard]] const std::vector<Run>& runs() const { return runs_; }
  [[nodiscard]] std::vector<RunRequest> Requests() const;

  // Returns all writes, and the recoveries of those runs that `exploration` has. It is not
  // redacted.
  [[nodiscard]] reports::TableDraft DraftOf(const Exploration& exploration) const;

 private:
  [[nodiscard]] reports::TableDraft::Write DescriptionOf(size_t write) const;
  [[nodiscard]] std::string RecoveryOf(size_t write, const RunRecord& run) const;
  [[nodiscard]] std::string FindingOf(const RunResult& result) const;

  const RunRecord& reference_;
  Session& session_;
  bool loses_responses_;
  std::vector<std::string> fields_;  // The setting `table-fields`.
  std::vector<DurableWrite> writes_;
  std::set<Subject> resources_;  // The objects of the user that the controller updates.
  std::vector<Run> runs_;
};

}  // namespace try_

#endif  // TRY_TABLE_DRAFT_H_
