// Explains the traces of finished work in a run, above all if its steps have come early.
//
// A finished Job records the spec that it was started for. After an early edit, some Jobs have the
// old generation and others the new one, and some never run or run again. No run in which the steps
// come all late or all early has that mixture, but each of its parts is in one of them.
//
// A *work record* is a finished Job or one-off Pod. So is an object with a generated name that no
// spec refers to, if its family depends on the order of the steps. The members of a family of work
// records are not paired with each other. Instead:
//
// - each word of a field must be at its position in some member, in some order of the steps;
// - a value that all orders have in some member must be in some member;
// - a digest may have any value if that field varies among them, because it may cover the mixture;
// - a family has at least as many members as in some order, and at most as many as in two together;
// - a Job that a step has overtaken may fail, if as many others succeed as in some order.
//
// Whatever the faults, a family whose members have only changed places is equal.

#ifndef TRY_ORACLES_EXPERIMENTS_FINISHED_WORK_H_
#define TRY_ORACLES_EXPERIMENTS_FINISHED_WORK_H_

#include <vector>

#include "try/oracles/difference.h"
#include "try/oracles/trace.h"
#include "try/sandbox/run.h"

namespace try_ {

// Adds Qualifier::kOtherPath to the differences of the converged `stage` that this explains.
// `orders` are runs without faults that apply the steps at other times, the reference run first
// and a direct creation last.
void MarkFinishedWork(const RunRecord& run, const Stage& stage,
                      const std::vector<const RunRecord*>& orders, SnapshotStore& snapshots,
                      Differences& differences);

}  // namespace try_

#endif  // TRY_ORACLES_EXPERIMENTS_FINISHED_WORK_H_
