// Tests replaying and divergence messages.
#include "engine/replay.h"

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/drawn_graph.h"
#include "engine/explorer.h"
#include "gtest/gtest.h"

namespace engine {
namespace {

using State = DrawnGraph::State;

// Parameters that vary between the recorded and the replayed system.
struct Wording {
  std::string point = "create job";
  uint32_t options = 3;
  std::string meaning = "lost";
  std::string crash_point = "stop after claim-written";
  bool has_crash = true;
  std::string end = "end";
};

Event NoteEvent(const char* text) {
  Event event;
  event.set_text(text);
  return event;
}

// start -> middle -> end. The second step is a pass with one choice followed by one crash point.
DrawnGraph Draw(const Wording& w = {}) {
  DrawnGraph graph;
  graph.Edge("start", "middle").Edge("start", "aside");
  graph.Scripted("middle", "pass", {.pass = true}, [w](StepRun<State>& run) {
    run.Note([] { return NoteEvent("get job"); });
    const uint32_t write_fault = run.Choose(w.options, 1, [&](uint32_t picked) {
      return ChoiceText{w.point, w.meaning + std::string(picked, '!')};
    });
    if (write_fault == 2) run.Violate(1, [] { return std::string("in the pass"); });
    if (w.has_crash)
      run.CrashPoint({}, [] { return State("stopped"); }, [&] { return w.crash_point; });
    run.Note([] { return NoteEvent("put status"); });
    run.Violate(2, [] { return std::string("after the crash point"); });
    return std::optional<State>(absl::StrCat(w.end, write_fault));
  });
  graph.Break("stopped", 0).Break("end2", 0).Settle("stopped");
  return graph;
}

Path Recorded() {
  Path path;
  path.entries.push_back({"to middle", {}, {}, {}});
  path.entries.push_back(
      {"pass", {{0, "create job", 2, 3, "lost!!"}}, {1, "stop after claim-written"}, {}});
  return path;
}

TEST(ReplayTest, ReproducesEveryExploredPath) {
  DrawnGraph graph = Draw();
  Explorer explorer(graph, {});
  explorer.Explore();
  const uint32_t nodes = static_cast<uint32_t>(explorer.nodes().size());
  for (uint32_t node = 0; node < nodes; ++node) {
    const Path path = explorer.PathTo(node);
    const auto replayed = Replay(graph, path);
    EXPECT_FALSE(replayed.divergence.has_value());
    EXPECT_EQ(replayed.path(), path);
    ASSERT_NE(replayed.last(), nullptr);
    EXPECT_EQ(graph.Key(*replayed.last()), explorer.nodes().KeyOf(node));
  }
}

TEST(ReplayTest, ResumesAndChecksOnlyTheSelectedStates) {
  DrawnGraph graph = Draw();
  const auto begun = Replay(graph, Recorded(), {.entries_max = 1});
  const auto resumed = Resume(graph, begun, Recorded(), {});
  EXPECT_EQ(resumed.path(), Replay(graph, Recorded()).path());
  EXPECT_TRUE(resumed.Breaks(0));
  const auto unchecked =
      Resume(graph, begun, Recorded(), {.checks_state = [](Key128) { return false; }});
  EXPECT_FALSE(unchecked.Breaks(0));
  EXPECT_TRUE(unchecked.Breaks(1));
}

TEST(ReplayTest, IgnoresEventsAfterTheCrashPoint) {
  DrawnGraph graph = Draw();
  const auto replayed = Replay(graph, Recorded());
  ASSERT_EQ(replayed.steps.size(), 2u);
  const auto& pass = replayed.steps[1];
  ASSERT_EQ(pass.events.size(), 1u);
  EXPECT_EQ(pass.events[0].text(), "get job");
  EXPECT_EQ(pass.findings, (std::vector<Finding>{{1, "in the pass", 1}}));
  EXPECT_EQ(pass.state, "stopped");
  EXPECT_EQ(pass.state_findings, (std::vector<Finding>{{0, "in stopped", 0}}));
  EXPECT_EQ(pass.status, StateStatus::kSettled);
  EXPECT_EQ(pass.faults, 2u);
  EXPECT_TRUE(replayed.Breaks(0));
  EXPECT_TRUE(replayed.Breaks(1));
  EXPECT_FALSE(replayed.Breaks(2));
}

// One pass that makes these requests. Each may fail, and the pass may crash after it.
DrawnGraph PassWith(std::vector<std::string> requests) {
  DrawnGraph graph;
  graph.Scripted("start", "pass", {.pass = true}, [requests](StepRun<State>& run) {
    State done;
    for (const std::string& request : requests) {
      const bool fails =
          run.Choose(2, 1, [&](uint32_t) { return ChoiceText{request, "fails"}; }) == 1;
      done += request + (fails ? " fails; " : "; ");
      run.CrashPoint({}, [&] { return done; }, [&] { return "stop after " + request; });
    }
    return std::optional(done);
  });
  return graph;
}

TEST(ReplayTest, FindsAChoiceAndACrashPointAfterAnExtraRequest) {
  const Path path = {
      .entries = {{"pass", {{1, "patch (2)", 1, 2, "fails"}}, {3, "stop after create"}, {}}}};
  DrawnGraph recorded = PassWith({"patch", "patch", "create", "patch"});
  EXPECT_EQ(*Replay(recorded, path).last(), "patch; patch fails; create; ");
  DrawnGraph changed = PassWith({"list", "patch", "patch", "create", "patch"});
  EXPECT_EQ(*Replay(changed, path).last(), "list; patch; patch fails; create; ");
}

// Returns the state to which each substitute for `saved` leads in a pass with these requests.
std::vector<State> EndsOfSubstitutes(const PathEntry& saved, std::vector<std::string> requests) {
  DrawnGraph graph = PassWith(std::move(requests));
  std::vector<State> ends;
  for (const PathEntry& entry : Substitutes(graph, State("start"), saved))
    ends.push_back(*Replay(graph, {.entries = {entry}}).last());
  return ends;
}

TEST(SubstitutesTest, AMissingFaultIsTriedEverywhere) {
  EXPECT_EQ(EndsOfSubstitutes({"pass", {}, {1, "stop after gone"}, {}}, {"a", "b"}),
            (std::vector<State>{"a; ", "a; b; "}));
  EXPECT_EQ(EndsOfSubstitutes({"pass", {{0, "gone", 1, 2, "fails"}}, {}, {}}, {"a", "b"}),
            (std::vector<State>{"a fails; b; ", "a; b fails; "}));
}

TEST(SubstitutesTest, ACrashThatFitsIsTriedEverywhere) {
  EXPECT_EQ(EndsOfSubstitutes({"pass", {}, {1, "stop after a"}, {}}, {"a", "b"}),
            (std::vector<State>{"a; ", "a; b; "}));
}

TEST(SubstitutesTest, AChoiceThatFitsStaysAtItsLabel) {
  const PathEntry saved = {"pass", {{0, "b", 1, 2, "fails"}}, {1, "stop after gone"}, {}};
  EXPECT_EQ(EndsOfSubstitutes(saved, {"a", "b", "c"}),
            (std::vector<State>{"a; b fails; ", "a; b fails; c; "}));
  EXPECT_EQ(EndsOfSubstitutes({"pass", saved.choices, {}, {}}, {"b", "a", "b"}),
            (std::vector<State>{"b fails; a; b; ", "b; a; b fails; "}));
}

TEST(SubstitutesTest, AFaultOfAnotherKindIsNoSubstitute) {
  EXPECT_EQ(EndsOfSubstitutes({"pass", {{0, "a", 1, 2, "pauses"}}, {}, {}}, {"a"}),
            std::vector<State>());
  EXPECT_EQ(EndsOfSubstitutes({"pass", {}, {1, "stop after a"}, {}}, {}), std::vector<State>());
}

TEST(ReplayTest, StopsAtEntriesMax) {
  DrawnGraph graph = Draw();
  const auto replayed = Replay(graph, Recorded(), {.entries_max = 1});
  EXPECT_EQ(replayed.steps.size(), 1u);
  EXPECT_EQ(*replayed.last(), "middle");
  EXPECT_FALSE(replayed.divergence.has_value());
}

// Replays the path on a changed system and returns the divergence.
std::string DivergenceOn(DrawnGraph graph, Path path = Recorded()) {
  const auto replayed = Replay(graph, path);
  if (!replayed.divergence) return "none";
  EXPECT_EQ(replayed.steps.size(), replayed.divergence->entry);
  return absl::StrCat(replayed.divergence->entry, ": ", replayed.divergence->text);
}

TEST(ReplayTest, DescribesDivergences) {
  EXPECT_EQ(DivergenceOn(Draw()), "none");
  EXPECT_EQ(DivergenceOn(Draw({.point = "patch status"})),
            "1: choice point 0 was \"create job\" with 3 options when recorded, it is "
            "\"patch status\" with 3 options now");
  EXPECT_EQ(DivergenceOn(Draw({.options = 4})),
            "1: choice point 0 was \"create job\" with 3 options when recorded, it is "
            "\"create job\" with 4 options now");
  EXPECT_EQ(DivergenceOn(Draw({.options = 2})),
            "1: choice point 0 was \"create job\" with 3 options when recorded, it has 2 now");
  EXPECT_EQ(DivergenceOn(Draw({.options = 1})),
            "1: choice point 0 was \"create job\" with 3 options when recorded, "
            "but the step now ends before it");
  EXPECT_EQ(DivergenceOn(Draw({.meaning = "conflict"})),
            "1: option 2 of \"create job\" meant \"lost!!\" when recorded, it means \"conflict!!\" "
            "now");
  EXPECT_EQ(DivergenceOn(Draw({.crash_point = "stop after job-created"})),
            "1: crash point 1 was \"stop after claim-written\" when recorded, it is \"stop after "
            "job-created\" now");
  EXPECT_EQ(
      DivergenceOn(Draw({.has_crash = false})),
      "1: the step has no crash point 1 now, which was \"stop after claim-written\" when recorded");
}

TEST(ReplayTest, ListsEnabledStepsIfTheRecordedOneIsMissing) {
  Path path = Recorded();
  path.entries[0].step = "to nowhere";
  EXPECT_EQ(DivergenceOn(Draw(), path),
            "0: step \"to nowhere\" is not enabled; enabled steps: \"to middle\", \"to aside\"");
  path.entries[0].step = "to aside";
  EXPECT_EQ(DivergenceOn(Draw(), path), "1: step \"pass\" is not enabled; enabled steps: nothing");
  path.initial = 5;
  EXPECT_EQ(DivergenceOn(Draw(), path),
            "0: the path starts in initial state 5, of which there are 1 now");
}

TEST(ReplayTest, ContinuesAfterAChangedKey) {
  DrawnGraph before;
  before.Edge("a", "b").Edge("b", "c").Edge("c", "d");
  Explorer explorer(before, {});
  explorer.Explore();
  const Path path = explorer.PathTo(3);
  DrawnGraph after;
  after.Edge("a", "b").Scripted("b", "to c", {},
                                [](StepRun<State>&) { return std::optional<State>("c'"); });
  after.Edge("c'", "d");
  const auto replayed = Replay(after, path);
  EXPECT_FALSE(replayed.divergence.has_value());
  EXPECT_EQ(replayed.steps.size(), 3u);
}

TEST(ReplayDeathTest, RefusesASystemWithTwoStepsOfOneName) {
  DrawnGraph graph;
  graph.Edge("a", "b").Edge("a", "b");
  Path path;
  path.entries.push_back({"to b", {}, {}, {}});
  EXPECT_DEATH(Replay(graph, path), "two steps of one state are called \"to b\"");
}

}  // namespace
}  // namespace engine
