// The faults that `stopgap try` injects into a run.
//
// Each kind has one FaultDefinition, with its names, description and protocol value.
// live/sandbox.proto specifies its effect, and live/system.h chooses where to inject it.

#ifndef LIVE_FAULTS_FAULT_H_
#define LIVE_FAULTS_FAULT_H_

#include <compare>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/types/span.h"
#include "live/sandbox.pb.h"

namespace live {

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
  };
  Kind kind = Kind::kNone;
  uint32_t write = 0;         // The targeted write, counting the controller's writes from 1.
  std::string target = {};    // The watched kind ("apps/StatefulSet"), or kEarlyStep's label.
  std::string snapshot = {};  // The older snapshot that kStaleState serves.
  uint32_t code = 0;          // The HTTP status of kRejectedWrite.
  uint32_t seconds = 0;       // The duration of kDowntime.
  friend auto operator<=>(const Fault&, const Fault&) = default;
};

struct FaultDefinition {
  Fault::Kind kind;
  protocol::Fault::Kind protocol_kind;
  const char* name;  // For summaries: "1 lost response".
  const char* plural;
  const char* description;  // A template for Describe.
};

// Returns the definition of every kind, in the order in which summaries list them.
absl::Span<const FaultDefinition> FaultDefinitions();

// Returns a clause for reports and schedules, such as `the request "create Job default/a" is
// lost`. `writes` are the labels of the targeted writes. kNone is described as a crash.
std::string Describe(const Fault& fault, const std::vector<std::string>& writes);

// Returns the message that makes a sandbox inject `fault`.
protocol::Fault ToProto(const Fault& fault);

}  // namespace live

#endif  // LIVE_FAULTS_FAULT_H_
