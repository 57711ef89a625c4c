#include "live/faults/fault.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "base/check.h"

namespace live {
namespace {

using Kind = Fault::Kind;

// High enough that rejections normally continue until the controller is idle.
constexpr uint32_t kRejectionsMax = 1000;

constexpr FaultDefinition kDefinitions[] = {
    {Kind::kNone, protocol::Fault::NONE, "crash", "crashes",
     "the controller crashes after $writes"},
    {Kind::kTermination, protocol::Fault::TERMINATION, "graceful shutdown", "graceful shutdowns",
     "the controller receives SIGTERM after $writes"},
    {Kind::kStaleState, protocol::Fault::STALE_STATE, "restart with stale state",
     "restarts with stale state", "the controller restarts with stale state from before $writes"},
    {Kind::kLostResponse, protocol::Fault::LOST_RESPONSE, "lost response", "lost responses",
     "the response to $writes is lost"},
    {Kind::kLostRequest, protocol::Fault::LOST_REQUEST, "lost request", "lost requests",
     "the request $writes is lost"},
    {Kind::kRejectedWrite, protocol::Fault::REJECTED_WRITE, "rejected write", "rejected writes",
     "$writes is temporarily rejected with HTTP $code"},
    {Kind::kDelayedWatch, protocol::Fault::DELAYED_WATCH, "delayed watch", "delayed watches",
     "watch events for $kind are delayed"},
    {Kind::kDisconnectedWatch, protocol::Fault::DISCONNECTED_WATCH, "disconnected watch",
     "disconnected watches", "the watch on $kind is disconnected and misses events"},
    {Kind::kEarlyStep, protocol::Fault::EARLY_STEP, "workload step during downtime",
     "workload steps during downtime",
     "the workload step ($target) is applied while the controller is down"},
    {Kind::kDowntime, protocol::Fault::DOWNTIME, "long downtime", "long downtimes",
     "the controller is down for $hours h"},
    {Kind::kSecondProcess, protocol::Fault::SECOND_PROCESS, "run with two processes",
     "runs with two processes", "two controller processes run at once"},
    {Kind::kBusyCluster, protocol::Fault::BUSY_CLUSTER, "busy cluster", "busy clusters",
     "the built-in controllers act between the controller's writes"},
    {Kind::kNoClusterFaults, protocol::Fault::NO_CLUSTER_FAULTS, "run without cluster faults",
     "runs without cluster faults", "cluster faults are disabled"},
};

const FaultDefinition& DefinitionOf(Kind kind) {
  for (const FaultDefinition& definition : kDefinitions) {
    if (definition.kind == kind) return definition;
  }
  STOPGAP_UNREACHABLE("a fault kind has no definition");
}

}  // namespace

absl::Span<const FaultDefinition> FaultDefinitions() { return kDefinitions; }

std::string Describe(const Fault& fault, const std::vector<std::string>& writes) {
  return absl::StrReplaceAll(
      DefinitionOf(fault.kind).description,
      {{"$writes", absl::StrCat("\"", absl::StrJoin(writes, "\", or \""), "\"")},
       {"$target", fault.target},
       {"$kind", fault.target.substr(fault.target.find('/') + 1)},
       {"$code", absl::StrCat(fault.code)},
       {"$hours", absl::StrCat(fault.seconds / 3600)}});
}

protocol::Fault ToProto(const Fault& fault) {
  protocol::Fault message;
  message.set_kind(DefinitionOf(fault.kind).protocol_kind);
  message.set_write(fault.write);
  if (fault.kind != Kind::kEarlyStep) message.set_group_kind(fault.target);
  message.set_snapshot(fault.snapshot);
  message.set_code(static_cast<int32_t>(fault.code));
  if (fault.kind == Kind::kRejectedWrite) message.set_max_rejections(kRejectionsMax);
  message.set_seconds(fault.seconds);
  return message;
}

}  // namespace live
