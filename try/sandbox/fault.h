// The faults that `stopgap try` injects into a run.
//
// Each kind has one FaultDefinition, with its names, description and protocol value.
// try/sandbox/sandbox.proto specifies its effect, and try/search/planner.h chooses where to inject
// it.

#ifndef TRY_SANDBOX_FAULT_H_
#define TRY_SANDBOX_FAULT_H_

#include <compare>
#include <cstdint>
#include <string>

#include "absl/types/span.h"
#include "try/sandbox/sandbox.pb.h"

namespace try_ {

// Identifies a write independently of the order of unrelated writes. The fields are those of
// protocol::WriteTarget, extended to writers other than the controller.
struct WriteTarget {
  protocol::WriteRecord::Writer by = protocol::WriteRecord::CONTROLLER;
  std::string verb = {}, group = {}, kind = {}, name_space = {}, name = {}, subresource = {};
  int32_t step = 0;
  uint32_t occurrence = 0;  // From 1; 0 if there is no target.
  friend auto operator<=>(const WriteTarget&, const WriteTarget&) = default;
};

// Identifies a running Pod, even if its name is generated.
struct PodTarget {
  std::string pattern = {};    // NAMESPACE/NAME, with "*" for the generated parts.
  uint32_t index = 0;          // Among those that match, in the order of their names.
  std::string container = {};  // Empty if the whole Pod is meant.
  friend auto operator<=>(const PodTarget&, const PodTarget&) = default;
};

// A fault and its parameters. A crash has no kind of its own: the sandbox takes a snapshot after
// every write, so a crash is simulated by a kNone run that starts from that snapshot.
struct Fault {
  enum class Kind : uint8_t {
    kNone,
    kLostResponse,
    kLostRequest,
    kRejectedWrite,
    kTermination,
    kDelayedWatch,
    kDisconnectedWatch,
    kStaleState,
    kEarlyStep,
    kDowntime,
    kSecondProcess,
    kBusyCluster,
    kNoClusterFaults,
    kPausedLeader,
    kMissedSteps,
    kFailedRead,
    kRace,
    kConflict,
    kDeletedChild,
    kUndoneWrite,
    kLostLease,
    kStepAfterWrite,
    kStepDuringRetry,
    kStepDuringDelay,
    kKilledContainer,
    kDeletedPod,
  };
  Kind kind = Kind::kNone;
  WriteTarget write = {};        // For kStaleState, the first write that the stale state lacks.
  std::string target = {};       // The affected kind ("apps/StatefulSet").
  std::string snapshot = {};     // The older snapshot that kStaleState serves.
  uint32_t code = 0;             // The HTTP status of kRejectedWrite or kFailedRead.
  uint32_t seconds = 0;          // The duration of kDowntime, or the bound of kDelayedWatch.
  uint32_t steps = 1;            // The number of workload steps, if the kind AppliesSteps.
  std::string step_labels = {};  // Describes them.
  uint32_t order = 0;  // With any kind, seeds the order of inputs and threads. kRace needs it.
  bool refuses_streaming = false;  // Whether kStaleState makes the client give up streaming lists.
  bool at_convergence = false;     // Postpones kDeletedChild or kUndoneWrite.
  // The most writes that kRejectedWrite rejects. The default outlasts client-go's
  // retry.DefaultRetry. A controller that reports each error in a status that it watches would
  // retry for as long as the rejections last.
  uint32_t rejections = 10;
  PodTarget pod = {};  // If the kind HitsPod.
  friend auto operator<=>(const Fault&, const Fault&) = default;
};

struct FaultDefinition {
  Fault::Kind kind;
  protocol::Fault::Kind protocol_kind;
  const char* key;   // In the setting `faults`.
  const char* name;  // For summaries: "1 lost response".
  const char* plural;
  const char* description;  // A template for Describe.
};

// Returns the definition of every kind, in the order in which the search starts them: the most
// productive and cheapest first.
absl::Span<const FaultDefinition> FaultDefinitions();

const FaultDefinition& DefinitionOf(Fault::Kind kind);

// Returns whether faults of this kind apply workload steps without waiting for the controller.
bool AppliesSteps(Fault::Kind kind);

// Returns whether faults of this kind stop a Pod's container. If their `write` has only a step,
// they do so when that step would have converged.
bool HitsPod(Fault::Kind kind);

// The description of a fault. Those that differ only in `detail` can share a line of a report.
struct Clause {
  std::string before;
  std::string detail = {};  // The quoted write, or else the number of the order, if there is one.
  std::string after = {};
};

// These return a clause for reports, such as `the request "create Job default/a" is
// lost`. kNone is described as a crash after `fault.write`.
Clause ClauseOf(const Fault& fault);
std::string Describe(const Fault& fault);

// Returns the kind in a fault's `target`: "StatefulSet" for "apps/StatefulSet".
std::string TargetKindOf(const Fault& fault);

// Returns a label such as "patch Job default/a (status), 2nd time, after step 1", or "" if there is
// no target.
std::string LabelOf(const WriteTarget& write);
// The same without "the user: " or "the cluster: ".
std::string LabelWithoutWriter(const WriteTarget& write);

// Returns the message that makes a sandbox inject `fault`.
protocol::Fault ToProto(const Fault& fault);

}  // namespace try_

#endif  // TRY_SANDBOX_FAULT_H_
