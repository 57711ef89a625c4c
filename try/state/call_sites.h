// Finds the line of a Go controller that is responsible for a write.

#ifndef TRY_STATE_CALL_SITES_H_
#define TRY_STATE_CALL_SITES_H_

#include <set>
#include <string>
#include <vector>

#include "try/sandbox/run.h"

namespace try_ {

// Returns "FILE:LINE".
std::string SourceOf(const protocol::Frame& frame);

class CallSites {
 public:
  explicit CallSites(const std::vector<const RunRecord*>& runs);

  // Returns the index of the frame that identifies a write, which must have a stack. That is the
  // innermost one, unless it is a helper's: a line that the runs also reach from another caller.
  // Its caller then takes its place, or the first one in another directory, if there is any.
  [[nodiscard]] int OwnFrameOf(const WriteRecord& write) const;

  // Returns the name of that frame's function, without its package and receiver. It is empty for a
  // write without a stack.
  [[nodiscard]] std::string FunctionOf(const WriteRecord& write) const;

 private:
  std::set<std::string> shared_;  // The lines of helpers.
};

}  // namespace try_

#endif  // TRY_STATE_CALL_SITES_H_
