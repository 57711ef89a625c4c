#include "gate/progress.h"

#include <unistd.h>

#include <cstdint>
#include <utility>

#include "absl/strings/str_format.h"
#include "absl/time/clock.h"
#include "base/command.h"

namespace gate {

ProgressLog::ProgressLog(size_t total, std::string units, absl::Time start)
    : total_(total), units_(std::move(units)), start_(start), last_line_(start) {}

std::string ProgressLog::TakeLine(size_t done, absl::Time now) {
  if (now - last_line_ < kLineEvery) return "";
  last_line_ = now;
  const int64_t elapsed_s = absl::ToInt64Seconds(now - start_);
  return absl::StrFormat("%d of %d %s done (%d:%02d)", done, total_, units_, elapsed_s / 60,
                         elapsed_s % 60);
}

void ProgressLog::Print(size_t done) {
  const std::string line = TakeLine(done, absl::Now());
  if (!line.empty() && isatty(STDERR_FILENO) != 1) base::Warn(line);
}

}  // namespace gate
