// Everything that happens in a World besides passes of a manager, as steps that actors offer.
//
// Job controller, kubelet, runner and database, clock, people, rivals. Each step is offered with
// what it costs: 0 for what a quiet world does by itself, 1 for a fault or a disturbance. Writes go
// through the API server under the actor's own user name. Steps never end themselves: the caller
// calls EndStep (world.h) afterwards, since it knows how exact the run is.
//
// See: docs/internals/design.md.

#ifndef SIM_ACTORS_H_
#define SIM_ACTORS_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "lifecycle/api/kind.h"
#include "sim/apiserver/api_server.h"
#include "sim/state/world.h"

namespace sim {

enum class StepKind : uint8_t {
  kStartPod,  // A stored Job's Pod is made and starts (Job controller, scheduler and kubelet).
              // what: "second" when the Job has had one already, "elsewhere" (Fault) when what its
              // URL opens is another database. Of a Pod that waits for a volume: it starts now.
  // The runner runs `option` more statements. what: "finish" (that is the end, and it reports),
  // "pause" (the child stands there and may go on), "mismatch" (Fault: the runner does not speak
  // the protocol it was told, and starts nothing) or "away" (Fault: the database does not answer,
  // and it starts nothing).
  kRun,
  kKillPod,    // Fault: the Pod is killed after `option` more statements. what: "hard" (nothing
               // is reported), "grace" (the child obeys and the runner reports), "unsummarized"
               // (killed between the frame and the termination summary), "evict" (deleted
               // through the API; its kubelet stops it with grace, and then it is gone), "restart"
               // (it is dead, and its kubelet, which had not noted it, starts it anew in the same
               // Pod) or "mislay" (it goes on, and its kubelet calls it terminated).
  kFinishJob,  // The Job controller sees its Pods ended and sets Complete or Failed. what:
               // "deadline" when it kills them because the Job's time is over, "linger" when they
               // are only asked to go then, else empty. Or it deletes the Pods of a Job that is to
               // have none: "withdraw".
  kLoseLog,    // Fault: an ended container's log is gone. what: empty (for good), "cut" (its end is
               // missing), "foreign" (it holds the frame of another operation), "slow" (it cannot
               // be read for now) or "dead" (nor ever again, although it is there); or no fault,
               // "back" (it can be read again).
  kCollect,    // what: "ttl" (a finished Job's TTL passed), "ttl-pods" (the same, its Pods first)
               // or "garbage" (owners are gone), "one" (of the garbage, only the target).
  kAdvanceClock,  // The clock moves to the next target.
  kPerson,        // A person acts: `what` is one of sim::act (sim/users/users.h).
  kRival,         // The rival acts: `what` is acquire, run, begin, end, move-history or release;
                  // `option` is which rival.
  kDeliver,    // A request in flight (`option`: which) is stored, or lost for good. what: "store"
               // or "lose".
  kInformers,  // What the informers of the process `option` show. what: "lag" (Fault: from now on
               // it is what stands now) or "catch-up" (no longer).
  kNode,  // Of a Pod: its node is out of reach. what: "lose" (Fault: the executor goes on), "die"
          // (Fault: and the executor is dead), "return" (it is back, and reports), "fail" (the
          // cluster gives the Pod up: Failed) or "forget" (the stored Pod is gone).
};

struct WorldStep {
  StepKind kind = StepKind::kAdvanceClock;
  std::string what{};            // See StepKind.
  lifecycle::api::Key target{};  // The Job, Pod, resource, approval, Lease or request it is about.
  int32_t option = 0;            // See StepKind.
  int32_t cost = 0;              // 0: a quiet world does this. 1: a fault or a disturbance.
  bool may_be_delayed = false;   // The clock does not wait for it, although it costs nothing.
  std::string user{};            // Of kPerson: who acts, where that is not kPersonUser.
  std::string label{};           // Stable text for schedules, such as "run pod/x to its end".
  friend bool operator==(const WorldStep&, const WorldStep&) = default;
};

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

struct FieldMutation;

class Actors {
 public:
  // `server` outlives the actors.
  Actors(const ApiServer& server, WorldRules rules);

  // From now on people may make these changes, as often as World.person lets them
  // (sim/users/field_mutations.h).
  void OfferFieldMutations(std::vector<FieldMutation> mutations);

  // Every step that can happen next, in a fixed order: Jobs, Pods, garbage, people, rivals,
  // requests in flight, informers, the clock.
  std::vector<WorldStep> Offer(const World& world) const;
  // Takes one offered step. `world` is as it was offered in.
  void Take(World& world, const WorldStep& step) const;

  // Whether the resource asks for an approval that nobody has given and that a person could give:
  // its create would be admitted.
  bool AwaitsApproval(const World& world, const lifecycle::api::Key& resource) const;

  const WorldRules& rules() const { return rules_; }

 private:
  const ApiServer& server_;
  WorldRules rules_;
  std::shared_ptr<const std::vector<FieldMutation>> mutations_;
};

// The next time the clock can move to: the earliest future time that anything in the world is
// compared with (sim/kube/clock.h). Returns nullopt when there is none.
std::optional<int64_t> NextClockTarget(const World& world);

// Whether the pass of `work` is due now; one that was left standing always is.
bool IsDue(const World& world, const Process& process, const Work& work);

}  // namespace sim

#endif  // SIM_ACTORS_H_
