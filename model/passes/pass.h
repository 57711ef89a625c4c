// PassRunner runs one pass (one call of an entry point) of the real code against a simulated world,
// injecting faults (faults.h) and recording the result (pass_record.h).
//
// A pass is normally one atomic simulation step. It can also pause between two calls and resume
// after other steps: the controller is then rerun on its saved responses up to the pause.
//
// See: docs/internals/design.md.

#ifndef MODEL_PASSES_PASS_H_
#define MODEL_PASSES_PASS_H_

#include <cstddef>
#include <optional>

#include "engine/run.h"
#include "lifecycle/api/env.h"
#include "lifecycle/api/reconcile.h"
#include "lifecycle/api/timing.h"
#include "lifecycle/dispatch/design.h"
#include "model/catalog/writes.h"
#include "model/passes/faults.h"
#include "model/passes/memo.h"
#include "model/passes/pass_record.h"
#include "model/passes/windows.h"
#include "sim/apiserver/api_server.h"
#include "sim/state/world.h"

namespace model {

// A requeue delay up to this long is treated as polling.
inline constexpr int64_t kPollMaxMs = 60'000;

class PassRunner {
 public:
  // `server`, `design` and `timing` must outlive the runner.
  PassRunner(const sim::ApiServer& server, const lifecycle::dispatch::Design& design,
             const lifecycle::api::Timing& timing, sim::DigestOptions digest)
      : server_(server), design_(design), timing_(timing), digest_(digest) {}

  const Concessions& concessions() const { return concessions_; }
  const lifecycle::api::Timing& timing() const { return timing_; }

  // Memoizes passes in `memo`, which must outlive the runner. Runners that share it must have the
  // same design, timing and journal setting.
  void UseMemo(PassMemo& memo) { memo_ = &memo; }
  // Discards the controller's log of the rules it follows.
  void SilenceJournal() { journal_ = false; }

  // Lets reads from the API server time out in later passes.
  void OfferFailingReads() { faults_.failing_reads = true; }
  // Lets a pass pause before any API call.
  void OfferPausesAnywhere() { faults_.pauses_anywhere = true; }

  // Counts each pause of a pass as one fault.
  void CountPauses() { faults_.pause_cost = 1; }
  // Lets a Job create that timed out be stored later.
  void OfferLateCreates() { faults_.late_creates = true; }
  // Lets the API server reject writes persistently.
  void OfferRejections() { faults_.rejections = true; }
  // Lets it give each recorded refusal to each write.
  void OfferRecordedRefusals() { faults_.recorded_refusals = true; }

  // Runs or resumes a pass and returns its record, which points to `world`. `run` chooses the
  // faults; if it is null, none are injected. `run` may also pause the pass during a dispatch if
  // the scenario has a `preempt` action left.
  PassRecord Record(const sim::World& world, PassId id,
                    engine::StepRun<sim::World>* run = nullptr) const;

  // Returns the state after a recorded pass, canonicalized by sim::EndStep.
  sim::World NextState(PassRecord record) const;

  // Runs a pass as Record() does and returns only the next state.
  sim::World Run(const sim::World& world, PassId id,
                 engine::StepRun<sim::World>* run = nullptr) const {
    return NextState(Record(world, id, run));
  }

  // Returns the state with the pass paused after its first `calls` calls, or nullopt if it makes no
  // further call. Events and log lines are not counted.
  std::optional<sim::World> PauseAfter(const sim::World& world, PassId id, size_t calls) const;

  // Numbers the crash points for the durable-write table. If empty, every tag is 0.
  CrashTagger tag_of;

 private:
  PassRecord Execute(const sim::World& world, PassId id, engine::StepRun<sim::World>* run,
                     std::optional<size_t> pause_after) const;

  const sim::ApiServer& server_;
  const lifecycle::dispatch::Design& design_;
  const Concessions& concessions_ = ConcessionsOf(design_.name);
  const lifecycle::api::Timing& timing_;
  const sim::DigestOptions digest_;
  PassMemo* memo_ = nullptr;
  bool journal_ = true;
  FaultOptions faults_;
};

}  // namespace model

#endif  // MODEL_PASSES_PASS_H_
