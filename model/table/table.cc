#include "model/table/table.h"

#include <iterator>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "model/scenarios/scenario.pb.h"
#include "model/search/explore.h"
#include "model/search/witness.h"
#include "model/table/cells.h"
#include "sim/state/lasting_failure.h"

namespace model {
namespace table {
namespace {

constexpr uint64_t kGraphStatesMax = 100'000;

// Loads a scenario, with a manager that may stay down for any length of time after a stop.
absl::StatusOr<LoadedScenario> LoadWithSlowRestarts(const TableRequest& request,
                                                    const std::string& name) {
  ASSIGN_OR_RETURN(const LoadedScenario base, LoadNamedScenario(request.scenario_directory, name));
  Scenario scenario = *base.scenario;
  scenario.mutable_world()->set_slow_restarts(true);
  return ScenarioFromLines(base.name,
                           absl::StrSplit(FormatScenario(scenario), '\n', absl::SkipEmpty()));
}

CheckOptions OptionsOfGraphs(const TableRequest& request) {
  CheckOptions options = request.options;
  options.journal = false;
  options.vary_jobs = false;
  options.states_max = options.states_max.value_or(kGraphStatesMax);
  return options;
}

// The graphs that the sections so far have used.
class UsedGraphs {
 public:
  explicit UsedGraphs(const TableGraphs& graphs) : graphs_(graphs) {}

  // Returns the graphs of `scenarios`, each once.
  std::vector<Recoveries*> Use(const std::vector<std::string>& scenarios) {
    std::vector<Recoveries*> graphs;
    for (const std::string& name : scenarios) {
      STOPGAP_CHECK(graphs_.contains(name), absl::StrCat("the table has no graph of ", name));
      const auto [entry, is_new] = known_.try_emplace(name, graphs_.at(name));
      if (is_new) all_.push_back(&entry->second);
      if (!absl::c_linear_search(graphs, &entry->second)) graphs.push_back(&entry->second);
    }
    return graphs;
  }

  // Returns them in the order of their first use.
  const std::vector<Recoveries*>& all() const { return all_; }

 private:
  const TableGraphs& graphs_;
  std::map<std::string, Recoveries> known_;
  std::vector<Recoveries*> all_;
};

std::vector<std::string> ScenariosOf(const RowSpec& row) {
  std::vector<std::string> names = PlainScenarios();
  names.insert(names.end(), row.scenarios.begin(), row.scenarios.end());
  return names;
}

// Returns the scenarios of the table of an Apply, some of them several times.
std::vector<std::string> ScenariosOfAnApply(const Concessions& concessions) {
  std::vector<std::string> names;
  for (const RowSpec& row : ApplyRows(concessions)) {
    absl::c_copy(ScenariosOf(row), std::back_inserter(names));
    absl::c_copy(row.hazard_scenarios, std::back_inserter(names));
  }
  for (const KnownWindow window : concessions.windows) {
    if (InfoOf(window).needs_stop)
      absl::c_copy(ScenariosOf(RowOf(window)), std::back_inserter(names));
  }
  return names;
}

// Returns "16 scenarios with a stop and up to 1 more fault (2 in X)".
std::string BoundText(const std::vector<Recoveries*>& graphs) {
  const uint32_t usual = FaultsMaxOf(PlainScenarios()[0]);
  std::map<uint32_t, std::vector<std::string>> others;
  for (const Recoveries* one : graphs) {
    const std::string& name = one->graph().scenario;
    if (FaultsMaxOf(name) != usual) others[FaultsMaxOf(name)].push_back(name);
  }
  std::string text =
      absl::StrCat(graphs.size(), " scenarios with a stop and up to ", usual, " more fault");
  for (const auto& [faults, names] : others)
    absl::StrAppend(&text, " (", faults, " in ", absl::StrJoin(names, ", "), ")");
  return text;
}

// Whether the scenario's initial state and environment meet the ApplyConditions().
bool MeetsTheConditions(const Scenario& scenario) {
  const auto is_present_at_first = [](const Scenario::Act& act) {
    return act.what() == sim::ActName(sim::Act::kInstallCrds) ||
           act.what() == sim::ActName(sim::Act::kStopInjection);
  };
  // Each recovery would meet that fault.
  const std::optional<int32_t> cell = sim::FailureCellNamed(scenario.lasting_failure());
  if (cell && sim::FailureCells()[*cell].mode == sim::FailureMode::kLogUnreadable) return false;
  return scenario.others().empty() && scenario.foreign() == Scenario::NOTHING &&
         scenario.clock_ahead_seconds() == 0 && scenario.dropped_assumptions().empty() &&
         !scenario.world().lingering_pods() && !scenario.world().stalls() &&
         !scenario.upload_results() && absl::c_none_of(scenario.person(), is_present_at_first);
}

// Returns the rows that the current design's table of an Apply can have.
std::vector<RowSpec> ObservedRows() {
  std::vector<RowSpec> rows = ApplyRows(ConcessionsOf());
  absl::c_copy(DerivedRows(), std::back_inserter(rows));
  return rows;
}

// Returns the conditions under which the sentences of the table of an Apply hold.
std::vector<std::string> ApplyConditions() {
  return {"The table describes the first Apply of a release, for one resource under one manager.",
          "Unless a title says otherwise, a row is about the Apply's own claim and Job. Operations "
          "that only read make some of the same writes.",
          "The Lease is free at first. If an earlier run has left it to expire, a claim waits for "
          "that, and may expire itself.",
          "The second column describes a run in which nothing fails. It skips three writes that "
          "decide nothing: a renewal of the Lease, its fence, and the copy of an `unresolvedRun`.",
          "The process may stay down for any length of time. Recovery then meets no fault.",
          "Earlier brief stops and failed writes are covered. Other events, such as an edit or a "
          "deletion, are covered only where the list below names them.",
          "\"Never\" holds under any fault that the gate's assumptions allow, except "
          "a restore from a backup."};
}

// Returns the first of `rows` that matches a write which opens `window`, or null.
const RowSpec* OpeningRow(KnownWindow window, const std::vector<RowSpec>& rows,
                          const std::vector<Recoveries*>& graphs) {
  for (const RowSpec& row : rows) {
    for (const Recoveries* one : graphs) {
      for (const Node& node : one->graph().nodes) {
        for (const Edge& edge : node.edges) {
          if (absl::c_any_of(edge.writes, [&](const StoredWrite& write) {
                return write.opens == window && row.matches(write);
              })) {
            return &row;
          }
        }
      }
    }
  }
  return nullptr;
}

// Returns the steps of a shortest fault-free run to the end of the scenario, or none.
std::vector<const Edge*> FaultFreeRun(const Graph& graph) {
  std::map<uint32_t, const Edge*> reached_by = {{0, nullptr}};
  std::vector<uint32_t> open = {0};
  size_t last = 0;
  for (; last < open.size() && !graph.nodes[open[last]].ended; ++last) {
    for (const Edge& edge : graph.nodes[open[last]].edges) {
      if (edge.fault_free && reached_by.try_emplace(edge.to, &edge).second) open.push_back(edge.to);
    }
  }
  std::vector<const Edge*> run;
  if (last == open.size()) return run;
  for (const Edge* edge = reached_by[open[last]]; edge != nullptr; edge = reached_by[edge->from])
    run.insert(run.begin(), edge);
  return run;
}

// Inserts each of DerivedRows() whose write a fault-free run of `graph` makes, unless `rows` has it
// already. It follows the last row of the writes before it.
void InsertDerivedRows(const Graph& graph, std::vector<RowSpec>& rows) {
  const std::vector<RowSpec> derived = DerivedRows();
  size_t place = 0;
  for (const Edge* edge : FaultFreeRun(graph)) {
    for (const StoredWrite& write : edge->writes) {
      for (const RowSpec& row : derived) {
        const auto is_it = [&](const RowSpec& one) { return one.id == row.id; };
        if (row.matches(write) && absl::c_none_of(rows, is_it))
          rows.insert(rows.begin() + static_cast<ptrdiff_t>(place), row);
      }
      for (size_t at = place; at < rows.size(); ++at) {
        if (rows[at].matches(write)) place = at + 1;
      }
    }
  }
}

// Returns the writes of a shortest fault-free run that have a row.
WriteTable::Sequence SequenceOf(const Graph& graph, const std::vector<RowSpec>& rows) {
  WriteTable::Sequence sequence;
  sequence.set_family(graph.nodes[0].facts.Has({Fact::kSchema}) ? "schema" : "migration");
  for (const Edge* edge : FaultFreeRun(graph)) {
    for (const StoredWrite& write : edge->writes) {
      const auto row =
          absl::c_find_if(rows, [&](const RowSpec& one) { return one.matches(write); });
      if (row == rows.end()) continue;
      WriteTable::Sequence::Write& shown = *sequence.add_writes();
      shown.set_title(write.action.phrase);
      shown.set_row(row->id);
    }
  }
  return sequence;
}

class TableBuilder {
 public:
  TableBuilder(const TableRequest& request, const TableGraphs& graphs, TableCheck* check)
      : request_(request), used_(graphs), check_(check) {}

  absl::StatusOr<WriteTable> Build() {
    table_.set_design(request_.options.design.name);
    for (const std::string& name : ScenariosOfTable(request_)) {
      ASSIGN_OR_RETURN(scenarios_[name], LoadWithSlowRestarts(request_, name));
    }
    RETURN_IF_ERROR(AddApplySection());
    if (request_.all) {
      used_.Use(FurtherScenarios());
      AddSectionsOfEveryWrite();
    }
    std::set<std::string> violated;
    for (const Recoveries* one : used_.all())
      violated.insert(one->graph().violated.begin(), one->graph().violated.end());
    for (const std::string& property : violated) table_.add_violated(property);
    return std::move(table_);
  }

 private:
  WriteTable::Section& AddSection(std::string heading, const std::vector<std::string>& conditions) {
    WriteTable::Section& section = *table_.add_sections();
    section.set_heading(std::move(heading));
    section.mutable_conditions()->Add(conditions.begin(), conditions.end());
    return section;
  }

  std::string ScheduleText(const Graph& graph, const Trail& trail) const {
    CheckOptions options = OptionsOfGraphs(request_);
    options.caches = caches_;
    return engine::FormatSchedule(
        ScheduleOfTrail(scenarios_.at(graph.scenario), options, graph, trail));
  }

  std::optional<WriteTable::Row> Describe(const RowSpec& spec, RowScope scope) {
    scope.hazard_graphs = used_.all();
    if (request_.wants_examples && request_.wants_examples(spec.id))
      scope.schedule_of = std::bind_front(&TableBuilder::ScheduleText, this);
    return DescribeRow(spec, scope);
  }

  // Adds the row of `spec`. It says so if the write was never made, instead of disappearing.
  WriteTable::Row& AddRow(const RowSpec& spec, RowScope scope, WriteTable::Section& section) {
    WriteTable::Row& row = *section.add_rows();
    row.set_id(spec.id);
    row.set_write(spec.title);
    row.add_if_stopped()->set_text("No explored run makes this write.");
    if (auto described = Describe(spec, std::move(scope))) row = *std::move(described);
    return row;
  }

  // Adds the row of a known window, which begins with its harm. Only a window that needs a stop
  // has a recovery to describe.
  absl::Status AddWindowRow(KnownWindow window, WriteTable::Section& section) {
    const KnownWindowInfo& info = InfoOf(window);
    const RowSpec spec = RowOf(window);
    WriteTable::Row& row = *section.add_rows();
    row.set_id(spec.id);
    row.set_write(spec.title);
    row.set_admitted(!info.is_hole);
    row.set_hole(info.is_hole);
    WriteTable::Sentence& harm = *row.add_if_stopped();
    harm.set_text(absl::StrCat("Harm: ", info.harm));
    if (info.needs_stop) {
      const auto described = Describe(spec, {.graphs = used_.Use(ScenariosOf(spec))});
      if (described) row.MergeFrom(*described);
      return absl::OkStatus();
    }
    const bool wants_example = request_.wants_examples && request_.wants_examples(spec.id);
    if (!wants_example || spec.scenarios.empty()) return absl::OkStatus();
    ASSIGN_OR_RETURN(const LoadedScenario scenario,
                     LoadNamedScenario(request_.scenario_directory, spec.scenarios.front()));
    ASSIGN_OR_RETURN(const Witness witness,
                     FindWitness(scenario, request_.options, {absl::StrCat("window ", info.name)}));
    if (witness.schedule)
      harm.add_examples()->set_schedule(engine::FormatSchedule(*witness.schedule));
    return absl::OkStatus();
  }

  absl::Status AddApplySection() {
    const std::vector<KnownWindow>& windows = ConcessionsOf(table_.design()).windows;
    used_.Use(ScenariosOfAnApply(ConcessionsOf(table_.design())));
    WriteTable::Section& section = AddSection("An Apply", ApplyConditions());
    for (std::string& note : DifferencesFromThePage(ConcessionsOf(table_.design())))
      section.add_conditions(std::move(note));
    std::vector<RowSpec> rows = ApplyRows(ConcessionsOf(table_.design()));
    for (const Recoveries* plain : used_.Use(PlainScenarios()))
      InsertDerivedRows(plain->graph(), rows);
    std::multimap<const RowSpec*, KnownWindow> opened;
    for (const KnownWindow window : windows) {
      const RowSpec* row = OpeningRow(window, rows, used_.all());
      opened.emplace(row == nullptr ? &rows.back() : row, window);
    }
    for (const RowSpec& row : rows) {
      const RowScope scope = {.graphs = used_.Use(ScenariosOf(row)), .hazard_graphs = used_.all()};
      WriteTable::Row& added = AddRow(row, scope, section);
      for (const Disturbance disturbance : row.covers)
        added.add_covers(std::string(PhraseOf(disturbance)));
      if (auto statements = check_ == nullptr ? std::nullopt : StatementsOf(row, scope))
        *check_->add_statements() = *std::move(statements);
      for (auto [at, end] = opened.equal_range(&row); at != end; ++at) {
        RETURN_IF_ERROR(AddWindowRow(at->second, section));
      }
    }
    for (const char* scenario : {"schema-approved", "migration-approved"}) {
      *table_.add_sequences() = SequenceOf(used_.Use({scenario}).front()->graph(), rows);
    }
    return absl::OkStatus();
  }

  void AddSectionsOfEveryWrite() {
    // The Jobs of these scenarios fail without a fault, so their runs would count as the simplest.
    std::vector<Recoveries*> graphs = used_.all();
    for (const RowSpec& row : ApplyRows(ConcessionsOf(table_.design()))) {
      if (!row.spans_the_job) continue;
      for (const Recoveries* failing : used_.Use(row.scenarios)) std::erase(graphs, failing);
    }
    // A setting's scenarios describe only the writes that the default lifecycle does not make.
    std::vector<Recoveries*> by_default = graphs;
    std::erase_if(by_default, [&](const Recoveries* one) {
      return scenarios_.at(one->graph().scenario).scenario->upload_results();
    });
    WriteSet reached;
    for (const auto& [claim, heading] : {std::pair{ClaimKind::kChange, "Every write of an Apply"},
                                         {ClaimKind::kReading, "Every write of a reading"},
                                         {ClaimKind::kNone, "Every write without a claim"}}) {
      WriteTable::Section& section =
          AddSection(heading, {absl::StrCat("A row describes a stop in the pass of its write, "
                                            "before the next write, in the runs of each family "
                                            "that reach it with the fewest faults among ",
                                            BoundText(graphs), "."),
                               "The process restarts at once, and no fault follows the stop."});
      for (const Write write : AllWrites()) {
        auto row = Describe(RowOf(write, claim), {.graphs = by_default, .simplest = true});
        if (!row) row = Describe(RowOf(write, claim), {.graphs = graphs, .simplest = true});
        if (!row) continue;
        *section.add_rows() = *std::move(row);
        reached |= write;
      }
    }
    for (const Write write : AllWrites()) {
      if (!reached.Has(write)) table_.add_unreached(std::string(InfoOf(write).name));
    }
  }

  const TableRequest& request_;
  UsedGraphs used_;
  TableCheck* const check_;
  std::map<std::string, LoadedScenario> scenarios_;      // By name.
  const std::shared_ptr<Caches> caches_ = MakeCaches();  // For the runs of the examples.
  WriteTable table_;
};

}  // namespace
}  // namespace table

std::set<std::string> ScenariosOfTable(const TableRequest& request) {
  std::vector<std::string> names =
      table::ScenariosOfAnApply(ConcessionsOf(request.options.design.name));
  if (request.all) absl::c_copy(table::FurtherScenarios(), std::back_inserter(names));
  return {names.begin(), names.end()};
}

std::vector<std::string> RowIdsOfTable(const TableRequest& request) {
  const Concessions& concessions = ConcessionsOf(request.options.design.name);
  std::vector<std::string> ids;
  for (const table::RowSpec& row : table::ApplyRows(concessions)) ids.push_back(row.id);
  for (const table::RowSpec& row : table::DerivedRows()) ids.push_back(row.id);
  for (const KnownWindow window : concessions.windows) ids.push_back(table::RowOf(window).id);
  if (!request.all) return ids;
  for (const ClaimKind claim : {ClaimKind::kChange, ClaimKind::kReading, ClaimKind::kNone}) {
    for (const Write write : AllWrites()) ids.push_back(table::RowOf(write, claim).id);
  }
  return ids;
}

absl::StatusOr<table::Graph> ExploreForTable(const TableRequest& request,
                                             const std::string& scenario) {
  ASSIGN_OR_RETURN(const LoadedScenario loaded, table::LoadWithSlowRestarts(request, scenario));
  return table::ExploreGraph(loaded, table::OptionsOfGraphs(request), table::FaultsMaxOf(scenario));
}

absl::StatusOr<WriteTable> DeriveTable(const TableRequest& request, const TableGraphs& graphs,
                                       TableCheck* check) {
  return table::TableBuilder(request, graphs, check).Build();
}

std::vector<std::string> CounterexamplesOf(const TableCheck& check,
                                           const std::vector<TableObservations>& observed) {
  const std::vector<table::RowSpec> rows = table::ObservedRows();
  std::vector<std::string> messages;
  for (const RowStatements& statements : check.statements()) {
    const std::string& id = statements.row().id();
    const auto row = absl::c_find_if(rows, [&](const table::RowSpec& one) { return one.id == id; });
    if (row == rows.end()) {
      messages.push_back(absl::StrCat("a shard has the row ", id, ", which this build lacks"));
      continue;
    }
    absl::c_move(table::CounterexamplesOf(*row, statements, observed),
                 std::back_inserter(messages));
  }
  return messages;
}

absl::StatusOr<CheckResult> CheckAndObserve(const LoadedScenario& scenario, CheckOptions options,
                                            TableObservations& observations) {
  const bool is_current = options.design.name == lifecycle::dispatch::CurrentDesign().name;
  if (!is_current || !table::MeetsTheConditions(*scenario.scenario))
    return Check(scenario, options);
  table::GraphRecorder recorder;
  options.observer = &recorder;
  ASSIGN_OR_RETURN(CheckResult result, Check(scenario, options));
  if (!engine::IsComplete(result.ended)) return result;
  const table::Graph graph = std::move(recorder).Finish();
  // Only the initial state shows this one of the ApplyConditions().
  if (graph.nodes.front().facts.Has({table::Fact::kLeaseHeld})) return result;
  table::Recoveries recoveries(graph);
  observations.set_scenario(scenario.name);
  observations.set_schema(scenario.scenario->family() == Scenario::SCHEMA);
  for (const table::RowSpec& row : table::ObservedRows())
    *observations.add_rows() = table::ObserveRow(row, recoveries);
  return result;
}

}  // namespace model
