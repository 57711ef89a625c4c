// Presents a real controller to the model checker (model/engine) as a transition system.
//
// A state is a snapshot. A step runs the controller from that snapshot, with at most one injected
// fault. Each write of the run is a crash point, whose snapshot becomes another state.
//
// Each fault has a cost that counts towards the search's fault bound. Crashes, SIGTERM and faults
// at startup cost 1. The others cost 2, so the default bound does not combine them with a crash.

#ifndef LIVE_SYSTEM_H_
#define LIVE_SYSTEM_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "live/oracles/oracle.h"
#include "live/oracles/snapshot.h"
#include "live/runner.h"
#include "model/engine/path.h"
#include "model/engine/system.h"

namespace live {

// One run in a trace. Traces are linked backwards and share their common prefixes.
struct TraceStep {
  std::shared_ptr<const TraceStep> before;  // Null for the first step.
  model::PathEntry entry;
  Fault fault = {};                   // The fault injected into the run.
  std::string write = {};             // Label of the write that the fault or crash targeted.
  uint32_t position = 0;              // That write's 1-based position in its run.
  const RunRecord* record = nullptr;  // Owned by the runner.
};

// Returns true if the trace up to `last` contains a kEarlyStep fault.
bool HasEarlyStep(const TraceStep& last);

// Returns the trace up to `last` as schedule entries, oldest first.
std::vector<model::PathEntry> EntriesOf(const TraceStep& last);

// A run and the oracle's findings about it.
struct RunResult {
  std::shared_ptr<const TraceStep> trace;  // The last step is the run itself.
  RunRequest request;
  uint32_t faults = 0;      // Total fault cost of the trace.
  Differences differences;  // Empty if the run passed.
};

struct SystemOptions {
  std::string start;                       // ID of the initial snapshot.
  std::vector<std::string> workload = {};  // A label for each step: "--then-apply changed.yaml".
  bool thorough = false;                   // Inject all fault kinds, without sampling.
  bool busy = false;                       // Inject kBusyCluster even if not thorough.
};

// Returns a unique label for each write of the run, such as "create Job default/a-*".
std::vector<std::string> LabelsOf(const RunRecord& record, SnapshotStore& snapshots);

// Returns, by label, the controller's writes whose last attempt failed with an error other than a
// conflict. The pointers refer to `record`.
std::map<std::string, const WriteRecord*> RejectedWrites(const RunRecord& record,
                                                         SnapshotStore& snapshots);

// Implements the system interface documented in model/engine/system.h.
class System {
 public:
  struct State {
    std::string snapshot;
    model::Key128 key;
    bool converged = false;  // The controller is still running, and idle.
    std::shared_ptr<const TraceStep> trace = {};
  };
  struct Step {
    model::StepTraits traits;
    std::string label;
    Fault fault = {};
    uint32_t position = 0;  // 1-based position of the targeted write in the reference run, or 0.
  };
  static constexpr bool kOrderVaries = true;

  // The referenced objects must outlive the system. `reference` is the result of Oracle::Learn.
  System(Runner& runner, SnapshotStore& snapshots, Oracle& oracle, const RunRecord& reference,
         SystemOptions options);

  std::vector<State> Initial();
  model::Key128 Key(const State& state);
  void Steps(const State& state, std::vector<Step>& steps);
  std::string Label(const State&, const Step& step) { return step.label; }
  std::optional<State> Execute(const State& state, const Step& step, model::StepRun<State>& run);
  model::StateStatus Check(const State& state, model::Visit& visit);
  void Expect(const State& state, uint32_t faults, uint32_t faults_left);
  size_t PropertyCount() { return kProperties; }
  size_t GoalCount() { return 0; }

  // All checked runs, in search order.
  const std::vector<RunResult>& results() const { return results_; }
  // An error message for each run that the sandboxes failed to execute.
  const std::vector<std::string>& errors() const { return errors_; }
  // The reference run and the labels of its writes.
  const RunRecord& reference() const { return reference_; }
  const std::vector<std::string>& labels() const { return labels_; }

 private:
  // One for each kind of difference.
  static constexpr size_t kProperties = static_cast<size_t>(Difference::Kind::kExited) + 1;

  void AddFault(uint32_t cost, Fault fault, uint32_t position, std::vector<Step>& steps) const;
  void AddWriteFaults(std::vector<Step>& steps) const;
  void AddTerminations(std::vector<Step>& steps) const;
  void AddWatchFaults(std::vector<Step>& steps) const;
  const std::string& SnapshotBefore(uint32_t position) const;
  void AddStaleStates(std::vector<Step>& steps) const;
  RunRequest RequestOf(const State& state, const Fault& fault);
  State After(const State& state, const Step& step, const RunRecord& record,
              const std::string& snapshot, const model::CrashPoint& crash_point,
              const std::string& write, uint32_t position);
  State End(const State& state, const Step& step, const RunRecord& record);
  bool IsCrashPoint(const WriteRecord& write, const RunRecord& record) const;
  void OfferCrashPoints(const State& state, const Step& step, const RunRecord& record,
                        model::StepRun<State>& run);

  Runner& runner_;
  SnapshotStore& snapshots_;
  Oracle& oracle_;
  const RunRecord& reference_;
  const SystemOptions options_;
  const std::vector<std::string> labels_;
  const std::vector<uint32_t> changes_;  // Places of the controller's writes that changed anything.
  std::map<model::Key128, std::string> known_;  // The representative snapshot ID for each key.
  std::vector<RunResult> results_;
  std::set<Differences> seen_;  // Root differences found so far.
  std::vector<std::string> errors_;
};

}  // namespace live

#endif  // LIVE_SYSTEM_H_
