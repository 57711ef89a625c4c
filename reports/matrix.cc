#include "reports/matrix.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "reports/result.h"

namespace reports {
namespace {

using Cells = std::map<std::string, std::map<std::string, Matrix::Cell>>;  // By write and fault.

// Gives `cell` the outcome unless it has a graver one.
void Worsen(Matrix::Cell& cell, Matrix::Outcome outcome) {
  cell.set_outcome(std::max(cell.outcome(), outcome));
}

template <class List, class Value>
void AddOnce(const Value& value, List& list) {
  if (!absl::c_linear_search(list, value)) *list.Add() = value;
}

// The listed `writes` and `faults` come first, if they have a cell.
Matrix Arranged(const Cells& cells, std::vector<std::string> writes,
                std::vector<std::string> faults) {
  std::set<std::string> used, done;
  for (const auto& [write, row] : cells) {
    writes.push_back(write);
    for (const auto& [fault, cell] : row) used.insert(fault);
  }
  Matrix matrix;
  faults.insert(faults.end(), used.begin(), used.end());
  for (const std::string& fault : faults) {
    if (used.contains(fault)) AddOnce(fault, *matrix.mutable_faults());
  }
  for (const std::string& write : writes) {
    if (!cells.contains(write) || !done.insert(write).second) continue;
    Matrix::Row& row = *matrix.add_rows();
    row.set_write(write);
    for (const auto& [fault, cell] : cells.at(write)) {
      (*row.add_cells() = cell).set_fault(fault);
    }
  }
  return matrix;
}

Matrix::Outcome OutcomeOf(const Check& check) {
  if (check.status() == Check::failed) return Matrix::failed;
  if (check.status() == Check::passed)
    return check.warning().empty() ? Matrix::passed : Matrix::warning;
  return check.untested() ? Matrix::untested : Matrix::unknown;
}

Matrix CampaignMatrix(const Result& result) {
  Cells cells;
  for (const Check& check : result.checks()) {
    if (check.write().empty()) continue;
    Matrix::Cell& cell = cells[check.write()][check.fault()];
    const Matrix::Outcome outcome = OutcomeOf(check);
    Worsen(cell, outcome);
    if (outcome != Matrix::untested) cell.set_runs(cell.runs() + 1);
    for (const uint32_t number : check.cause()) AddOnce(number, *cell.mutable_cause());
    for (const uint32_t number : check.warning()) AddOnce(number, *cell.mutable_warning());
    const std::string summary =
        check.message().empty() ? Matrix::Outcome_Name(outcome) : check.message();
    cell.add_details(absl::StrCat(summary, ": ", check.name()));
  }
  const auto& writes = result.campaign().writes();
  return Arranged(
      cells, {writes.begin(), writes.end()},
      {"crash", "second crash", "downtime", "shutdown", "lost-request", "lost-response"});
}

// Marks the stops in a cause's schedule, which have labels such as "stop after a+b job/a".
void MarkStops(const CauseReport& cause, Cells& cells) {
  const std::string& schedule = cause.schedule();
  for (const std::string fault : {"stop before", "stop after"}) {
    for (size_t at = 0; (at = schedule.find("\"" + fault + " ", at)) != std::string::npos;) {
      at += fault.size() + 2;
      const std::string names = schedule.substr(at, schedule.find(' ', at) - at);
      for (const absl::string_view write : absl::StrSplit(names, '+')) {
        Matrix::Cell& cell = cells[std::string(write)][fault];
        Worsen(cell, Matrix::failed);
        AddOnce(cause.number(), *cell.mutable_cause());
      }
    }
  }
}

Matrix GateMatrix(const Result& result) {
  Cells cells;
  // The order of the cells does not affect the result. NOLINT(address)
  std::map<Matrix::Cell*, std::map<std::string, uint64_t>> verdicts;
  for (const ScenarioReport& scenario : result.gate().scenarios()) {
    // After a limit, the state that follows a fault may not have been checked.
    const bool holds = scenario.violations().empty() && scenario.verdict() != kUndecided;
    for (const WriteReport& write : scenario.writes()) {
      for (const FaultReport& fault : write.faults()) {
        Matrix::Cell& cell = cells[write.name()][fault.name()];
        cell.set_runs(cell.runs() + fault.passes());
        Worsen(cell, holds ? Matrix::passed : Matrix::unknown);
        if (!holds)
          AddOnce(absl::StrCat(scenario.scenario(), ": ", scenario.verdict()),
                  *cell.mutable_details());
      }
    }
    for (const WindowReport& window : scenario.windows()) {
      Matrix::Cell& cell = cells[window.write()][window.after() ? "stop after" : "stop before"];
      cell.set_runs(cell.runs() + window.stops());
      Worsen(cell, holds ? Matrix::passed : Matrix::unknown);
      for (const Counted& next : window.next_of_all())
        verdicts[&cell][next.text()] += next.states();
    }
  }
  for (const auto& [cell, counts] : verdicts) {
    for (const auto& [verdict, stops] : counts)
      cell->add_details(absl::StrCat("next pass: ", verdict, " (", Plural(stops, "stop"), ")"));
  }
  for (const CauseReport& cause : result.causes()) MarkStops(cause, cells);
  std::vector<std::string> writes;
  for (const CoverageItem& write : result.gate().coverage().writes())
    writes.push_back(write.name());
  return Arranged(cells, writes, {"stop before", "stop after"});
}

}  // namespace

Matrix MatrixOf(const Result& result) {
  return result.has_gate() ? GateMatrix(result) : CampaignMatrix(result);
}

}  // namespace reports
