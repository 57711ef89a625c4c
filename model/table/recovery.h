// Follows a graph from a stop: through the time in which the process is down, and then through
// every fault-free recovery to its first decisive action.
//
// See: docs/internals/design.md#deriving-the-table.

#ifndef MODEL_TABLE_RECOVERY_H_
#define MODEL_TABLE_RECOVERY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "model/table/graph.h"

namespace model::table {

// The part of a recovery that the table distinguishes.
struct Course {
  bool waits = false;           // The clock advances before the last action.
  std::vector<Action> actions;  // The notable ones, and then a decisive one.
  friend auto operator<=>(const Course&, const Course&) = default;
};

// Statements that hold for every recovery with one Course.
struct Common {
  std::string until;             // The deadline at which the wait ends (DeadlineOf), or empty.
  bool in_first_pass = false;    // The first pass takes the decisive action.
  bool first_write = false;      // No write precedes it, not even a renewal.
  bool after_the_job = false;    // The Job has finished by then, or is gone.
  std::optional<Action> begins;  // The first action other than a renewal.
  std::string after_user;        // A user action that precedes the decision, or empty.
  bool needs_user = false;       // Some user action does, perhaps not always the same.

  // Keeps the statements that also hold for `other`.
  void Merge(const Common& other);

  friend auto operator<=>(const Common&, const Common&) = default;
};

struct Recovery {
  Common common;
  std::vector<Hop> example;  // A shortest one.
  // Likewise, by how the Job has ended: kJobSucceeds and, for a migration, kNoResult.
  std::map<Facts, std::vector<Hop>> example_by_end = {};
};

// A state in which the next process may start, and the steps from the stop to it.
struct Restart {
  uint32_t node = 0;
  std::vector<Hop> downtime;
};

// Returns whether `edge` has no other disturbance than `covered`.
bool IsCovered(const Edge& edge, const Disturbances& covered);

// Queries on one graph, which must outlive this object.
class Recoveries {
 public:
  explicit Recoveries(const Graph& graph);
  const Graph& graph() const { return graph_; }

  // Returns, by node, whether a run without other disturbances than `covered` reaches it.
  std::vector<bool> NodesWithin(const Disturbances& covered) const;

  // Returns the states that users and the environment can reach from `stop` before any pass runs,
  // nearest first, except those in which the scenario has ended. The steps have no other
  // disturbances than an outage and `covered`; if that is null, they are all the fault-free ones
  // except an outage.
  std::vector<Restart> RestartsAfter(uint32_t stop, const Disturbances* covered) const;

  // Returns every course of the unprompted steps that begin with a pass in `restart`. A recovery
  // that can take no decisive action, or none for two days, ends with a phrase that says so.
  // Helpful user actions are followed only where nothing else leads to a decision, because the
  // simulated clock waits for them.
  const std::map<Course, Recovery>& From(uint32_t restart);

  // Returns the named writes that can come first after `node` without a fault or a disturbance.
  std::vector<const StoredWrite*> NextWrites(uint32_t node) const;

  // Returns the names of the user actions on offer wherever unprompted steps from `starts` can no
  // longer end the scenario.
  std::set<std::string> NeededUserActions(const std::vector<uint32_t>& starts) const;

  // Returns whether unprompted steps from `starts` can store a write that `matches`, before a
  // second Apply.
  bool CanStore(const std::vector<uint32_t>& starts,
                absl::FunctionRef<bool(const StoredWrite&)> matches) const;

  // Returns a run from one of `starts` whose last step has `hazard`, or nullopt if there is none.
  // It may contain any explored fault and stop. It ends at a second Apply, unless the hazard is the
  // reuse of an approval.
  std::optional<Trail> FindHazard(const std::vector<uint32_t>& starts, Hazard hazard) const;

 private:
  const Graph& graph_;
  // By node: whether unprompted steps can reach a decisive action or the scenario's end, and
  // whether they can reach a decisive action with the help of users.
  std::vector<bool> can_decide_, can_end_, can_decide_if_helped_;
  uint32_t hazards_ = 0;  // Those of any write.
  std::map<uint32_t, std::map<Course, Recovery>> known_;
};

}  // namespace model::table

#endif  // MODEL_TABLE_RECOVERY_H_
