// Switches for the faults and delays that a scenario enables.

#ifndef SIM_STATE_WORLD_RULES_H_
#define SIM_STATE_WORLD_RULES_H_

namespace sim {

// What the scenario lets the world do; see model/scenarios/scenario.proto for the text form.
struct WorldRules {
  bool kills = true;       // Pods may be killed between any two statements.
  bool lose_logs = true;   // Ended containers' logs may be lost.
  bool late_clock = true;  // The clock may move although something else could happen first.
  // The clock does not wait for what a person could do, so that deadlines pass while nobody looks.
  bool slow_people = false;
  // A mutating child may stand at a statement while other things happen, its deadline included.
  bool slow_runs = true;
  // A rival may also apply the next migration of the database it shares
  // (expect-the-approved-sequence).
  bool rival_moves_history = false;
  // A rival that took the realm is never heard of again: its Lease has to lapse.
  bool rival_vanishes = false;
  bool second_pods = false;  // A Job's Pod may be started twice.
  bool evictions = false;    // A Pod may be deleted through the API, as a drain does.
  bool lost_nodes = false;   // A Pod's node may be lost, with the executor on it or without.
  // A lost node stays so, and nobody gives its Pods up: they stand as they were last heard of.
  bool nodes_stay_lost = false;
  // A Job may be Failed at its deadline before its Pods have ended; what a child does that stands
  // at a statement takes as long as it likes.
  bool lingering_pods = false;
  bool piecewise_ttl = false;      // A Job whose TTL passed loses its Pods before it goes itself.
  bool piecewise_garbage = false;  // Garbage is collected one object at a time, in any order.
  bool slow_logs = false;          // A log may be out of reach, for a while or for good.
  bool truncated_logs = false;     // A log may lack its end.
  bool foreign_frames = false;     // A log may hold the frame of another operation.
  bool wrong_database = false;     // A mutating run may open the second database instead.
  bool protocol_mismatch = false;  // A runner may not speak the protocol it is told.
  bool old_caches = false;         // What a process reads from its caches may be old.
  // A kubelet may start the container of a Pod that never restarts a second time.
  bool restarted_containers = false;
  // A kubelet may call a container terminated that runs on.
  bool mislaid_containers = false;
  bool outages = false;  // No database or registry may answer when a run starts.
  // The clock does not wait for a pass that was left standing.
  bool long_pauses = false;
  friend bool operator==(const WorldRules&, const WorldRules&) = default;
};

}  // namespace sim

#endif  // SIM_STATE_WORLD_RULES_H_
