#include "model/table/cells.h"

#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"

namespace model::table {
namespace {

// A hand-made graph. The pass from node 0 makes the row's write, and a stop after it leaves node 1.
class CellsTest : public testing::Test {
 protected:
  CellsTest() {
    graph_.nodes.resize(8);
    for (Node& node : graph_.nodes) node.facts.Set(Fact::kSchema, true);
    StoredWrite& write = Pass(0, 7, "marks the claim", Action::Role::kRoutine).writes[0];
    write.writes = Write::kDispatchMark;
    write.after = {.ordinal = 2, .node = 1};
    spec_.id = "mark";
    spec_.matches = [](const StoredWrite& one) { return one.writes == Write::kDispatchMark; };
  }

  Edge& Step(uint32_t from, uint32_t to, Edge::Kind kind = Edge::Kind::kPass) {
    Edge& edge = graph_.nodes[from].edges.emplace_back();
    edge.kind = kind;
    edge.from = from;
    edge.to = to;
    edge.fault_free = true;
    edge.unprompted = kind != Edge::Kind::kUser;
    return edge;
  }
  Edge& Pass(uint32_t from, uint32_t to, const char* does,
             Action::Role role = Action::Role::kDecisive) {
    Edge& edge = Step(from, to);
    edge.writes.emplace_back().action = {role, does};
    return edge;
  }
  void Wait(uint32_t from, uint32_t to, int64_t ms) {
    Step(from, to, Edge::Kind::kEnvironment).elapsed_ms = ms;
  }
  static Edge& AsFault(Edge& edge) {
    edge.fault_free = edge.unprompted = false;
    return edge;
  }

  std::string Cell() {
    Recoveries recoveries(graph_);
    row_ = *DescribeRow(
        spec_, {.graphs = {&recoveries}, .hazard_graphs = {&recoveries}, .simplest = simplest_});
    std::string text;
    for (const auto& sentence : row_.if_stopped())
      absl::StrAppend(&text, text.empty() ? "" : " ", sentence.text());
    return text;
  }

  // Checks the row that `table` gives against the stops of `graph_`.
  std::vector<std::string> Counterexamples(const Graph& table) {
    Recoveries derived(table), other(graph_);
    TableObservations observed;
    observed.set_scenario("other");
    observed.set_schema(true);
    *observed.add_rows() = ObserveRow(spec_, other);
    return CounterexamplesOf(
        spec_, StatementsOf(spec_, {.graphs = {&derived}, .hazard_graphs = {&derived}}).value(),
        {observed});
  }

  bool simplest_ = false;
  Graph graph_;
  RowSpec spec_;
  WriteTable::Row row_;
};

TEST_F(CellsTest, AWaitNamesAStoredDeadlineOnlyIfItEndsThere) {
  Step(1, 2);
  Wait(2, 3, 10'000);
  Pass(3, 7, "proves");
  graph_.nodes[2].deadline = "`observeAfter`";
  EXPECT_EQ(Cell(), "Recovery waits for `observeAfter` and proves.");
  graph_.nodes[3].deadline = "`observeAfter`";
  EXPECT_EQ(Cell(), "Recovery waits and proves.");
}

TEST_F(CellsTest, ARowThatSpansTheJobDependsOnItsEnd) {
  for (const uint32_t node : {1, 2, 3, 4}) {
    graph_.nodes[node].facts.Set(Fact::kJobFinished, node > 2);
    graph_.nodes[node].facts.Set(Fact::kJobFailed, node == 4);
  }
  Step(1, 2);
  Step(2, 3, Edge::Kind::kEnvironment);
  Pass(3, 7, "credits");
  Step(2, 4, Edge::Kind::kEnvironment);
  Pass(4, 7, "gives up");
  EXPECT_EQ(Cell(), "Recovery credits, or gives up, once the Job and its Pod have ended.");
  spec_.spans_the_job = true;
  EXPECT_EQ(Cell(),
            "Normally recovery credits once the Job and its Pod have ended. If the Job does not "
            "succeed, recovery gives up.");
}

TEST_F(CellsTest, AMigrationsFailedJobCountsByItsResult) {
  for (const uint32_t node : {1, 2, 3, 4, 5}) {
    graph_.nodes[node].facts.Set(Fact::kSchema, false);
    graph_.nodes[node].facts.Set(Fact::kJobFinished, node > 2);
    graph_.nodes[node].facts.Set(Fact::kJobFailed, node > 3);
    if (node > 3) graph_.nodes[node].facts.Set(Fact::kNoResult, node == 5);
  }
  Step(1, 2);
  for (const uint32_t end : {3, 4, 5}) {
    Step(2, end, Edge::Kind::kEnvironment);
    Pass(end, 7, end == 5 ? "gives up" : "records").writes[0].action.records_unknown = end == 5;
  }
  spec_.spans_the_job = true;
  EXPECT_EQ(
      Cell(),
      "Normally recovery records once the Job and its Pod have ended. If the executor left no "
      "definite result, recovery gives up.");
}

TEST_F(CellsTest, AnActionAfterAWaitDoesNotAppearBeforeIt) {
  Step(1, 2);
  Wait(2, 3, 10'000);
  Pass(3, 4, "withdraws", Action::Role::kNotable);
  Pass(4, 7, "creates");
  EXPECT_EQ(Cell(), "Recovery waits and creates (on the way it withdraws).");
}

TEST_F(CellsTest, BeforeAnythingElseIncludesRenewals) {
  Edge& pass = Pass(1, 7, "releases");
  EXPECT_EQ(Cell(), "The next pass releases before anything else.");
  pass.writes.emplace(pass.writes.begin())->action = {Action::Role::kUnnamed, "renews"};
  EXPECT_EQ(Cell(), "The next pass releases.");
}

TEST_F(CellsTest, ARecoveryThatCanGetStuckSaysSo) {
  simplest_ = true;
  Step(1, 2);
  Pass(2, 7, "adopts");
  Step(2, 3, Edge::Kind::kEnvironment);
  Step(3, 3);
  EXPECT_EQ(Cell(), "Recovery adopts, or makes no further decision.");
  graph_.nodes[7].ended = true;
  Step(3, 4, Edge::Kind::kUser).act = "repair";
  Pass(4, 7, "settles");
  EXPECT_EQ(Cell(), "Recovery adopts, or settles after a user's \"repair\".");
  EXPECT_EQ(row_.user_actions(0), "repair");
}

TEST_F(CellsTest, AFaultWhileTheProcessIsDownBecomesACondition) {
  Pass(1, 7, "adopts");
  AsFault(Step(1, 2, Edge::Kind::kUser)).disturbance = Disturbance::kAnnotatedJob;
  graph_.nodes[2].facts.Set(Fact::kJobAltered, true);
  Pass(2, 7, "gives up");
  EXPECT_EQ(Cell(), "The next pass adopts before anything else.");
  spec_.covers = {Disturbance::kAnnotatedJob};
  EXPECT_EQ(Cell(),
            "Normally the next pass adopts before anything else. If the Job was altered, the next "
            "pass gives up.");
}

TEST_F(CellsTest, EveryRowCoversAnOutage) {
  Pass(1, 7, "creates");
  Step(1, 2, Edge::Kind::kEnvironment).disturbance = Disturbance::kOutage;
  graph_.nodes[2].facts.Set(Fact::kExpired, true);
  Pass(2, 7, "gives up");
  EXPECT_THAT(Cell(), testing::EndsWith("has expired undispatched, the next pass gives up."));
}

TEST_F(CellsTest, AnOutageThatOutlastsAWaitIsNoOtherCase) {
  Step(1, 2);
  Wait(2, 3, 10'000);
  Pass(3, 7, "proves");
  graph_.nodes[1].deadline = graph_.nodes[2].deadline = "`observeAfter`";
  Step(1, 4, Edge::Kind::kEnvironment).disturbance = Disturbance::kOutage;
  Pass(4, 7, "proves");
  EXPECT_EQ(Cell(), "Recovery waits for `observeAfter` and proves.");
  graph_.nodes[4].deadline = "`observeAfter`";
  EXPECT_THAT(Cell(), testing::HasSubstr("without a wait"));
}

TEST_F(CellsTest, NeverIncludesLaterFaultsAndStops) {
  spec_.afterwards = {Hazard::kCreate};
  Pass(1, 7, "adopts");
  Pass(4, 7, "creates").writes[0].hazards = 1u << static_cast<int>(Hazard::kCreate);
  EXPECT_EQ(Cell(),
            "The next pass adopts before anything else. After such a stop, the manager never "
            "creates a Job for this claim.");
  AsFault(Pass(1, 7, "adopts")).writes[0].before = {.ordinal = 1, .node = 4};
  EXPECT_EQ(Cell(),
            "The next pass adopts before anything else. Recovery sometimes creates the Job.");
}

TEST_F(CellsTest, AnotherRecoveryInAnotherScenarioIsACounterexample) {
  Pass(1, 7, "adopts");
  const Graph table = graph_;
  EXPECT_THAT(Counterexamples(table), testing::IsEmpty());
  AsFault(Step(1, 2, Edge::Kind::kEnvironment)).disturbance = Disturbance::kKilledPod;
  Pass(2, 7, "gives up");
  EXPECT_THAT(Counterexamples(table), testing::IsEmpty());
  spec_.covers = {Disturbance::kKilledPod};
  EXPECT_THAT(Counterexamples(table),
              testing::ElementsAre(
                  "row mark says \"the next pass adopts before anything else\", but in other: "
                  "the next pass gives up before anything else"));
}

TEST_F(CellsTest, EveryStatementOfARowIsChecked) {
  spec_.stored = {Fact::kMarked};
  spec_.anywhere = {Hazard::kCreate};
  graph_.nodes[1].facts.Set(Fact::kMarked, true);
  Pass(1, 7, "adopts");
  const Graph table = graph_;
  const auto refutes = [&](const std::string& said) {
    EXPECT_THAT(Counterexamples(table), testing::ElementsAre(testing::HasSubstr(said)));
    graph_ = table;
  };
  graph_.nodes[1].facts.Set(Fact::kMarked, false);
  refutes("says \"`dispatchStarted` is set\"");
  graph_.nodes[0].edges[0].writes.emplace_back().action = {Action::Role::kDecisive, "creates"};
  refutes("says \"The pass ends.\"");
  graph_.nodes[1].edges[0].writes[0].hazards = 1u << static_cast<int>(Hazard::kCreate);
  refutes("says \"After such a stop, the manager never creates");
  std::vector<StoredWrite>& writes = graph_.nodes[1].edges[0].writes;
  writes.emplace(writes.begin())->action = {Action::Role::kUnnamed, "renews"};
  refutes("says \"the next pass adopts before anything else\"");
}

TEST_F(CellsTest, ADerivedRowSaysWhetherItsWriteIsRepeated) {
  spec_.says_if_repeated = true;
  Pass(1, 2, "adopts");
  EXPECT_THAT(Cell(), testing::StartsWith("The write is stored: the next pass finds it"));
  const Graph table = graph_;
  Pass(2, 7, "marks again").writes[0].writes = Write::kDispatchMark;
  EXPECT_THAT(Cell(), testing::StartsWith("The write is stored, but recovery may repeat it."));
  EXPECT_THAT(Counterexamples(table), testing::ElementsAre(testing::HasSubstr("may repeat")));
  graph_.nodes[1].edges[0].writes[0].writes = Write::kDispatchMark;
  EXPECT_THAT(Cell(), testing::StartsWith("The write is stored, but the next pass repeats it."));
}

TEST_F(CellsTest, TheWindowEndsAtTheWriteOfTheSecondColumn) {
  Pass(1, 7, "gives up");
  Pass(2, 7, "adopts");
  StoredWrite& next = graph_.nodes[0].edges[0].writes.emplace_back();
  next.action = {Action::Role::kDecisive, "creates"};
  next.after = {.ordinal = 4, .node = 2};
  EXPECT_EQ(Cell(), "The next pass gives up before anything else.");
  EXPECT_EQ(row_.next(), "The same pass creates.");
  next.action.role = Action::Role::kUnnamed;
  EXPECT_THAT(Cell(), testing::HasSubstr("adopts"));
  EXPECT_EQ(row_.next(), "The pass ends.");
}

TEST_F(CellsTest, AfterThePassTheWindowLastsUntilTheNextWrite) {
  Pass(1, 6, "follows");
  Step(7, 5, Edge::Kind::kEnvironment);
  StoredWrite& next = Pass(5, 6, "collects", Action::Role::kRoutine).writes[0];
  next.before = {.ordinal = 1, .node = 2};
  next.after = {.ordinal = 2, .node = 3};
  graph_.nodes[2].facts.Set(Fact::kJobFailed, true);
  Pass(2, 6, "gives up");
  Pass(3, 6, "cleans up");
  EXPECT_EQ(Cell(),
            "Normally the next pass follows before anything else. If the Job failed, the next pass "
            "gives up.");
  EXPECT_EQ(row_.next(), "The pass ends, and a later one collects.");
}

TEST_F(CellsTest, TheFactsOfOnlyASchemaShareASentence) {
  spec_.stored = {Fact::kMarked, Fact::kJobExists, Fact::kLeaseHeld};
  Pass(1, 7, "adopts");
  graph_.nodes[0].edges.push_back(graph_.nodes[0].edges[0]);
  graph_.nodes[0].edges[1].writes[0].after.node = 2;
  Pass(2, 7, "adopts");
  for (const Fact fact : spec_.stored) graph_.nodes[1].facts.Set(fact, true);
  graph_.nodes[2].facts.Set(Fact::kSchema, false);
  graph_.nodes[2].facts.Set(Fact::kLeaseHeld, true);
  EXPECT_THAT(Cell(), testing::StartsWith("The Lease is held. For a schema, `dispatchStarted` is "
                                          "set and the Job exists. The next pass"));
}

TEST_F(CellsTest, AStoredFactMustHoldAtEveryStop) {
  spec_.stored = {Fact::kMarked};
  Pass(1, 7, "adopts");
  graph_.nodes[1].facts.Set(Fact::kMarked, true);
  EXPECT_EQ(Cell(), "`dispatchStarted` is set. The next pass adopts before anything else.");
  graph_.nodes[0].edges.push_back(graph_.nodes[0].edges[0]);
  graph_.nodes[0].edges[1].writes[0].after.node = 2;
  Pass(2, 7, "adopts");
  EXPECT_EQ(Cell(), "The next pass adopts before anything else.");
}

}  // namespace
}  // namespace model::table
