// Constructs the records of runs for tests, with their requests, starts and injections.

#ifndef TRY_TESTING_FAKE_RUNS_H_
#define TRY_TESTING_FAKE_RUNS_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "try/sandbox/run.h"

namespace try_ {

inline Position MakePosition(size_t writes, size_t converged) {
  Position position;
  position.set_writes(static_cast<uint32_t>(writes));
  position.set_converged(static_cast<uint32_t>(converged));
  return position;
}

// Returns a run without faults that has an event for each character of `script`: "S" is a start,
// "." a convergence point, "U" a step of the user, and any other a write of the controller. A write
// is named by its character, and a snapshot by the script up to there.
inline RunRecord ScriptedRun(const std::string& script) {
  RunRecord run;
  int32_t step = 0;
  for (const char event : script) {
    run.snapshot += event;
    if (event == 'S') {
      protocol::Start& start = run.starts.emplace_back();
      *start.mutable_position() = MakePosition(run.writes.size(), run.converged.size());
      start.set_snapshot(run.snapshot);
    } else if (event == '.') {
      protocol::Converged& point = run.converged.emplace_back();
      point.set_writes(static_cast<uint32_t>(run.writes.size()));
      point.set_step(step);
      point.set_snapshot(run.snapshot);
    } else {
      WriteRecord& write = run.writes.emplace_back();
      write.set_by(event == 'U' ? WriteRecord::USER : WriteRecord::CONTROLLER);
      write.set_name(std::string(1, event));
      write.set_step(event == 'U' ? step++ : step);
      write.set_snapshot(run.snapshot);
    }
  }
  return run;
}

// Appends a fault that has fired at `position`.
inline void AddFired(const Fault& fault, const Position& position, RunRecord& run) {
  run.request.faults.push_back(fault);
  protocol::Injection& injection = run.injections.emplace_back();
  *injection.mutable_position() = position;
  injection.set_fired(true);
  injection.set_writes_before_effect(position.writes());
}

// Makes `run` that of one process, which starts from `snapshot`. All faults fire at that start.
inline void SetStart(const RunRequest& request, const std::string& snapshot, RunRecord& run) {
  run.request = request;
  run.request.faults.clear();
  run.injections.clear();
  for (const Fault& fault : request.faults) AddFired(fault, {}, run);
  run.starts.assign(1, {});
  run.starts[0].set_snapshot(snapshot);
  run.starts[0].set_old_version(request.old_version);
}

// Returns the run that is `first` until `stop` fires at `position`, and then `next`, which has one
// start. The faults of `first` must precede `position`.
inline RunRecord Restarted(const RunRecord& first, const Fault& stop, const Position& position,
                           const RunRecord& next) {
  RunRecord run = next;
  run.request = first.request;
  run.injections = first.injections;
  AddFired(stop, position, run);
  for (const Fault& fault : next.request.faults) AddFired(fault, position, run);
  run.starts.insert(run.starts.begin(), first.starts.begin(), first.starts.end());
  *run.starts.back().mutable_position() = position;
  run.writes.insert(run.writes.begin(), first.writes.begin(),
                    first.writes.begin() + position.writes());
  for (protocol::Converged& point : run.converged)
    point.set_writes(point.writes() + position.writes());
  run.converged.insert(run.converged.begin(), first.converged.begin(),
                       first.converged.begin() + position.converged());
  return run;
}

}  // namespace try_

#endif  // TRY_TESTING_FAKE_RUNS_H_
