#include "model/table/window.h"

#include <deque>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"

namespace model::table {
namespace {

Trail Extended(Trail trail, Hop hop) {
  trail.hops.push_back(hop);
  return trail;
}

// Collects each stop once, with the first run that reaches it.
class StopCollector {
 public:
  explicit StopCollector(const RowSpec& spec) : spec_(spec) {}

  void AddPassOf(const Occurrence& occurrence) {
    const auto& [recoveries, edge, index] = occurrence;
    const Stop start = {recoveries, edge->from, occurrence.write().after.node, {edge->from, {}}};
    const StoredWrite* next = NextWriteInPass(spec_, occurrence);
    for (size_t at = index; at < edge->writes.size() && &edge->writes[at] != next; ++at) {
      if (at > index && edge->writes[at].after_fault) break;
      Add(start, *edge, edge->writes[at].after);
    }
    if (next == nullptr) Pass(start, *edge);
  }

  // Follows the runs in which the pass has ended within the window, up to their next named write.
  void AddLaterPasses() {
    for (; !open_.empty(); open_.pop_front()) {
      const Stop& here = open_.front();
      for (const Edge& edge : NodeOf(here.recoveries, here.node).edges) {
        if (IsCovered(edge, spec_.covers) && AddUntilNamedWrite(here, edge)) Pass(here, edge);
      }
    }
  }

  std::vector<Stop> stops() && { return std::move(stops_); }

 private:
  using Place = std::pair<const Recoveries*, uint32_t>;

  // Returns whether the window outlasts `edge`.
  bool AddUntilNamedWrite(const Stop& here, const Edge& edge) {
    for (const StoredWrite& write : edge.writes) {
      if (!write.after_fault) Add(here, edge, write.before);
      if (write.action.role != Action::Role::kUnnamed) return false;
      if (!write.after_fault) Add(here, edge, write.after);
    }
    return true;
  }

  void Add(const Stop& here, const Edge& edge, Crash crash) {
    if (crash.node == engine::kNoNode || !stopped_.emplace(here.recoveries, crash.node).second)
      return;
    stops_.push_back(
        {here.recoveries, crash.node, here.first, Extended(here.trail, edge.Until(crash))});
  }

  void Pass(const Stop& here, const Edge& edge) {
    if (!passed_.emplace(here.recoveries, edge.to).second) return;
    open_.push_back({here.recoveries, edge.to, here.first, Extended(here.trail, edge.Whole())});
  }

  const RowSpec& spec_;
  std::vector<Stop> stops_;
  std::deque<Stop> open_;  // States within the window in which the process still runs.
  std::set<Place> stopped_, passed_;
};

}  // namespace

const Node& NodeOf(const Recoveries* recoveries, uint32_t node) {
  return recoveries->graph().nodes[node];
}

bool IsOfSchema(const Recoveries* recoveries) {
  return NodeOf(recoveries, 0).facts.Has({Fact::kSchema});
}

std::vector<Occurrence> OccurrencesOf(const RowSpec& spec, const std::vector<Recoveries*>& graphs,
                                      bool simplest) {
  std::vector<Occurrence> found;
  for (Recoveries* recoveries : graphs) {
    const std::vector<bool> within = recoveries->NodesWithin(spec.covers);
    for (const Node& node : recoveries->graph().nodes) {
      for (const Edge& edge : node.edges) {
        if (!within[edge.from] || !IsCovered(edge, spec.covers)) continue;
        for (size_t at = 0; at < edge.writes.size(); ++at) {
          const StoredWrite& write = edge.writes[at];
          if (write.after.node != engine::kNoNode && spec.matches(write))
            found.push_back({recoveries, &edge, at});
        }
      }
    }
  }
  const auto faults = [](const Occurrence& one) {
    return NodeOf(one.recoveries, one.edge->from).faults + one.write().after_fault;
  };
  absl::c_stable_sort(found, [&](const auto& a, const auto& b) { return faults(a) < faults(b); });
  std::map<bool, uint32_t> fewest;
  for (const Occurrence& one : found) fewest.try_emplace(IsOfSchema(one.recoveries), faults(one));
  std::erase_if(found, [&](const Occurrence& one) {
    return simplest && faults(one) > fewest[IsOfSchema(one.recoveries)];
  });
  return found;
}

const StoredWrite* NextWriteInPass(const RowSpec& spec, const Occurrence& occurrence) {
  for (size_t at = occurrence.index + 1; at < occurrence.edge->writes.size(); ++at) {
    const StoredWrite& write = occurrence.edge->writes[at];
    if (write.action.role != Action::Role::kUnnamed && !spec.matches(write)) return &write;
  }
  return nullptr;
}

std::vector<Stop> StopsOf(const RowSpec& spec, const std::vector<Occurrence>& occurrences,
                          bool simplest) {
  StopCollector collector(spec);
  for (const Occurrence& occurrence : occurrences) collector.AddPassOf(occurrence);
  if (!simplest) collector.AddLaterPasses();
  return std::move(collector).stops();
}

}  // namespace model::table
