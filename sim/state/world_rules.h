// Switches for the faults and delays that a scenario enables.

#ifndef SIM_STATE_WORLD_RULES_H_
#define SIM_STATE_WORLD_RULES_H_

#include <cstdint>

namespace sim {

// Set from the `world` field of a scenario (model/scenarios/scenario.proto).
struct WorldRules {
  bool kills = true;       // Pods may be killed between any two statements.
  bool lose_logs = true;   // The log of a terminated container may be lost.
  bool late_clock = true;  // As a fault, the clock may advance ahead of enabled steps.
  // Users may be slow: deadlines can pass before they act.
  bool slow_people = false;
  // A mutating process may stall between statements, even past its deadline.
  bool slow_runs = true;
  // A rival may also apply the next migration of the database it shares
  // (expect-the-approved-sequence).
  bool rival_moves_history = false;
  // A rival crashes after acquiring the Lease, which then has to expire.
  bool rival_vanishes = false;
  bool second_pods = false;  // A Job's Pod may be started twice.
  bool evictions = false;    // A Pod may be deleted through the API, as a drain does.
  bool lost_nodes = false;   // A node may become unreachable, whether or not its process survives.
  // Unreachable nodes never reconnect, and their Pods are never failed or deleted.
  bool nodes_stay_lost = false;
  // A Job may fail at its deadline before its Pods have ended, and time may pass freely while they
  // run.
  bool lingering_pods = false;
  bool piecewise_ttl = false;      // An expired Job's Pods are deleted one step before the Job.
  bool piecewise_garbage = false;  // Garbage is collected one object at a time, in any order.
  bool slow_logs = false;          // A log may be temporarily or permanently unreadable.
  bool truncated_logs = false;     // A log may be truncated.
  bool foreign_frames = false;     // A log may hold the frame of another operation.
  bool wrong_database = false;     // A mutating run may open the second database instead.
  bool protocol_mismatch = false;  // A runner may not support the requested protocol version.
  bool old_caches = false;         // Informer caches may be stale.
  // A kubelet may restart a container despite restartPolicy Never.
  bool restarted_containers = false;
  // A kubelet may report a running container as terminated.
  bool mislaid_containers = false;
  bool outages = false;  // The database or registry may be unreachable when a run starts.
  // Time may pass freely while a pass is paused.
  bool long_pauses = false;
  bool paused_nodes = false;         // The node of a mutating process may be paused and resumed.
  bool lost_commits = false;         // The response to a statement, such as COMMIT, may be lost.
  bool orphaned_statements = false;  // A statement may finish after its client was killed.
  bool lock_timeouts = false;        // Such a statement may last until a user ends its session.
  bool cluster_restores = false;  // The cluster may be restored to a state older than the database.
  bool refused_pods = false;      // A kubelet may refuse a Pod, for example for lack of CPU.
  bool stalls = false;            // Any actor may stall, briefly or for good.
  bool unready_pods = false;      // The Pods of an unreachable node are marked as not ready.
  // Faults also strike the retries of a reading. Otherwise the number of retries is bounded.
  bool faults_in_retries = false;
  // The clock skew of a manager that starts beside the first (Process::wall_offset_ms).
  int64_t second_wall_offset_ms = 0;
  friend bool operator==(const WorldRules&, const WorldRules&) = default;
};

}  // namespace sim

#endif  // SIM_STATE_WORLD_RULES_H_
