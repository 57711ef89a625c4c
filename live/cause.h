// Groups failing runs by root cause, so that each bug is reported once.

#ifndef LIVE_CAUSE_H_
#define LIVE_CAUSE_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "live/oracles/difference.h"
#include "live/system.h"

namespace live {

// A set of root differences and the runs that produced them.
struct Cause {
  Differences differences;      // Common to all of `results`.
  std::vector<size_t> results;  // Indexes into the run results, simplest trace first.
  // Whether a rerun produced the same differences. kWithoutFaults: so did a run without faults.
  enum class Reproduced : uint8_t { kNotTried, kNo, kYes, kWithoutFaults };
  Reproduced reproduced = Reproduced::kNotTried;

  // Returns false if the cause is flaky or also occurs without faults.
  bool IsBug() const {
    return reproduced == Reproduced::kNotTried || reproduced == Reproduced::kYes;
  }
};

// Returns the differences that do not follow from others, sorted and without their values. Drops an
// object whose owner differs in the same manner, such as the Pods of a missing StatefulSet, and
// drops status fields unless nothing else differs. Generated names lose their ordinal, so "a-*2"
// and "a-*3" count as one.
Differences Roots(const Differences& differences);

// Groups the results that have differences. Causes are ordered by their simplest trace: fewest
// faults other than crashes, then fewest runs, then earliest write.
std::vector<Cause> GroupByCause(const std::vector<RunResult>& results);

}  // namespace live

#endif  // LIVE_CAUSE_H_
