// Fault injection for one pass: failed reads, write faults, crashes and process pauses.
//
// Each possible fault is offered to the search engine as a choice, and the engine reruns the pass
// for each alternative. Crashes need no rerun: the engine receives the world before and after each
// stored write, with the process restarted.
//
// See: docs/internals/design.md.

#ifndef MODEL_PASSES_FAULTS_H_
#define MODEL_PASSES_FAULTS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/run.h"
#include "model/passes/pass_record.h"
#include "model/passes/windows.h"
#include "sim/apiserver/api_server.h"
#include "sim/state/world.h"

namespace model {

// Returns the name used in reports and schedules, such as "response lost, stored".
absl::string_view WriteFaultName(WriteFault write_fault);

// Returns the faults that every scenario injects into `request`, starting with kNone.
std::vector<WriteFault> WriteFaultsOf(const lifecycle::api::Request& request);

// Returns the label of a request in reports and schedules, such as "patch schema/a status".
std::string RequestText(const lifecycle::api::Request& request);

// Returns `world`, canonicalized, after the process at `index` has crashed and restarted. The
// process loses its memory, cache and paused passes, and all its resources are due.
sim::World Stopped(const sim::World& world, size_t index, const sim::DigestOptions& digest);

// Faults that a scenario can enable in addition to WriteFaultsOf().
struct FaultOptions {
  bool failing_reads = false;  // Direct reads may time out.
  bool late_creates = false;   // WriteFault::kLate.
  bool rejections = false;     // WriteFault::kForbidden and kThrottled.
  // Each of sim::RecordedRefusals(), once and for good, and the other answers that a failed request
  // can get in place of a timeout.
  bool recorded_refusals = false;
  bool pauses_anywhere = false;  // A pass may pause before any API call.
  uint32_t pause_cost = 0;       // How much a pause counts against the fault bound.
};

// Maps a crash point to the number under which the engine reports it.
using CrashTagger = std::function<uint32_t(const Boundary& boundary)>;

enum class PausePoint { kNone, kBeforeWrite, kAfterWrite };

class FaultInjector {
 public:
  // Injects nothing if `run` is null. `run` and `tag_of` must outlive the injector.
  FaultInjector(engine::StepRun<sim::World>* run, FaultOptions options, const CrashTagger& tag_of,
                sim::DigestOptions digest)
      : run_(run), options_(options), tag_of_(tag_of), digest_(digest) {}

  // Returns the response of a direct read that fails. `label` describes the read.
  std::optional<lifecycle::api::Response> ChooseReadFailure(engine::TextFn label);
  // Returns whether the reply of a handler fails to reach the sender.
  bool ChooseLostReply();
  // Sets the fault and the refusal of `write`, unless a persistent rejection already applies to it.
  void ChooseWriteFault(const sim::World& world, SentWrite& write);
  // Offers a crash before and after a stored write.
  // If a replay stops before the write, clears `sent.position.fresh`, so that it counts for
  // nothing.
  void OfferCrashes(SentWrite& sent);
  // Returns whether the pass pauses at a stored write. After a pause, no more faults are injected.
  PausePoint ChoosePause(const SentWrite& sent);

  // Returns whether the pass pauses before `call`. Only with FaultOptions::pauses_anywhere.
  bool ChoosePauseBefore(const lifecycle::api::Call& call);

  // Whether a fault was injected that a retry might not meet again.
  bool injected_transient_fault() const { return injected_transient_fault_; }

 private:
  void ChooseRefusal(SentWrite& write);
  void ChooseUnclearAnswer(SentWrite& write);
  bool PausesAt(const sim::World& world, const SentWrite& sent, absl::string_view side);

  engine::StepRun<sim::World>* run_;
  const FaultOptions options_;
  const CrashTagger& tag_of_;
  const sim::DigestOptions digest_;
  bool injected_transient_fault_ = false;
};

// Executes `sent.request` under `sent.fault` and any persistent rejection in `world`. Fills in
// `response`, `stored`, `refused`, `rejection`, `before` and `after`.
void ExecuteWrite(const sim::ApiServer& server, sim::World& world, SentWrite& sent);

}  // namespace model

#endif  // MODEL_PASSES_FAULTS_H_
