#include "model/table/recovery.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/functional/function_ref.h"

namespace model::table {
namespace {

// Twice the longest Apply window.
constexpr int64_t kWaitMaxMs = 48 * 3'600'000;

bool Helps(const Edge& edge) { return edge.kind == Edge::Kind::kUser && edge.fault_free; }

// Returns, by node, whether unprompted steps, and helpful user actions if `helped`, lead to a node
// that satisfies `goal`.
std::vector<bool> CanReach(const Graph& graph, absl::FunctionRef<bool(const Node&)> goal,
                           bool helped = false) {
  std::vector<std::vector<uint32_t>> sources(graph.nodes.size());
  std::vector<bool> reaches(graph.nodes.size());
  std::vector<uint32_t> open;
  for (uint32_t node = 0; node < graph.nodes.size(); ++node) {
    for (const Edge& edge : graph.nodes[node].edges) {
      if (edge.unprompted || (helped && Helps(edge))) sources[edge.to].push_back(node);
    }
    reaches[node] = goal(graph.nodes[node]);
    if (reaches[node]) open.push_back(node);
  }
  for (size_t at = 0; at < open.size(); ++at) {
    for (const uint32_t source : sources[open[at]]) {
      if (!reaches[source]) open.push_back(source);
      reaches[source] = true;
    }
  }
  return reaches;
}

// Returns `starts` and the nodes that edges accepted by `follow` reach from them, nearest first.
std::vector<uint32_t> Reachable(const Graph& graph, const std::vector<uint32_t>& starts,
                                absl::FunctionRef<bool(const Edge&)> follow) {
  std::set<uint32_t> seen(starts.begin(), starts.end());
  std::vector<uint32_t> nodes(seen.begin(), seen.end());
  for (size_t at = 0; at < nodes.size(); ++at) {
    for (const Edge& edge : graph.nodes[nodes[at]].edges) {
      if (follow(edge) && seen.insert(edge.to).second) nodes.push_back(edge.to);
    }
  }
  return nodes;
}

bool Decides(const Edge& edge) {
  return edge.unprompted && absl::c_any_of(edge.writes, [](const StoredWrite& write) {
           return write.action.role == Action::Role::kDecisive;
         });
}

bool HasDecision(const Node& node) { return absl::c_any_of(node.edges, Decides); }

std::vector<Hop> With(std::vector<Hop> hops, Hop hop) {
  hops.push_back(hop);
  return hops;
}

// `facts` are those at the decision.
Facts EndOfTheJob(const Facts& facts) {
  const bool succeeds = facts.Has({Fact::kJobFinished}) && facts.Has({Fact::kJobFailed, false});
  Facts end;
  end.Set(Fact::kJobSucceeds, succeeds);
  if (facts.Has({Fact::kSchema, false}))
    end.Set(Fact::kNoResult, !succeeds && !facts.Has({Fact::kNoResult, false}));
  return end;
}

// A recovery up to some node.
struct Progress {
  uint32_t node = 0;
  int64_t elapsed_ms = 0;
  std::string until = {};  // The stored deadline that the last wait reached.
  bool passed = false;     // A pass has run.
  bool wrote = false;
  std::optional<Action> begins = {};
  std::vector<Action> actions = {};

  std::string user_action = {};  // The first.
  friend auto operator<=>(const Progress&, const Progress&) = default;
};

// Applies the writes of `edge` up to the first decisive one, and returns whether there is one.
bool Advance(const Graph& graph, const Edge& edge, Progress& progress) {
  for (const StoredWrite& write : edge.writes) {
    const Action action = AsSequelOf(progress.actions, write.action);
    if (action.role != Action::Role::kUnnamed && !progress.begins) progress.begins = action;
    if (action.role == Action::Role::kDecisive) {
      progress.actions.push_back(action);
      return true;
    }
    // A repeated action is named once, which also keeps the search finite.
    if (action.role == Action::Role::kNotable && !absl::c_linear_search(progress.actions, action))
      progress.actions.push_back(action);

    progress.wrote = true;
  }
  if (progress.user_action.empty()) progress.user_action = edge.act;
  progress.node = edge.to;
  progress.elapsed_ms += edge.elapsed_ms;
  if (edge.elapsed_ms > 0)
    progress.until = graph.nodes[edge.to].deadline.empty() ? graph.nodes[edge.from].deadline : "";
  progress.passed = true;
  return false;
}

}  // namespace

void Common::Merge(const Common& other) {
  if (until != other.until) until.clear();
  in_first_pass &= other.in_first_pass;
  first_write &= other.first_write;
  after_the_job &= other.after_the_job;
  if (begins != other.begins) begins.reset();
  if (after_user != other.after_user) after_user.clear();
  needs_user &= other.needs_user;
}

bool IsCovered(const Edge& edge, const Disturbances& covered) {
  return edge.disturbance == Disturbance::kNone || covered.contains(edge.disturbance);
}

Recoveries::Recoveries(const Graph& graph)
    : graph_(graph),
      can_decide_(CanReach(graph, HasDecision)),
      can_end_(CanReach(graph, [](const Node& node) { return node.ended; })),
      can_decide_if_helped_(CanReach(graph, HasDecision, /*helped=*/true)) {
  for (const Node& node : graph.nodes) {
    for (const Edge& edge : node.edges) {
      for (const StoredWrite& write : edge.writes) hazards_ |= write.hazards;
    }
  }
}

std::vector<bool> Recoveries::NodesWithin(const Disturbances& covered) const {
  std::vector<bool> within(graph_.nodes.size());
  std::vector<uint32_t> open;
  const auto reach = [&](uint32_t node) {
    if (node == engine::kNoNode || within[node]) return;
    within[node] = true;
    open.push_back(node);
  };
  reach(0);
  for (size_t at = 0; at < open.size(); ++at) {
    for (const Edge& edge : graph_.nodes[open[at]].edges) {
      if (!IsCovered(edge, covered)) continue;
      reach(edge.to);
      for (const StoredWrite& write : edge.writes) {
        reach(write.before.node);
        reach(write.after.node);
      }
    }
  }
  return within;
}

std::vector<Restart> Recoveries::RestartsAfter(uint32_t stop, const Disturbances* covered) const {
  std::vector<Restart> restarts = {{stop, {}}};
  std::set<uint32_t> seen = {stop};
  for (size_t at = 0; at < restarts.size(); ++at) {
    for (const Edge& edge : graph_.nodes[restarts[at].node].edges) {
      const bool is_outage = edge.disturbance == Disturbance::kOutage;
      const bool may_happen = covered == nullptr ? edge.fault_free && !is_outage
                                                 : is_outage || IsCovered(edge, *covered);
      if (edge.kind == Edge::Kind::kPass || !may_happen) continue;
      if (!seen.insert(edge.to).second) continue;
      restarts.push_back({edge.to, With(restarts[at].downtime, edge.Whole())});
    }
  }
  std::erase_if(restarts, [&](const Restart& one) { return graph_.nodes[one.node].ended; });
  return restarts;
}

const std::map<Course, Recovery>& Recoveries::From(uint32_t restart) {
  const auto [entry, fresh] = known_.try_emplace(restart);
  std::map<Course, Recovery>& courses = entry->second;
  if (!fresh) return courses;
  const auto add = [&](const Progress& done, const std::vector<Hop>& hops, bool decided) {
    const bool waits = decided && done.elapsed_ms > 0;
    const Facts& facts = graph_.nodes[done.node].facts;
    const Common common = {.until = done.until,
                           .in_first_pass = decided && !done.passed,
                           .first_write = decided && !done.wrote,
                           .after_the_job = decided && !facts.Has({Fact::kJobFinished, false}),
                           .begins = done.begins,
                           .after_user = done.user_action,
                           .needs_user = !done.user_action.empty()};
    Recovery& recovery =
        courses.try_emplace({waits, done.actions}, Recovery{common, hops}).first->second;
    recovery.common.Merge(common);
    recovery.example_by_end.try_emplace(EndOfTheJob(facts), hops);
  };
  std::deque<std::pair<Progress, std::vector<Hop>>> open = {{{.node = restart}, {}}};
  std::set<Progress> seen;
  for (; !open.empty(); open.pop_front()) {
    auto& [here, hops] = open.front();
    if (here.passed && (!can_decide_if_helped_[here.node] || here.elapsed_ms > kWaitMaxMs)) {
      const char* phrase = here.elapsed_ms > kWaitMaxMs ? "decides nothing for two days"
                           : can_end_[here.node]        ? "leaves nothing pending"
                                                        : "makes no further decision";
      here.actions.push_back({Action::Role::kDecisive, phrase});
      add(here, hops, /*decided=*/false);
      continue;
    }
    for (const Edge& edge : graph_.nodes[here.node].edges) {
      if (!edge.unprompted && !(Helps(edge) && !can_decide_[here.node])) continue;
      if (!here.passed && edge.kind != Edge::Kind::kPass) continue;
      Progress next = here;
      if (Advance(graph_, edge, next)) {
        add(next, With(hops, edge.Whole()), /*decided=*/true);
      } else if (seen.insert(next).second) {
        open.emplace_back(std::move(next), With(hops, edge.Whole()));
      }
    }
  }
  return courses;
}

std::vector<const StoredWrite*> Recoveries::NextWrites(uint32_t node) const {
  std::vector<const StoredWrite*> writes;
  Reachable(graph_, {node}, [&](const Edge& edge) {
    if (!edge.fault_free || edge.disturbance != Disturbance::kNone) return false;
    for (const StoredWrite& write : edge.writes) {
      if (write.action.role == Action::Role::kUnnamed) continue;
      writes.push_back(&write);
      return false;
    }
    return true;
  });
  return writes;
}

std::set<std::string> Recoveries::NeededUserActions(const std::vector<uint32_t>& starts) const {
  std::set<std::string> acts;
  for (const uint32_t node :
       Reachable(graph_, starts, [](const Edge& edge) { return edge.unprompted; })) {
    for (const Edge& edge : graph_.nodes[node].edges) {
      if (!can_end_[node] && Helps(edge)) acts.insert(edge.act);
    }
  }
  return acts;
}

bool Recoveries::CanStore(const std::vector<uint32_t>& starts,
                          absl::FunctionRef<bool(const StoredWrite&)> matches) const {
  bool stores = false;
  Reachable(graph_, starts, [&](const Edge& edge) {
    if (!edge.unprompted || edge.disturbance != Disturbance::kNone) return false;
    stores |= absl::c_any_of(edge.writes, matches);
    return !stores;
  });
  return stores;
}

std::optional<Trail> Recoveries::FindHazard(const std::vector<uint32_t>& starts,
                                            Hazard hazard) const {
  if ((hazards_ >> static_cast<int>(hazard) & 1) == 0) return std::nullopt;
  std::map<uint32_t, std::pair<uint32_t, Hop>> parents;
  std::vector<uint32_t> open;
  const auto reach = [&](uint32_t node, uint32_t parent, Hop hop) {
    if (node != engine::kNoNode && parents.try_emplace(node, parent, hop).second)
      open.push_back(node);
  };
  for (const uint32_t start : starts) reach(start, engine::kNoNode, {});
  for (size_t at = 0; at < open.size(); ++at) {
    for (const Edge& edge : graph_.nodes[open[at]].edges) {
      const bool goes_on =
          edge.disturbance != Disturbance::kSecondApply || hazard == Hazard::kApprovalReused;
      if (goes_on) reach(edge.to, edge.from, edge.Whole());
      for (const StoredWrite& write : edge.writes) {
        for (const Crash& crash : {write.before, write.after}) {
          if (goes_on) reach(crash.node, edge.from, edge.Until(crash));
        }
        if ((write.hazards >> static_cast<int>(hazard) & 1) == 0) continue;
        Trail trail = {edge.from, {edge.Whole()}};
        for (; parents[trail.from].first != engine::kNoNode; trail.from = parents[trail.from].first)
          trail.hops.insert(trail.hops.begin(), parents[trail.from].second);
        return trail;
      }
    }
  }
  return std::nullopt;
}

}  // namespace model::table
