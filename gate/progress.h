// Reports progress to a log, which cannot replace a line as a terminal does.

#ifndef GATE_PROGRESS_H_
#define GATE_PROGRESS_H_

#include <cstddef>
#include <string>

#include "absl/time/time.h"

namespace gate {

// Decides when a log gets a line about one stage of the work. A short stage gets none.
class ProgressLog {
 public:
  static constexpr absl::Duration kLineEvery = absl::Seconds(10);

  // `units` is a plural such as "scenarios", and `total` is their number.
  ProgressLog(size_t total, std::string units, absl::Time start);

  // Returns a line such as "120 of 399 scenarios done (0:20)", or "" if none is due at `now`.
  std::string TakeLine(size_t done, absl::Time now);

  // Prints the line that is due to standard error, unless standard error is a terminal.
  void Print(size_t done);

 private:
  const size_t total_;
  const std::string units_;
  const absl::Time start_;
  absl::Time last_line_;
};

}  // namespace gate

#endif  // GATE_PROGRESS_H_
